//! The option that selects recordings.

use clap::Args;
use configurator_host::internal::recording::IndexEntry;

/// A selection of recordings.
#[derive(Args)]
pub struct FilterArgs {
    /// Select only recordings whose Configurator, object, uid, digest, outcome or targets contain this text. Repeatable.
    #[arg(long, value_name = "TEXT")]
    filter: Vec<String>,
}

impl FilterArgs {
    /// Returns whether the entry contains the text of every filter.
    pub fn matches(&self, entry: &IndexEntry) -> bool {
        let configurator = entry.configurator.to_string();
        let fields = [&configurator, &entry.outcome]
            .into_iter()
            .chain(&entry.objects)
            .chain(&entry.uids)
            .chain(&entry.digests)
            .chain(&entry.targets);
        self.filter
            .iter()
            .all(|text| fields.clone().any(|field| field.contains(text)))
    }

    /// Returns the selection as command-line arguments.
    pub fn to_args(&self) -> impl Iterator<Item = String> {
        self.filter.iter().map(|text| format!("--filter={text}"))
    }
}
