//! The properties that the fuzz targets check.
//!
//! The crate includes the source files of most parsers, because they are private, and because instrumenting a whole server takes long.

#![allow(
    dead_code,
    unused_imports,
    reason = "the targets use only a part of each included file"
)]

pub mod properties;

#[path = "../../../host/src/effects/endpoints/echo.rs"]
mod echo;
#[path = "../../../host/src/telemetry/redaction/encodings.rs"]
mod encodings;
#[path = "../../../host/src/effects/endpoints/escapes.rs"]
mod escapes;
#[path = "../../../host/schema/src/field_set.rs"]
mod field_set;
#[path = "../../../host/apiserver/src/field_terms.rs"]
mod field_terms;
#[path = "../../../host/src/telemetry/redaction/finder.rs"]
mod finder;
#[path = "../../../host/modules/src/chart/ignore.rs"]
mod ignore;
#[path = "../../../host/apiserver/src/json.rs"]
mod json;
#[path = "../../../host/schema/src/table/jsonpath.rs"]
mod jsonpath;
#[path = "../../../host/schema/src/labels.rs"]
mod labels;
#[path = "../../../host/src/telemetry/redaction/matcher.rs"]
mod matcher;
#[path = "../../../host/schema/src/names.rs"]
mod names;
#[path = "../../../host/schema/src/pattern.rs"]
mod pattern;
#[path = "../../../host/network/src/proxy_rules.rs"]
mod proxy_rules;
#[path = "../../../host/schema/src/quantity.rs"]
mod quantity;
#[path = "../../../host/apiserver/src/stored_labels.rs"]
mod stored_labels;
#[path = "../../../host/apiserver/src/wire/mod.rs"]
mod wire;

// The included files import the following names from the host's module `redaction`.
use crate::encodings::{base64_encodings, is_encoded};
use crate::finder::Finder;

const REDACTED: &str = "[redacted]";
const MIN_LENGTH: usize = 6;

mod telemetry {
    pub(crate) mod redaction {
        pub(crate) use crate::REDACTED;
        pub(crate) use crate::encodings::base64_encodings;
    }
}
