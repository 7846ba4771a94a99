//! The fields of Kubernetes objects that several handlers use. The types skip all other fields, which keeps long lists cheap to parse.

mod condition;
mod int_or_string;
mod lazy_map;
mod object;
mod placement;
mod pod;
mod selector;
mod strategy;
mod template;

pub use self::condition::{Condition, Conditions};
pub use self::int_or_string::IntOrString;
pub use self::object::{Labels, Metadata, Object, OwnerReference, after, count, hash, is_default};
pub use self::placement::{Node, Placement, Taint};
pub use self::pod::{Container, Pod, PodSpec};
pub use self::selector::Selector;
pub use self::strategy::Strategy;
pub use self::template::Template;
