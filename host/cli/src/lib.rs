//! The `configurator` command line.

#[macro_use]
mod output;

// The services that commands share. None of them imports a command.
mod admin;
mod build_steps;
mod builtin_modules;
mod cluster_store;
mod connection;
mod consistency;
mod embedded;
mod errors;
mod escape;
mod guest;
mod host_pods;
mod idle_rules;
mod input;
mod junit;
mod listing;
mod load_spinner;
mod manifests;
pub mod plan_text;
mod policy;
mod printed;
mod probes;
mod progress;
mod project;
mod scenario_modules;
mod serialized;
mod servers;
mod settings;
mod signals;
mod source_code;
mod stack_trace;
mod stores;
mod style;
mod table;
mod telemetry;
pub mod terminal;
mod user_cache;
mod webhooks;

// The commands.
mod build;
mod cache;
mod configurators;
mod console;
mod conversions;
mod dev;
mod doctor;
mod flow;
mod from_chart;
mod help;
mod inspect;
mod kubeconfig;
mod load_replay;
mod migrate;
mod new_plain;
mod pack;
mod plan;
mod proxy;
mod rbac;
mod recordings;
mod registry;
mod replay;
mod restore;
mod run;
mod schema;
mod sets;
mod shell;
mod simulate;
mod store;
mod test;
mod validate;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use configurator_guest::compiler::compile;

use self::configurators::{
    ConfiguratorArgs, control, events, get, logs, rollback, rollout, status,
};
use self::connection::NamespaceArgs;
use self::errors::{explain, print_usage};
pub use self::user_cache::default_module_cache;

/// The file name under which kubectl finds the program as a plugin.
const KUBECTL_PLUGIN: &str = "kubectl-configurator";

