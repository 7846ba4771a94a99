//! Checks a test as the API and its controller would.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use configurator_cluster::objects::text;
use configurator_core::document::Document;
use configurator_core::handler::{
    CallLimits, HandlerInput, ResourceObject, WatchEvent, WatchedObject,
};
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::internal::declaration::{self, FlowSet};
use configurator_host::internal::testplane::TestKind;
use configurator_resource as resource;
use configurator_schema::Schema;

use super::schema_errors;
use crate::manifests::{self, Manifest};
use crate::{builtin_modules, replay};

/// A test checker that loads the controller for each kind of test on first use.
pub struct Checker {
    folders: Vec<PathBuf>,
    controllers: HashMap<&'static str, Controller>,
}

struct Controller {
    schema: Schema,
    guest: GuestRuntime,
    module: Arc<Module>,
    limits: CallLimits,
}

impl Checker {
    pub fn new(folders: &[PathBuf]) -> Self {
        Self {
            folders: folders.to_vec(),
            controllers: HashMap::new(),
        }
    }

    /// Returns the errors in the fields of a test. If the fields are valid, returns the first error in its steps.
    pub fn errors(&mut self, kind: TestKind, manifest: &Manifest) -> anyhow::Result<Vec<String>> {
        let Controller {
            schema,
            guest,
            module,
            limits,
        } = match self.controllers.entry(kind.kind) {
            Entry::Occupied(loaded) => loaded.into_mut(),
            Entry::Vacant(missing) => missing.insert(Controller::load(kind, &self.folders)?),
        };
        let mut test = manifest.object.clone();
        let errors = schema_errors(schema, &mut test);
        if !errors.is_empty() {
            return Ok(errors);
        }
        let object = WatchedObject {
            object: Document::of(&test)?,
            event: WatchEvent::Added,
        };
        let input = HandlerInput::first("Pending", ResourceObject::One(object));
        let output = guest
            .call_blocking(module, "check", &input, limits, no_log())
            .result?;
        let statuses = output
            .statuses
            .iter()
            .map(|update| update.status.to_value());
        let invalid = statuses.filter(|status| text(status, "/reason") == "InvalidSpec");
        Ok(invalid
            .map(|status| text(&status, "/message").to_owned())
            .collect())
    }
}

impl Controller {
    fn load(kind: TestKind, folders: &[PathBuf]) -> anyhow::Result<Self> {
        let mut folders = folders.to_vec();
        builtin_modules::provide(&mut folders, &[kind.module], "validating a test")?;
        let file = folders
            .iter()
            .map(|folder| folder.join(kind.module))
            .find(|file| file.is_file());
        let file = file.with_context(|| {
            format!(
                "cannot find the module {}, which validates tests: specify its folder with --modules",
                kind.module
            )
        })?;
        let guest = crate::guest::runtime()?;
        let configurator =
            declaration::check(&resource::read(kind.configurator()?)?, &FlowSet::default())?;
        Ok(Self {
            schema: manifests::schema_of(&kind.definition()?)?,
            module: replay::load(&guest, &file)?,
            guest,
            limits: configurator.limits,
        })
    }
}
