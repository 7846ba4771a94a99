//! Lets a log filter name the targets of release 0.1.0, which were below `configurator_host::controller`.

const PARENT: &str = "configurator_host::controller";

/// The modules that kept their names, by their present parent.
const MOVED: [(&str, &str); 8] = [
    ("", "parameters parking rollout worker"),
    ("configurator::", "kinds reconciler status supervisor"),
    ("deletion::", "finalizer partitions sweep"),
    (
        "machine::",
        "awaited commands notices pending state_records state_schema state_store",
    ),
    ("rollout::", "canary pinned_modules"),
    ("run::", "driver object_status progress slots"),
    (
        "tenancy::",
        "namespaces permissions policies rbac_changes requesters",
    ),
    ("worker::", "cleanup"),
];
const RENAMED: [(&str, &str); 2] = [
    ("machine_run", "run::turn"),
    ("object_watches", "informers"),
];

/// Adds a directive for the present target of each earlier target that the filter names.
pub fn extend(filter: &str) -> String {
    let mut modules = Vec::from(RENAMED.map(|(old, new)| (old, new.to_owned())));
    for (parent, names) in MOVED {
        modules.extend(
            names
                .split(' ')
                .map(|name| (name, format!("{parent}{name}"))),
        );
    }
    let mut directives = Vec::from_iter(filter.split(',').filter_map(|directive| {
        let rest = directive
            .trim()
            .strip_prefix(PARENT)?
            .trim_start_matches("::");
        Some(rest.split_at(rest.find(['=', '[']).unwrap_or(rest.len())))
    }));
    // The last directive for a target wins, so the most specific one comes last.
    directives.sort_by_key(|(target, _)| target.len());
    let mut extended = String::new();
    for (target, level) in directives {
        for (old, new) in &modules {
            if let Some(child) = target
                .strip_prefix(*old)
                .or(old.starts_with(target).then_some(""))
            {
                extended += &format!("configurator_host::{new}{child}{level},");
            }
        }
    }
    extended + filter
}

#[cfg(test)]
mod tests {
    use tracing_subscriber::EnvFilter;

    use super::*;

    #[test]
    fn earlier_targets_select_the_present_ones() {
        assert_eq!(extend("info,kube=debug"), "info,kube=debug");
        let filter = format!("{PARENT}::worker=debug,{PARENT}=off,{PARENT}::machine_run::entries");
        let parsed = EnvFilter::new(extend(&filter)).to_string().to_lowercase();
        for directive in [
            "worker=debug",
            "run::driver=off",
            "run::turn::entries=trace",
        ] {
            assert!(parsed.contains(&format!("host::{directive}")), "{parsed}");
        }
        assert!(!parsed.contains("host::worker=off"), "{parsed}");
    }
}
