//! Generates the table of the host's records from their declarations.

use configurator_core::records::{AtDeletion, AtRestore, AtUninstall, Family, Owner};

use crate::reference::check_generated;

const MARKERS: [&str; 2] = ["<!-- records: begin -->\n", "<!-- records: end -->\n"];

#[test]
fn the_reference_page_has_every_family_of_records() {
    let mut table = "| key | content | belongs to | its object is deleted | its Configurator is deleted | a restore |\n|---|---|---|---|---|---|\n".to_owned();
    for family in Family::ALL {
        let row = family.row();
        let owner = match row.owner {
            Owner::Object => "an object",
            Owner::Member => "a member",
            Owner::Configurator => "a Configurator",
            Owner::Namespace => "a Namespace",
            Owner::Group => "a group of hosts",
        };
        let deletion = match row.at_deletion {
            AtDeletion::Deleted => "goes",
            AtDeletion::WithSet => "goes with the set",
            AtDeletion::Stays => "stays",
        };
        let uninstall = match row.at_uninstall {
            AtUninstall::Deleted | AtUninstall::DeletedOrRetired | AtUninstall::WithRevision => {
                "goes"
            }
            AtUninstall::Retired => "goes after the retention",
            AtUninstall::WithSets => "goes with the sets",
            AtUninstall::Stays => "stays",
        };
        let restore = match row.at_restore {
            AtRestore::WithObject | AtRestore::WithConfigurator | AtRestore::WithPartition => {
                "carries it over"
            }
            AtRestore::Written => "writes it",
            AtRestore::Unchanged => "leaves it",
        };
        table += &format!(
            "| `{}{}` | {} | {owner} | {deletion} | {uninstall} | {restore} |\n",
            family.prefix(),
            row.key,
            row.content
        );
    }
    check_generated("docs/reference/stores.md", MARKERS, &table);
}