/// Runs Kubernetes controllers as sandboxed WebAssembly modules.
#[derive(Parser)]
#[command(name = "configurator", version, arg_required_else_help = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Create a module: a handler, its unit test, its Configurator and a scenario.
    New(build::NewArgs),
    /// Compile a module's sources to a WebAssembly component.
    Build(build::BuildArgs),
    /// Build, test and run a module, and repeat on every change.
    Dev(dev::DevArgs),
    /// Run the host, on an embedded API and stores or on a cluster.
    Run(Box<run::RunArgs>),
    /// Test modules without a cluster: run scenarios against scripted servers in virtual time.
    Simulate(simulate::SimulateArgs),
    /// Run IntegrationTests and LoadTests: in virtual time, on an embedded API, or on a cluster.
    Test(Box<test::TestArgs>),
    /// Proxy a cluster on a loopback address, so that tests can inject faults into a host's requests.
    Proxy(proxy::ProxyArgs),
    /// Check Configurators, tests and settings without running anything.
    Validate(validate::ValidateArgs),
    /// Show a module's handlers, imports, digest and size.
    Inspect {
        /// The module: a component, a Helm chart, a JavaScript or Python file, or a manifest with `module.source`.
        module: PathBuf,
    },
    /// Print the manifests that bring a source file or a Helm chart to a cluster.
    Pack(pack::PackArgs),
    /// Push a module to an OCI registry, and optionally sign it.
    Push(registry::PushArgs),
    /// Pull a module from an OCI registry.
    Pull(registry::PullArgs),
    /// Fetch and list recorded runs, and turn them into tests.
    Recordings(recordings::RecordingsArgs),
    /// Replay the handler calls of recorded runs, with the recorded module or a different one.
    Replay(replay::ReplayArgs),
    /// Compare the requests, latency and errors of a new module with those of recorded runs.
    LoadReplay(load_replay::LoadReplayArgs),
    /// List, verify and prune the cache of compiled modules.
    Cache(cache::CacheArgs),
    /// Serve a web console on this computer: problems, objects, runs and plans.
    Console(console::ConsoleArgs),
    /// List Configurators and their health.
    Get(get::GetArgs),
    /// Show the conditions of a Configurator, and its failed and delayed objects.
    Status(status::StatusArgs),
    /// List the Events of a Configurator and of the kind that it watches.
    Events(events::EventsArgs),
    /// Print the log lines of a Configurator and its handlers, from the Pods of all hosts.
    Logs(logs::LogsArgs),
    /// Retry the permanently failed objects of a Configurator.
    Retry(control::RetryArgs),
    /// End the deletions that wait for a Configurator, without their cleanup.
    Release(configurators::release::ReleaseArgs),
    /// Stop a Configurator from starting runs.
    Suspend(ConfiguratorArgs),
    /// Resume a suspended Configurator.
    Resume(ConfiguratorArgs),
    Rollout(rollout::RolloutArgs),
    /// Pin a Configurator to its previous module.
    Rollback(rollback::RollbackArgs),
    /// Inspect and control the machines of objects.
    Flow(flow::FlowArgs),
    /// Approve an object that waits for approval. Same as `flow approve`.
    Approve {
        #[command(flatten)]
        object: flow::Object,
        #[command(flatten)]
        requester: flow::RequesterArgs,
        #[command(flatten)]
        cluster: NamespaceArgs,
    },
    /// Show the steps of an object. Same as `flow show`.
    Show {
        #[command(flatten)]
        object: flow::Object,
        #[command(flatten)]
        cluster: NamespaceArgs,
    },
    /// Inspect desired sets (the objects, keys and secrets that should exist for an object), and what their members wait for.
    Sets(sets::SetsArgs),
    /// Show the changes that a running host would make. Exits with 0 for no changes, 2 for changes, 1 for an error.
    Plan(plan::PlanArgs),
    /// Restore an earlier revision of a set, and hold the set at that revision.
    Undo(plan::UndoArgs),
    #[command(hide = true)]
    AdminRelay(plan::RelayArgs),
    /// Back up, move and recover the stores of stopped hosts.
    #[command(subcommand)]
    Store(store::StoreCommand),
    /// Continue the sets, flows and partitions that were restored from a backup with new uids. Hosts may keep running.
    Restore(Box<restore::RestoreArgs>),
    /// Convert a cluster, a data folder or files from release 0.0.1. Repeat the command after an interruption.
    Migrate(Box<migrate::MigrateArgs>),
    /// Compile the module on standard input to machine code. For internal use by the host.
    #[command(hide = true)]
    CompileModule {
        /// The compiler limits and the host options.
        arguments: Vec<u64>,
    },
    /// Check and build a module after an edit. For internal use by `dev`.
    #[command(hide = true)]
    DevFollowUp(dev::follow_up::FollowUpArgs),
    /// Print the CustomResourceDefinitions of the host.
    Crds,
    /// Prepare and list the CRDs whose versions a ClusterConfigurator converts.
    Conversions(conversions::ConversionsArgs),
    /// Print the JSON Schema of a manifest, a scenario, the settings or a policy, for editors.
    Schema(schema::SchemaArgs),
    /// Print the RBAC rules that the host needs to run these Configurators.
    Rbac(rbac::RbacArgs),
    /// Print the kubeconfig of the embedded API, or write it to a file.
    Kubeconfig {
        /// Data folder of the host.
        #[arg(long, value_name = "DIR", env = "CONFIGURATOR_DATA_DIR")]
        data_dir: PathBuf,
        /// File to write. Default: standard output.
        #[arg(short, long, value_name = "FILE")]
        output: Option<PathBuf>,
    },
    /// Check the build tools, the cache, the cluster, your permissions and the clocks.
    Doctor(doctor::DoctorArgs),
    /// Print a shell completion script.
    Completion {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// Write the manual pages.
    Man {
        /// Folder for the pages, such as ~/.local/share/man/man1.
        #[arg(value_name = "DIR")]
        folder: PathBuf,
    },
}

impl Cli {
    /// Parses the command line. If kubectl runs the program as a plugin, usage lines show the command that the user typed.
    fn from_command_line() -> Result<Self, clap::Error> {
        let program = std::env::args_os().next().unwrap_or_default();
        let command = match Path::new(&program).ends_with(KUBECTL_PLUGIN) {
            true => Self::command().bin_name("kubectl configurator"),
            false => Self::command(),
        };
        Self::from_arg_matches(&help::grouped(command).try_get_matches()?)
    }
}

