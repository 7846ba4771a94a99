//! A transaction's view of the config store: the stored values, overlaid with the changes of earlier operations.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{
    Write, app_conf_of_pod, app_conf_prefix, entry_of_pod, generic, index_of, pod_of_app_conf,
};
use crate::document::Document;
use crate::fault::{Fault, FaultKind};
use crate::request::{ConfigAppConf, ConfigBasic, ConfigResource, ConfigTwoLayers, ConfigVerb};

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Entry {
    #[serde(skip_serializing_if = "Option::is_none")]
    uid: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<String>,
}

#[derive(Serialize)]
struct ResponseDocument<'a> {
    key: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    uid: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<&'a str>,
}

pub(super) struct View<'a> {
    stored: &'a BTreeMap<String, String>,
    changed: BTreeMap<String, Option<String>>,
    deleted_prefixes: Vec<String>,
}

impl<'a> View<'a> {
    pub(super) fn new(stored: &'a BTreeMap<String, String>) -> Self {
        Self {
            stored,
            changed: BTreeMap::new(),
            deleted_prefixes: Vec::new(),
        }
    }

    fn get(&self, key: &str) -> Option<&str> {
        match self.changed.get(key) {
            Some(changed) => changed.as_deref(),
            None if self
                .deleted_prefixes
                .iter()
                .any(|prefix| key.starts_with(prefix.as_str())) =>
            {
                None
            }
            None => self.stored.get(key).map(String::as_str),
        }
    }

    fn put(&mut self, key: &str, value: String) {
        if self.get(key) != Some(value.as_str()) {
            self.changed.insert(key.to_owned(), Some(value));
        }
    }

    fn delete(&mut self, key: &str) {
        if self.get(key).is_some() {
            self.changed.insert(key.to_owned(), None);
        }
    }

    fn has_prefix(&self, prefix: &str) -> bool {
        let matches = |key: &&String| key.starts_with(prefix);
        self.changed
            .iter()
            .any(|(key, value)| value.is_some() && matches(&key))
            || self
                .stored
                .range(prefix.to_owned()..)
                .map(|(key, _)| key)
                .take_while(matches)
                .any(|key| self.get(key).is_some())
    }

    fn delete_prefix(&mut self, prefix: String) {
        self.changed.retain(|key, _| !key.starts_with(&prefix));
        if self
            .stored
            .range(prefix.clone()..)
            .next()
            .is_some_and(|(key, _)| key.starts_with(&prefix))
        {
            self.deleted_prefixes.push(prefix);
        }
    }

    pub(super) fn into_writes(self) -> Vec<Write> {
        let Self {
            stored,
            changed,
            deleted_prefixes,
        } = self;
        let prefix_deletions = deleted_prefixes.into_iter().map(Write::DeletePrefix);
        let puts = changed.into_iter().filter_map(|(key, value)| match value {
            Some(value) => Some(Write::Put(key, value)),
            None if stored.contains_key(&key) => Some(Write::Delete(key)),
            None => None,
        });
        prefix_deletions.chain(puts).collect()
    }

    fn entry(&self, key: &str) -> Result<Option<Entry>, Fault> {
        self.get(key)
            .map(|text| {
                serde_json::from_str(text).map_err(|error| {
                    generic(format!("the stored entry {key} cannot be read: {error}"))
                })
            })
            .transpose()
    }

    fn put_entry(&mut self, key: &str, entry: &Entry) -> Result<(), Fault> {
        let text = serde_json::to_string(entry).map_err(|error| generic(error.to_string()))?;
        self.put(key, text);
        Ok(())
    }

