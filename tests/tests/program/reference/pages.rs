//! The pages on faults and on the protocol match the code.

use std::collections::BTreeSet;
use std::fs;

use configurator_core::fault::FaultKind;
use configurator_guest::digest::Digest;
use configurator_tests::guests::workspace;
use configurator_tests::tutorial;

#[test]
fn every_kind_of_fault_has_a_section_and_every_section_a_kind() {
    let page = tutorial::page("docs/reference/fault-kinds.md").unwrap();
    let headings: BTreeSet<String> = page
        .lines()
        .filter_map(|line| line.strip_prefix("## "))
        .filter(|heading| *heading != "Reactions")
        .map(str::to_owned)
        .collect();
    let kinds = BTreeSet::from(FaultKind::ALL.map(|kind| kind.to_string()));
    assert_eq!(headings, kinds);
    for kind in FaultKind::ALL {
        let section = tutorial::section(&page, &kind.to_string()).unwrap();
        let expected = if kind.is_retryable() {
            "**Retryable:** yes"
        } else {
            "**Retryable:** no"
        };
        assert!(
            section.contains(expected),
            "the section on {kind} does not say {expected}"
        );
    }
}

/// After changing the contract, review the page that explains it and write the new digest there.
#[test]
fn the_protocol_page_has_the_digest_of_the_current_contract() {
    let mut files: Vec<_> = fs::read_dir(workspace().join("wit"))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|file| file.extension().is_some_and(|extension| extension == "wit"))
        .collect();
    files.sort();
    let contract: Vec<u8> = files
        .iter()
        .flat_map(|file| fs::read(file).unwrap())
        .collect();
    let digest = Digest::of(&contract).to_string();
    let page = fs::read_to_string(workspace().join("wit/protocol.md")).unwrap();
    assert!(
        page.contains(&digest),
        "wit/ has changed: bring wit/protocol.md up to date, and write {digest} at its end"
    );
}