/// Parses the command line and runs the command.
pub fn main() -> ExitCode {
    let cli = match Cli::from_command_line() {
        Ok(cli) => cli,
        Err(error) => return print_usage(&error),
    };
    silence_caught_panics();
    let lost_output_code = match cli.command {
        Command::Test(_) => test::ERROR_CODE,
        _ => 1,
    };
    let result = match cli.command {
        Command::New(args) => build::new(&args),
        Command::Build(args) => build::build(&args),
        Command::Dev(args) => dev::dev(args),
        Command::DevFollowUp(args) => dev::follow_up::run(&args),
        Command::Run(args) => run::run(*args),
        Command::Simulate(args) => simulate::simulate(&args),
        Command::Test(args) => Ok(test::test(&args)),
        Command::Proxy(args) => proxy::proxy(&args),
        Command::Validate(args) => validate::validate(&args),
        Command::Inspect { module } => inspect::inspect(&module),
        Command::Pack(args) => pack::pack(&args),
        Command::Push(args) => registry::push(&args),
        Command::Pull(args) => registry::pull(&args),
        Command::Recordings(args) => recordings::recordings(&args),
        Command::Replay(args) => replay::replay(&args),
        Command::LoadReplay(args) => load_replay::load_replay(&args),
        Command::Cache(args) => cache::cache(&args),
        Command::Console(args) => console::console(&args),
        Command::Get(args) => get::get(&args),
        Command::Status(args) => status::status(&args),
        Command::Events(args) => events::events(&args),
        Command::Logs(args) => logs::logs(&args),
        Command::Retry(args) => control::retry(&args),
        Command::Release(args) => configurators::release::release(&args),
        Command::Suspend(args) => control::set_suspended(&args, true),
        Command::Resume(args) => control::set_suspended(&args, false),
        Command::Rollout(args) => rollout::rollout(&args),
        Command::Rollback(args) => rollback::rollback(&args),
        Command::Flow(args) => flow::flow(&args),
        Command::Approve {
            object,
            requester,
            cluster,
        } => flow::approve(cluster, object, requester),
        Command::Show { object, cluster } => flow::show(cluster, object),
        Command::Sets(args) => sets::sets(&args),
        Command::Plan(args) => plan::plan(args),
        Command::Undo(args) => plan::undo(args),
        Command::AdminRelay(args) => plan::relay(&args),
        Command::Restore(args) => restore::restore(&args),
        Command::Store(command) => store::store(&command),
        Command::Migrate(args) => migrate::migrate(&args),
        Command::CompileModule { arguments } => {
            compile(&arguments).map(ExitCode::from).map_err(Into::into)
        }
        Command::Crds => manifests::print_crds(),
        Command::Conversions(args) => conversions::conversions(args),
        Command::Schema(args) => schema::schema(&args),
        Command::Rbac(args) => rbac::rbac(&args),
        Command::Kubeconfig { data_dir, output } => kubeconfig::write(&data_dir, output.as_deref()),
        Command::Doctor(args) => Ok(doctor::doctor(&args)),
        Command::Completion { shell } => Ok(shell::completion(Cli::command(), shell)),
        Command::Man { folder } => shell::man(Cli::command(), &folder),
    };
    match result {
        Ok(_) if output::is_lost() => ExitCode::from(lost_output_code),
        Ok(code) => code,
        Err(error) => {
            let text = explain(&error);
            errln!("{}error:{:#} {text}", style::BAD, style::BAD);
            ExitCode::FAILURE
        }
    }
}

/// Logs redb panics at debug level instead of printing them. A damaged store file makes redb panic, and the store already catches the panic
/// and reports the file.
fn silence_caught_panics() {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let is_caught = panic
            .location()
            .is_some_and(|location| location.file().contains("/redb-"));
        if is_caught {
            tracing::debug!("{panic}");
        } else {
            default_hook(panic);
        }
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_command_has_conflicting_options() {
        Cli::command().debug_assert();
    }
}
