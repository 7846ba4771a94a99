//! `configurator build` and `configurator new`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use clap::Args;
use configurator_build::scaffold::CustomKind;
use configurator_build::{Build, BuildError, BuiltModule, Language, Scaffold, Template, Tools};

use crate::build_steps::{with_progress, work_folder};
use crate::escape::shell_word;
use crate::project::builds::run_and_record;
use crate::style::{BAD, FAINT, GOOD, NAME};
use crate::table::table;
use crate::{from_chart, schema};

/// Build a module.
#[derive(Args)]
pub struct BuildArgs {
    /// Folder with the sources of the module.
    #[arg(default_value = ".", value_name = "DIR")]
    folder: PathBuf,
    /// Output path of the component: a file, or an existing folder. Default: the module's folder.
    #[arg(short, long, value_name = "PATH")]
    output: Option<PathBuf>,
    /// Language of the module, if the folder has manifests of several languages.
    #[arg(long)]
    language: Option<Language>,
    /// Omit the git revision from the component, so that a new commit alone does not change the digest.
    #[arg(long)]
    no_revision: bool,
    /// Build the interpreter of this language for a release, instead of a module. With go, DIR has the interpreter of charts.
    #[arg(long, hide = true, conflicts_with = "language")]
    interpreter: Option<Language>,
    /// Build a missing interpreter into your cache, instead of a module. Needs Python, Node.js or Go, and downloads packages.
    #[arg(long, value_name = "INTERPRETER", conflicts_with_all = ["folder", "output", "language", "interpreter"])]
    builtin: Option<crate::builtin_modules::Interpreter>,
}

/// Create a module.
#[derive(Args)]
#[command(override_usage = "configurator new [OPTIONS] <LANGUAGE> <NAME>
       configurator new [OPTIONS] --from-chart <CHART> --kind <KIND> <NAME>")]
pub struct NewArgs {
    /// Language: rust, go, javascript, typescript, python or c.
    // With --from-chart, this is the name. Clap's `allow_missing_positional` would forbid flags between the two.
    #[arg(value_name = "LANGUAGE", required_unless_present = "from_chart")]
    first: Option<String>,
    /// Name of the module: lower-case letters, digits and hyphens.
    #[arg(required_unless_present = "from_chart")]
    name: Option<String>,
    /// Starting point: plain (one Python or JavaScript file, which needs no build and no package manager), set (a straight-line handler
    /// that returns a desired set), operator (a typed custom resource with its CRD), graph
    /// (dependent objects), chain (one phase with one request), batch (many objects per call) or machine (steps with an approval).
    /// Default: set, or chain in C. With --group, --kind or --plural, the default is operator, or graph in C and JavaScript.
    #[arg(long, value_parser = parse_start)]
    template: Option<Start>,
    /// API group of the custom resource. Default: example.org.
    #[arg(long)]
    group: Option<String>,
    /// Kind of the custom resource, such as Database. Default: App, or Release in the template machine.
    #[arg(long)]
    kind: Option<String>,
    /// Plural of the kind, in lower case. Default: the English plural.
    #[arg(long)]
    plural: Option<String>,
    /// Folder to create. Default: the name of the module.
    #[arg(long, value_name = "DIR")]
    folder: Option<PathBuf>,
    #[command(flatten)]
    chart: from_chart::ChartArgs,
}

/// What `new` starts from.
#[derive(Clone, Copy)]
enum Start {
    Plain,
    Project(Template),
}

fn parse_start(text: &str) -> Result<Start, String> {
    match text {
        "plain" => Ok(Start::Plain),
        _ => (text.parse().map(Start::Project)).map_err(|error| format!("{error}, plain")),
    }
}

/// The language of a new module. JavaScript and TypeScript build alike, but start from different files.
#[derive(Clone, Copy)]
struct Dialect {
    language: Language,
    typescript: bool,
}

fn parse_dialect(text: &str) -> anyhow::Result<Dialect> {
    Ok(Dialect {
        language: text.parse()?,
        typescript: matches!(text, "typescript" | "ts"),
    })
}

/// Builds a module and prints the compiler output.
///
/// # Errors
/// Fails if the build fails. The error explains how to fix the problem.
pub fn build(args: &BuildArgs) -> anyhow::Result<ExitCode> {
    if let Some(interpreter) = args.builtin {
        let started_at = Instant::now();
        print_built(&interpreter.build()?, started_at);
        return Ok(ExitCode::SUCCESS);
    }
    if args.language.or(args.interpreter).is_none() && crate::project::has_only_chart(&args.folder)
    {
        anyhow::ensure!(
            args.output.is_none(),
            "a chart has no build output; to write its archive, run `helm package`"
        );
        outln!("{GOOD}✓{GOOD:#} nothing to build: a host runs the chart as it is");
        return Ok(ExitCode::SUCCESS);
    }
    let started_at = Instant::now();
    let build = Build {
        folder: args.folder.clone(),
        language: args.language,
        output: args.output.clone(),
        cache: work_folder(),
        with_revision: !args.no_revision,
        tools: Tools::from_env(),
    };
    let built = match args.interpreter {
        Some(language) => with_progress(|progress| build.run_interpreter(language, progress)),
        None => with_progress(|progress| {
            build.check_types(progress)?;
            run_and_record(&build, progress)
        }),
    };
    match built {
        Ok(built) => {
            print_built(&built, started_at);
            Ok(ExitCode::SUCCESS)
        }
        // The build has already printed the compiler output.
        Err(error @ BuildError::Failed { .. }) => {
            errln!("{BAD}✗{BAD:#} {error}");
            Ok(ExitCode::FAILURE)
        }
        Err(error) => Err(error.into()),
    }
}

