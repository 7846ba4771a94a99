//! The format version of local data. `released::servers` covers etcd and Vault.

use std::fs;

use anyhow::Result;
use configurator_host::recording::Recorder;
use configurator_store::{OpenError, Store, StoreOptions};

use crate::released::fixture::{Fixture, checksums};

const REFUSAL: &str = "has format version 3, but this program reads only versions up to 2";

#[test]
fn a_new_data_folder_gets_the_version_and_opens_again() -> Result<()> {
    let fixture = Fixture::of("68d71fbf", &[])?;
    for _ in 0..2 {
        fixture.host().arg("--until-settled").succeeds()?;
        assert_eq!(fixture.read("data/format-version")?, "2\n");
    }
    Ok(())
}

#[test]
fn a_data_folder_of_an_unknown_format_is_refused_and_unchanged() -> Result<()> {
    let fixture = Fixture::of("68d71fbf", &["embedded"])?;
    let data = fixture.path("data");
    for (marker, expected) in [("3\n", REFUSAL), ("", "is not a version number")] {
        fs::write(data.join("format-version"), marker)?;
        let before = checksums(&data)?;
        let printed = fixture.host().arg("--until-settled").fails()?;
        assert!(printed.contains(expected), "{printed}");
        for file in ["config.redb", "new.redb"] {
            let opened = Store::open(&data.join(file), StoreOptions::default());
            assert!(matches!(opened, Err(OpenError::Format(_))));
        }
        assert_eq!(checksums(&data)?, before);
    }
    Ok(())
}

#[test]
fn a_newer_folder_of_recordings_is_refused_and_unchanged() -> Result<()> {
    let fixture = Fixture::of("68d71fbf", &["embedded"])?;
    let folder = fixture.path("recordings");
    fs::write(folder.join("format-version"), "3")?;
    let before = checksums(&folder)?;
    for printed in [
        fixture
            .host()
            .args("--until-settled --record recordings")
            .fails()?,
        fixture
            .program("recordings")
            .args("list recordings")
            .fails()?,
        Recorder::new(folder.clone(), 1).err().unwrap().to_string(),
    ] {
        assert!(printed.contains(REFUSAL), "{printed}");
    }
    assert_eq!(checksums(&folder)?, before);
    Ok(())
}

#[test]
fn a_newer_recording_is_refused_by_its_version_whatever_its_fields() -> Result<()> {
    let fixture = Fixture::of("68d71fbf", &[])?;
    fs::write(fixture.path("run.json"), r#"{"calls": 7, "version": 2}"#)?;
    let printed = fixture.program("replay").arg("run.json").fails()?;
    assert!(printed.contains("it has version 2"), "{printed}");
    Ok(())
}
