//! The output of `configurator --help`, which groups the commands by task.

use clap::Command;

/// The commands for one task.
struct Group {
    heading: &'static str,
    names: &'static [&'static str],
}

const GROUPS: &[Group] = &[
    Group {
        heading: "Get started",
        names: &["new", "dev", "simulate", "run", "status"],
    },
    Group {
        heading: "Build and publish modules",
        names: &["build", "validate", "inspect", "pack", "push", "pull"],
    },
    Group {
        heading: "Test and debug",
        names: &["test", "recordings", "replay", "load-replay", "proxy"],
    },
    Group {
        heading: "Prepare a cluster",
        names: &["crds", "rbac", "conversions"],
    },
    Group {
        heading: "Inspect Configurators",
        names: &["get", "sets", "events", "logs", "plan", "console"],
    },
    Group {
        heading: "Control Configurators",
        names: &[
            "retry", "suspend", "resume", "rollout", "rollback", "undo", "release",
        ],
    },
    Group {
        heading: "Control workflows",
        names: &["flow", "show", "approve"],
    },
    Group {
        heading: "Back up and upgrade",
        names: &["store", "restore", "migrate"],
    },
    Group {
        heading: "Set up your computer",
        names: &[
            "doctor",
            "kubeconfig",
            "schema",
            "cache",
            "completion",
            "man",
        ],
    },
];

/// Replaces the flat list of commands in the program's help with the groups.
pub fn grouped(program: Command) -> Command {
    let styles = program.get_styles();
    let (header, literal) = (*styles.get_header(), *styles.get_literal());
    let names = GROUPS.iter().flat_map(|group| group.names);
    let width = names.map(|name| name.len()).max().unwrap_or_default();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for Group { heading, names } in GROUPS {
        template += &format!("\n{header}{heading}:{header:#}\n");
        for name in *names {
            let about = program.find_subcommand(name).and_then(Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            template += &format!("  {literal}{name:width$}{literal:#}  {about}\n");
        }
    }
    template += &format!("\n{header}Options:{header:#}\n{{options}}\n");
    template += "\nAdd --help to a command to see its options.";
    program.help_template(template)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::Cli;

    #[test]
    fn each_visible_command_is_in_exactly_one_group() {
        let program = Cli::command();
        let commands = program.get_subcommands();
        let commands = commands.filter(|command| !command.is_hide_set());
        let mut visible = Vec::from_iter(commands.map(Command::get_name));
        let mut listed = Vec::from_iter(GROUPS.iter().flat_map(|group| group.names).copied());
        visible.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, visible);
    }

    #[test]
    fn the_help_starts_with_the_first_steps() {
        let help = grouped(Cli::command()).render_help().to_string();
        let start = Vec::from_iter(help.split("\n\n").take(3)).join("\n\n");
        expect_test::expect![[r#"
            Runs Kubernetes controllers as sandboxed WebAssembly modules

            Usage: configurator <COMMAND>

            Get started:
              new          Create a module: a handler, its unit test, its Configurator and a scenario
              dev          Build, test and run a module, and repeat on every change
              simulate     Test modules without a cluster: run scenarios against scripted servers in virtual time
              run          Run the host, on an embedded API and stores or on a cluster
              status       Show the conditions of a Configurator, and its failed and delayed objects"#]]
        .assert_eq(&start);
    }

    /// Appends the help of a command and of its subcommands to a page.
    fn document(command: &mut Command, page: &mut String) {
        let help = command.render_help().to_string();
        let help = Vec::from_iter(help.lines().map(str::trim_end)).join("\n");
        let name = command.get_bin_name().unwrap();
        *page += &format!("\n### {name}\n\n```text\n{help}\n```\n");
        let is_listed = |command: &&mut Command| !command.is_hide_set();
        for command in command.get_subcommands_mut().filter(is_listed) {
            document(command, page);
        }
    }

    /// Makes the help independent of the environment of the test.
    fn without_environment(command: Command) -> Command {
        command
            .mut_args(|argument| match argument.get_env() {
                Some(_) if argument.get_action().takes_values() => argument.hide_env_values(true),
                _ => argument,
            })
            .mut_subcommands(without_environment)
    }

    #[test]
    fn the_reference_page_has_the_help_of_every_command() {
        let program = Cli::command().disable_help_subcommand(true).term_width(100);
        let mut program = without_environment(program);
        program.build();
        let mut page =
            "# Commands and options\n\nA test generates this page from `configurator COMMAND --help`. \
            [The program](program.md) explains the commands.\n\n| task | commands |\n|---|---|\n"
                .to_owned();
        for Group { heading, names } in GROUPS {
            let links = names
                .iter()
                .map(|name| format!("[`{name}`](#configurator-{name})"));
            page += &format!("| {heading} | {} |\n", Vec::from_iter(links).join(", "));
        }
        for Group { heading, names } in GROUPS {
            page += &format!("\n## {heading}\n");
            for name in *names {
                document(program.find_subcommand_mut(name).unwrap(), &mut page);
            }
        }
        expect_test::expect_file!["../../../docs/reference/commands.md"].assert_eq(&page);
    }
}
