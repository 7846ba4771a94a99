//! The options of `configurator restore` that decide about the stores.

use clap::{Args, ValueEnum};
use configurator_core::partition::is_namespace;
use configurator_host::internal::store_restore::{Decisions, OnConflict};

#[derive(Args)]
#[command(next_help_heading = "Decisions about the stores")]
pub struct DecisionArgs {
    /// Give this namespace no keys or secrets of an earlier namespace with its name. Repeatable.
    #[arg(long, value_name = "NAME", value_parser = namespace)]
    new_namespace: Vec<String>,
    /// Give a namespace the keys and secrets that it had under this uid. Repeatable.
    #[arg(long, value_name = "NAME/UID", value_parser = partition)]
    partition: Vec<(String, String)>,
    /// Match partitions and state by name to the Namespaces and objects that the restore did not create, or that no host had marked.
    #[arg(long)]
    match_namespaces: bool,
    /// Resolve a key or secret that already has another value in the restored namespace.
    #[arg(long, value_name = "CHOICE")]
    on_conflict: Option<Choice>,
    /// Keep the state key of this cluster, instead of returning to the key of the backup.
    #[arg(long)]
    keep_state_key: bool,
    /// Take over a config store on etcd that belongs to another cluster. Stop the hosts of that cluster first.
    #[arg(long)]
    take_over_store: bool,
}

#[derive(Clone, Copy, ValueEnum)]
enum Choice {
    Keep,
    Overwrite,
}

impl DecisionArgs {
    pub fn parse(&self) -> Decisions {
        let mut decisions = Decisions::default();
        decisions
            .new_namespaces
            .extend(self.new_namespace.iter().cloned());
        decisions.partitions.extend(self.partition.iter().cloned());
        decisions.matches_namespaces = self.match_namespaces;
        decisions.on_conflict = match self.on_conflict {
            None => OnConflict::Fail,
            Some(Choice::Keep) => OnConflict::Keep,
            Some(Choice::Overwrite) => OnConflict::Overwrite,
        };
        decisions.keeps_state_key = self.keep_state_key;
        decisions.takes_over_store = self.take_over_store;
        decisions
    }
}

fn namespace(text: &str) -> Result<String, &'static str> {
    is_namespace(text)
        .then(|| text.to_owned())
        .ok_or("expected the name of a namespace")
}

fn partition(text: &str) -> Result<(String, String), &'static str> {
    let (name, uid) = text.split_once('/').ok_or("expected NAME/UID")?;
    Ok((namespace(name)?, uid.to_owned()))
}
