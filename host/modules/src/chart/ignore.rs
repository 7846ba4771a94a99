//! The files that stay out of a chart's archive. They may be huge or hold secrets, and the host stores and serves copies of modules.

use glob::{MatchOptions, Pattern};

/// The file with a chart's rules.
pub(super) const FILE: &str = ".helmignore";
/// The rules of every chart: Helm's own, git's data, and the versions that the kubelet keeps in a mounted volume.
const DEFAULTS: [&str; 3] = ["templates/.?*", ".git", "..*"];

/// The rules of a `.helmignore`. In Helm, no rule brings a file back, so it is safe to leave a rule to the sandbox, which applies them all.
pub(super) struct Rules(Vec<Rule>);

struct Rule {
    pattern: Pattern,
    is_for_folders: bool,
    /// True if the pattern describes the whole path, and not only its last name.
    is_for_paths: bool,
}

impl Rules {
    pub(super) fn parse(text: &str) -> Self {
        let lines = text.lines().map(str::trim).chain(DEFAULTS);
        Self(lines.filter_map(Rule::parse).collect())
    }

    /// Returns whether a path, relative to the chart, stays out.
    pub(super) fn ignores(&self, path: &str, is_folder: bool) -> bool {
        let name = path.rsplit('/').next().unwrap_or(path);
        let options = MatchOptions {
            require_literal_separator: true,
            ..MatchOptions::new()
        };
        let matches = |rule: &Rule| {
            let subject = if rule.is_for_paths { path } else { name };
            (is_folder || !rule.is_for_folders) && rule.pattern.matches_with(subject, options)
        };
        path != FILE && self.0.iter().any(matches)
    }
}

impl Rule {
    /// Returns `None` for a comment, a negation, and the syntax on which Helm and `glob` disagree.
    fn parse(line: &str) -> Option<Self> {
        let is_unusual = ["**", "[!", "\\"].iter().any(|mark| line.contains(mark));
        if line.is_empty() || line.starts_with(['#', '!']) || is_unusual {
            return None;
        }
        let path = line.strip_suffix('/').unwrap_or(line);
        let pattern = path.strip_prefix('/').unwrap_or(path).replace("[^", "[!");
        Some(Self {
            pattern: Pattern::new(&pattern).ok()?,
            is_for_folders: line.ends_with('/'),
            is_for_paths: path.contains('/'),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_files_that_helm_ignores_stay_out() {
        for (rule, path, is_folder, expected) in [
            (" *.key \r\n", "files/.a.key", false, true),
            ("*.key", "a.KEY", false, false),
            ("ci/", "charts/a/ci", true, true),
            ("ci/", "ci", false, false),
            ("/*.tgz", "a.tgz", false, true),
            ("/*.tgz", "charts/a.tgz", false, false),
            ("files/*", "charts/a/files/b", false, false),
            ("[^a]", "b", false, true),
            ("[!a]", "b", false, false),
            ("**/a", "b/a", false, false),
            ("#a", "#a", false, false),
            (".*", FILE, false, false),
            ("", "templates/.a.yaml.swp", false, true),
        ] {
            let actual = Rules::parse(rule).ignores(path, is_folder);
            assert_eq!(actual, expected, "{rule} {path}");
        }
    }
}