/// Prints a summary of the built module.
pub(super) fn print_built(built: &BuiltModule, started_at: Instant) {
    let BuiltModule {
        path,
        size,
        language,
        metadata,
    } = built;
    let version = metadata.version.as_deref().unwrap_or_default();
    outln!(
        "{GOOD}✓{GOOD:#} {NAME}{}{NAME:#} {version} {FAINT}({language}, {} kB, {:.1?}){FAINT:#} {}",
        metadata.name,
        size.div_ceil(1000),
        started_at.elapsed(),
        path.display()
    );
}

/// Creates a module and prints the next steps.
///
/// # Errors
/// Fails if the destination is already in use or is not writable.
pub fn new(args: &NewArgs) -> anyhow::Result<ExitCode> {
    let NewArgs {
        first,
        name,
        template,
        group,
        kind,
        plural,
        folder,
        chart,
    } = args;
    let [group, kind, plural] = [group, kind, plural].map(Option::as_deref);
    let (language, name) = match (&chart.from_chart, first, name) {
        (None, Some(language), Some(name)) => (language, name),
        (Some(source), Some(name), None) => {
            let kind = CustomKind::new(Template::Operator, group, kind, plural)?;
            return from_chart::new(
                source,
                chart,
                &kind,
                name,
                folder.as_deref().unwrap_or(name.as_ref()),
            );
        }
        _ => {
            return Ok(usage_error(
                "--from-chart needs a <NAME>, and no <LANGUAGE>",
            ));
        }
    };
    let Dialect {
        language,
        typescript,
    } = match parse_dialect(language) {
        Ok(dialect) => dialect,
        Err(error) => {
            return Ok(usage_error(&format!(
                "invalid value '{language}' for '<LANGUAGE>': {error}"
            )));
        }
    };
    let mut scaffold = Scaffold::within(Path::new(""), language, name);
    scaffold.typescript = typescript;
    let is_custom = group.or(kind).or(plural).is_some();
    if let Some(folder) = folder {
        scaffold.folder.clone_from(folder);
    }
    let template = match *template {
        Some(Start::Plain) => {
            let kind = is_custom.then(|| CustomKind::new(Template::Graph, group, kind, plural));
            return crate::new_plain::new(&scaffold, kind.transpose()?.as_ref());
        }
        Some(Start::Project(template)) => Some(template),
        None => None,
    };
    scaffold.template = template.unwrap_or(match language {
        Language::C if !is_custom => Template::Chain,
        _ if !is_custom => Template::Set,
        Language::C | Language::JavaScript if !typescript => Template::Graph,
        _ => Template::Operator,
    });
    let kind = is_custom.then(|| CustomKind::new(scaffold.template, group, kind, plural));
    let files = scaffold.create(kind.transpose()?.as_ref())?;
    schema::add_to_module(&scaffold.folder)?;
    for file in files.iter().filter(|file| !file.starts_with("sdk")) {
        outln!("{FAINT}+{FAINT:#} {}", scaffold.folder.join(file).display());
    }
    for (subfolder, content) in [("sdk", "the SDK"), (schema::FOLDER, "schemas for editors")] {
        outln!(
            "{FAINT}+{FAINT:#} {} {FAINT}({content}){FAINT:#}",
            scaffold.folder.join(subfolder).display()
        );
    }
    let language = match typescript {
        true => "TypeScript".to_owned(),
        false => language.to_string(),
    };
    out!("\n{GOOD}✓{GOOD:#} {NAME}{name}{NAME:#}, a module in {language}. Next steps:\n\n");
    let mut steps = vec![format!("cd {}", shell_word(&scaffold.folder))];
    steps.extend(scaffold.setup_command());
    steps.extend(table(&commands(&scaffold)).lines().map(str::to_owned));
    for step in steps {
        outln!("  {step}");
    }
    Ok(ExitCode::SUCCESS)
}

/// Reports an invalid command line as clap does.
fn usage_error(message: &str) -> ExitCode {
    let message = format!("{message}\n\nFor more information, try '--help'.\n");
    crate::errors::print_usage(&clap::Error::raw(
        clap::error::ErrorKind::ValueValidation,
        message,
    ))
}

/// Returns the commands for working on a new module, each with a comment.
fn commands(scaffold: &Scaffold) -> [[String; 2]; 4] {
    let test = match scaffold.language {
        Language::Rust => "cargo test",
        Language::Go => "go test",
        Language::JavaScript => "npm test",
        Language::Python => "PYTHONPATH=sdk .venv/bin/python -m unittest",
        Language::C => "sh sdk/test.sh .",
    };
    let dev = match scaffold.template {
        Template::Set => "configurator dev -f sample.yaml",
        Template::Chain | Template::Batch => "configurator dev",
        Template::Machine | Template::Graph => "configurator dev -f crd.yaml",
        Template::Operator => "configurator dev -f crds",
    };
    [
        [test, "# runs the unit tests"],
        ["configurator build", "# compiles the module"],
        [
            "configurator simulate .",
            "# runs its scenarios, without a cluster",
        ],
        [dev, "# runs the module, and tests each change"],
    ]
    .map(|row| row.map(str::to_owned))
}
