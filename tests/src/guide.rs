//! Turns the examples of a page into the script that its reader would type.
//!
//! - A block whose first line is a comment with a file's name becomes that file.
//! - A block of `sh` runs as it is.
//! - In a block of `console`, each line with `$` is a command, and the output must contain the lines below it. `…` matches any text. Like a
//!   reader, the script repeats a command that only looks, until it shows the result.

use anyhow::Result;

use crate::shell;

/// The beginnings of the commands that change nothing.
const LOOKS: [&str; 3] = ["kubectl get ", "configurator sets ", "grep "];

const SHOWS: &str = r#"
shows() {
  local output deadline=$((SECONDS + $1))
  until output=$(eval "$2" 2>&1 | tr -s ' \n' ' '); [[ $output == $3 ]]; do
    ((SECONDS < deadline)) || { printf '%s\nexpected: %s\nprinted: %s\n' "$2" "$3" "$output"; return 1; }
    sleep 0.3
  done
}
"#;

/// Returns the headings of the second level below which a page shows commands with their output.
pub fn examples(page: &str) -> Vec<&str> {
    let sections = page.split("\n## ").skip(1);
    let examples = sections.filter(|section| section.contains("```console\n"));
    Vec::from_iter(examples.filter_map(|section| section.lines().next()))
}

/// Runs `setup`, and then the blocks of `text` in an empty folder with this name.
pub fn check(name: &str, setup: &str, text: &str) -> Result<()> {
    let script = format!("{SHOWS}{setup}\n{}", script(text));
    shell::run(&shell::empty_folder(name)?, &script).map(drop)
}

fn script(text: &str) -> String {
    let blocks = text.split("```").skip(1).step_by(2);
    let commands = blocks.filter_map(|block| match block.split_once('\n')? {
        ("sh", code) => Some(code.to_owned()),
        ("console", code) => Some(
            format!("\n{code}")
                .split("\n$ ")
                .skip(1)
                .map(step)
                .collect(),
        ),
        (_, code) => {
            let name = code.lines().next()?.strip_prefix("# ")?;
            (!name.contains(' '))
                .then(|| format!("mkdir -p $(dirname {name})\ncat > {name} <<'END'\n{code}END\n"))
        }
    });
    commands.collect()
}

fn step(text: &str) -> String {
    let (command, output) = text.split_once('\n').unwrap_or((text, ""));
    if output.is_empty() {
        return format!("(set -o pipefail; {command})\n");
    }
    let lines = output.lines().map(|line| {
        let words = Vec::from_iter(line.split_whitespace()).join(" ");
        let escaped = words.replace('\\', r"\\").replace('[', r"\[");
        escaped.replace('…', "*")
    });
    let pattern = format!("*{}*", Vec::from_iter(lines).join("*"));
    let looks = LOOKS.iter().any(|start| command.starts_with(start));
    let seconds = if looks { 120 } else { 0 };
    let quoted = |text: &str| format!("'{}'", text.replace('\'', r"'\''"));
    format!("shows {seconds} {} {}\n", quoted(command), quoted(&pattern))
}
