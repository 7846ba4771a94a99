//! The path of a webhook: `/HOOK/NAME/UID` or `/HOOK/NAMESPACE/NAME/UID`.
//!
//! An API server sends no credentials to a webhook by default. The Configurator's random uid keeps out clients that can only reach the port.

use std::fmt;

use configurator_core::request::ObjectRef;
use configurator_resource as resource;

use super::handlers::Hook;

/// The end of the path for `scale`.
pub(super) const SCALE_SUFFIX: &str = "/scale";

/// One webhook of one Configurator.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Route {
    pub(super) hook: Hook,
    pub(super) key: ObjectRef,
    pub(super) uid: String,
}

impl Route {
    pub(super) fn new(hook: Hook, declared: &resource::Configurator) -> Self {
        Self {
            hook,
            key: declared.key(),
            uid: declared.metadata.uid.clone().unwrap_or_default(),
        }
    }

    pub(super) fn parse(path: &str) -> Option<Self> {
        let path = path.strip_suffix(SCALE_SUFFIX).unwrap_or(path);
        let (hook, rest) = path.strip_prefix('/')?.split_once('/')?;
        let (key, uid) = rest.rsplit_once('/')?;
        Some(Self {
            hook: Hook::ALL.into_iter().find(|known| known.name() == hook)?,
            key: ObjectRef::parse(key),
            uid: uid.to_owned(),
        })
    }
}

impl fmt::Display for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "/{}/{}/{}", self.hook.name(), self.key, self.uid)
    }
}
