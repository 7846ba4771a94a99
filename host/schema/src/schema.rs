//! The schema of one kind: its fields, and how lists and maps in it merge.

use std::sync::Arc;

use serde_json::Value;

use crate::{
    FieldError,
    cel::Rule,
    prune::UnknownFields,
    structural,
    validate::{self, Checks},
};

/// A structural schema. It is immutable and cheap to share. Kinds share one copy of their common parts.
#[derive(Clone, Debug)]
pub struct Schema {
    pub(crate) root: Arc<Node>,
    pub(crate) builtin: bool,
}

impl Schema {
    /// Reads the `openAPIV3Schema` of a version of a CustomResourceDefinition.
    ///
    /// Adds `apiVersion`, `kind` and `metadata`, which every object has. Also compiles the CEL rules.
    ///
    /// # Errors
    /// Fails with every violation of the rules of structural schemas. The paths are relative to `openAPIV3Schema`. See
    /// [`FieldError::with_prefix`].
    pub fn from_crd(schema: &Value) -> Result<Schema, Vec<FieldError>> {
        structural::read(schema)
    }

    /// Validates `object` and returns the errors in field order. For an update, `old` is the previous version, which transition rules use.
    ///
    /// For built-in kinds this checks only types. [`builtin_validate`](crate::builtin_validate) checks their other rules.
    pub fn validate(&self, object: &Value, old: Option<&Value>) -> Vec<FieldError> {
        validate::object(&self.root, object, old)
    }

    /// Sets the defaults of absent fields, including those inside items of lists and maps. The function is idempotent.
    ///
    /// A null in a non-nullable field counts as absent. The function replaces the null with the default, or removes it if the field has no
    /// default.
    pub fn default(&self, object: &mut Value) {
        self.root.default_children(object, true);
    }

    /// Removes the fields that the schema does not declare, and returns their paths, such as `spec.containers[0].bar`. Always returns the
    /// first path. Returns further paths up to a total of 16 KiB.
    pub fn prune(&self, object: &mut Value) -> Vec<String> {
        let mut unknown = UnknownFields::default();
        self.root.prune(object, &mut String::new(), &mut unknown);
        unknown.paths
    }

    /// Returns the error that a Kubernetes server reports for the first value of the wrong type in an object of a built-in kind.
    ///
    /// Returns `None` if all types are correct, or if this crate cannot reproduce that server's message.
    pub fn unmarshal_error(&self, object: &Value) -> Option<String> {
        self.builtin
            .then(|| crate::unmarshal::first_error(&self.root, object))
            .flatten()
    }

    /// Converts the values of a built-in kind to the form that an API server stores, with canonical quantities, no nulls, and no zero
    /// values that mean absent. Leaves objects of custom kinds unchanged.
    pub fn canonicalize(&self, object: &mut Value) {
        if self.builtin {
            self.root.canonicalize(object);
        }
    }
}

/// The type of value that a schema node describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Any value. The schema does not specify a type.
    Any,
    Object,
    Array,
    String,
    Integer,
    Number,
    Boolean,
    IntOrString,
    /// A string or number such as `500m` or `1Gi`.
    Quantity,
}

impl Kind {
    /// The name of the type in messages.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Kind::Any => "any",
            Kind::Object => "object",
            Kind::Array => "array",
            Kind::String => "string",
            Kind::Integer => "integer",
            Kind::Number => "number",
            Kind::Boolean => "boolean",
            Kind::IntOrString => "integer,string",
            Kind::Quantity => "quantity",
        }
    }
}

/// The merge strategy of a list in server-side apply.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum ListType {
    /// The list merges as a whole.
    #[default]
    Atomic,
    /// The list merges item by item. The items are scalars.
    Set,
    /// The list merges item by item. The items are objects, identified by these fields (sorted by name).
    Map(Box<[Box<str>]>),
}

/// The options that override how a field merges in a strategic merge patch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PatchStrategy {
    /// The field by which the items of a list merge. An empty name merges the list as a set of scalars. `None` replaces the list.
    pub merge_key: Option<&'static str>,
    /// True if a patch clears the fields that are not in its `$retainKeys`.
    pub retain_keys: bool,
    /// True if a patch replaces the object instead of merging it.
    pub replace: bool,
}

/// One node of a schema.
#[derive(Debug)]
pub(crate) struct Node {
    pub kind: Kind,
    pub nullable: bool,
    /// True if pruning preserves undeclared fields.
    pub preserve_unknown: bool,
    /// True if the value is an object with its own `apiVersion`, `kind` and `metadata`.
    pub embedded: bool,
    /// True if the map merges as a whole.
    pub atomic_map: bool,
    /// The declared fields, sorted by name.
    pub properties: Vec<(Box<str>, Arc<Node>)>,
    /// The schema of fields that are not in `properties`.
    pub additional: Option<Arc<Node>>,
    pub items: Option<Arc<Node>>,
    pub list: ListType,
    pub patch: PatchStrategy,
    pub default: Option<Box<Value>>,
    pub checks: Option<Box<Checks>>,
    pub rules: Vec<Rule>,
    /// True if this node or any descendant has rules.
    pub has_rules: bool,
    /// The Go type of an object in a built-in kind, such as `v1.Container`. It appears in messages.
    pub go_name: Option<Box<str>>,
    /// The format of a scalar in a built-in kind, such as `int32`. It appears in messages.
    pub go_format: Option<Box<str>>,
    /// The fields of an object in a built-in kind for which false, zero or empty means absent.
    pub omitted_if_zero: Box<[&'static str]>,
}

impl Node {
    /// Creates a node without constraints of its own.
    pub(crate) fn new(kind: Kind) -> Node {
        Node {
            kind,
            nullable: false,
            preserve_unknown: kind == Kind::Any,
            embedded: false,
            atomic_map: false,
            properties: Vec::new(),
            additional: None,
            items: None,
            list: ListType::Atomic,
            patch: PatchStrategy::default(),
            default: None,
            checks: None,
            rules: Vec::new(),
            has_rules: false,
            go_name: None,
            go_format: None,
            omitted_if_zero: Box::default(),
        }
    }

    /// The field that is declared under this name.
    pub(crate) fn property(&self, name: &str) -> Option<&Arc<Node>> {
        // Most names differ in length, so a scan of a short list compares fewer bytes than a binary search.
        const MAX_SCAN_LEN: usize = 32;
        if self.properties.len() <= MAX_SCAN_LEN {
            let mut properties = self.properties.iter();
            return properties.find_map(|(declared, node)| (**declared == *name).then_some(node));
        }
        let index = self
            .properties
            .binary_search_by(|(n, _)| n.as_ref().cmp(name))
            .ok()?;
        self.properties.get(index).map(|(_, node)| node)
    }

    /// Returns the schema of a field: the declared property, or else the schema of the map's values. Returns `None` if the field is
    /// unknown.
    pub(crate) fn field(&self, name: &str) -> Option<&Node> {
        self.property(name)
            .or(self.additional.as_ref())
            .map(Arc::as_ref)
    }

    /// Returns whether a value at this node merges field by field or item by item, rather than as a whole.
    pub(crate) fn merges(&self, value: &Value) -> bool {
        match value {
            Value::Object(_) => !self.atomic_map && matches!(self.kind, Kind::Object | Kind::Any),
            Value::Array(_) => self.kind == Kind::Array && self.list != ListType::Atomic,
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => false,
        }
    }
}

/// Returns the node that accepts any value.
pub(crate) fn any_node() -> &'static Node {
    static ANY: std::sync::OnceLock<Node> = std::sync::OnceLock::new();
    ANY.get_or_init(|| Node::new(Kind::Any))
}