    pub(super) fn resource(
        &mut self,
        key: &str,
        resource: &ConfigResource,
    ) -> Result<Document, Fault> {
        let entry = self.entry(key)?;
        let has_other_uid = |entry: &Entry| match (&entry.uid, &resource.uid) {
            (Some(stored), Some(requested)) => stored != requested,
            _ => false,
        };
        match resource.verb {
            ConfigVerb::Get => {
                let found = entry.filter(|entry| !has_other_uid(entry) && entry.value.is_some());
                let entry = found.ok_or_else(|| not_found(key))?;
                response(key, entry.uid.as_deref(), entry.value.as_deref())
            }
            ConfigVerb::Delete => {
                if entry.is_some_and(|entry| !has_other_uid(&entry)) {
                    self.delete(key);
                    if let Some(prefix) = app_conf_prefix(key) {
                        self.delete_prefix(prefix);
                    }
                }
                response(key, None, None)
            }
            ConfigVerb::Create | ConfigVerb::Update => {
                let value = require_value(key, resource.value.as_deref())?;
                let entry = match entry {
                    Some(other) if has_other_uid(&other) => {
                        if let Some(prefix) = app_conf_prefix(key) {
                            self.delete_prefix(prefix);
                        }
                        None
                    }
                    entry => entry,
                };
                let uid = resource
                    .uid
                    .clone()
                    .or_else(|| entry.as_ref().and_then(|e| e.uid.clone()));
                let existing_value = entry
                    .and_then(|e| e.value)
                    .filter(|_| resource.verb == ConfigVerb::Create);
                let entry = Entry {
                    uid,
                    value: existing_value.or_else(|| Some(value.to_owned())),
                };
                self.put_entry(key, &entry)?;
                response(key, entry.uid.as_deref(), entry.value.as_deref())
            }
        }
    }

    pub(super) fn app_conf(
        &mut self,
        key: &str,
        app_conf: &ConfigAppConf,
    ) -> Result<Document, Fault> {
        let pod = pod_of_app_conf(key);
        let parent = entry_of_pod(pod);
        match app_conf.verb {
            ConfigVerb::Get => self.leaf_get(key),
            ConfigVerb::Delete => {
                self.delete(key);
                let is_empty = self
                    .entry(&parent)?
                    .is_some_and(|entry| entry == Entry::default());
                if is_empty && !self.has_prefix(&app_conf_of_pod(pod)) {
                    self.delete(&parent);
                }
                response(key, None, None)
            }
            ConfigVerb::Create | ConfigVerb::Update => {
                if self.get(&parent).is_none() {
                    self.put_entry(&parent, &Entry::default())?;
                }
                self.leaf_put(key, app_conf.verb, app_conf.value.as_deref())
            }
        }
    }

    pub(super) fn basic(&mut self, key: &str, basic: &ConfigBasic) -> Result<Document, Fault> {
        match basic.verb {
            ConfigVerb::Get => self.leaf_get(key),
            ConfigVerb::Delete => {
                self.delete(key);
                response(key, None, None)
            }
            ConfigVerb::Create | ConfigVerb::Update => {
                self.leaf_put(key, basic.verb, basic.value.as_deref())
            }
        }
    }

    pub(super) fn two_layers(
        &mut self,
        key: &str,
        leaf: &ConfigTwoLayers,
    ) -> Result<Document, Fault> {
        let index = index_of(key);
        match leaf.verb {
            ConfigVerb::Get => self.leaf_get(key),
            ConfigVerb::Delete => {
                self.delete(key);
                if !self.has_prefix(&format!("{index}/")) {
                    self.delete(&index);
                }
                response(key, None, None)
            }
            ConfigVerb::Create | ConfigVerb::Update => {
                if self.get(&index).is_none() {
                    self.put(&index, "{}".to_owned());
                }
                self.leaf_put(key, leaf.verb, leaf.value.as_deref())
            }
        }
    }

    fn leaf_get(&self, key: &str) -> Result<Document, Fault> {
        let value = self.get(key).ok_or_else(|| not_found(key))?;
        response(key, None, Some(value))
    }

    fn leaf_put(
        &mut self,
        key: &str,
        verb: ConfigVerb,
        value: Option<&str>,
    ) -> Result<Document, Fault> {
        let value = require_value(key, value)?;
        if verb == ConfigVerb::Update || self.get(key).is_none() {
            self.put(key, value.to_owned());
        }
        response(key, None, self.get(key))
    }
}

fn response(key: &str, uid: Option<&str>, value: Option<&str>) -> Result<Document, Fault> {
    Document::of(&ResponseDocument { key, uid, value }).map_err(|error| generic(error.to_string()))
}

fn require_value<'a>(key: &str, value: Option<&'a str>) -> Result<&'a str, Fault> {
    value.ok_or_else(|| generic(format!("writing {key} needs a value")))
}

fn not_found(key: &str) -> Fault {
    Fault::new(
        FaultKind::ResourceNotFound,
        format!("the config store has no {key}"),
    )
}
