//! Patterns for the names of definitions. A pattern is a regular expression that must match the whole name.

use configurator_sdk::HandlerError;
use regex_lite::Regex;

use crate::api::definition::Definition;
use crate::refusal::invalid;

/// Returns the object with exactly this name if it exists. Otherwise returns all objects that match the pattern.
pub fn select<'a, S>(
    pattern: &str,
    objects: &'a [Definition<S>],
) -> Result<Vec<&'a Definition<S>>, HandlerError> {
    if let Some(exact) = objects
        .iter()
        .find(|object| object.metadata.name == pattern)
    {
        return Ok(vec![exact]);
    }
    let regex = compile(pattern)
        .map_err(|error| invalid(format!("the pattern {pattern:?} is invalid: {error}")))?;
    Ok(objects
        .iter()
        .filter(|object| regex.is_match(&object.metadata.name))
        .collect())
}

/// Returns whether any pattern matches. An invalid pattern matches nothing, so that one broken template does not stop all Clusters.
pub fn any_matches(patterns: &[String], name: &str) -> bool {
    patterns
        .iter()
        .any(|pattern| compile(pattern).is_ok_and(|regex| regex.is_match(name)))
}

fn compile(pattern: &str) -> Result<Regex, regex_lite::Error> {
    Regex::new(&format!("^(?:{pattern})$"))
}
