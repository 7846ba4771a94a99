//! Reads `http_inner_hosts`, the earlier name of `http_internal_hosts`. Where both are set, the earlier name counts as unknown.

use figment::value::{Dict, Map};
use figment::{Metadata, Profile, Provider};

const OLD: &str = "http_inner_hosts";
const CURRENT: &str = "http_internal_hosts";

/// A settings file that may use the earlier name.
pub(crate) struct Renamed<P>(pub(crate) P);

impl<P: Provider> Provider for Renamed<P> {
    fn metadata(&self) -> Metadata {
        self.0.metadata()
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        let mut profiles = self.0.data()?;
        for settings in profiles.values_mut() {
            if !settings.contains_key(CURRENT)
                && let Some(hosts) = settings.remove(OLD)
            {
                settings.insert(CURRENT.to_owned(), hosts);
            }
        }
        Ok(profiles)
    }
}

/// Returns the current name of an environment variable. Both names are lowercase and have no prefix.
pub(crate) fn variable(name: String) -> String {
    match name == OLD && std::env::var_os("CONFIGURATOR_HTTP_INTERNAL_HOSTS").is_none() {
        true => CURRENT.to_owned(),
        false => name,
    }
}
