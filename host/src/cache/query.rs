//! The objects that a read returns, or that a watch follows.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use configurator_cluster::objects;
use configurator_core::kubernetes_call::PAGE_SIZE;
use configurator_core::request::{
    Inquiry, KubernetesRequest, KubernetesVerb, ObjectKey, ObjectRef, api_version,
};
use configurator_sinks::kubernetes::{metadata, with_small_pages};
use kube::Client;
use kube::api::{ApiResource, ListParams};

use super::followed::Followed;
use super::selector::Selector;
use crate::watching::informers::{self, CachedObject};
use crate::watching::watched::LazyObject;

/// One object, or a list of objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Query {
    pub resource: Arc<ApiResource>,
    /// The object. For a list, the name is empty. For a list or a watch, an empty namespace means all namespaces.
    pub key: ObjectRef,
    pub selector: Option<Box<Selector>>,
    pub part: Part,
    /// True if the objects have only their metadata. Such queries have their own watches.
    pub metadata_only: bool,
}

/// The part of an object whose changes matter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Part {
    /// Everything, for a read.
    Whole,
    /// Some fields, for a read.
    Fields(Arc<Followed>),
    /// A subresource that was read, or some of its fields. Only the server can return it.
    Subresource(Box<str>, Option<Arc<Followed>>),
    /// The result of the lookup of a kind. Only the server can return it, and no watch reports it.
    Kind,
    /// All kinds, or the server's version. No watch reports them either.
    Catalog(Inquiry),
    /// Everything that an apply can set.
    Content,
    /// The status, for a status write.
    Status,
}

impl Part {
    pub(super) fn followed(&self) -> Option<&Followed> {
        match self {
            Self::Fields(followed) | Self::Subresource(_, Some(followed)) => Some(followed),
            _ => None,
        }
    }

    pub(super) const fn is_discovered(&self) -> bool {
        matches!(self, Self::Kind | Self::Catalog(_))
    }

    pub(super) const fn is_written(&self) -> bool {
        matches!(self, Self::Content | Self::Status)
    }
}

/// Returns the queries of a hash table in an order that is the same in every process.
pub(super) fn in_order<'a>(queries: impl IntoIterator<Item = &'a Arc<Query>>) -> Vec<Arc<Query>> {
    let mut queries = Vec::from_iter(queries.into_iter().cloned());
    queries.sort_by_cached_key(|query| configurator_cluster::objects::hash(query));
    queries
}

impl Query {
    pub(super) fn of(request: &KubernetesRequest, resource: Arc<ApiResource>) -> Self {
        let (labels, fields) = match request.verb {
            KubernetesVerb::List => (
                request.label_selector.as_deref(),
                request.field_selector.as_deref(),
            ),
            _ => (None, None),
        };
        let followed = request
            .follow
            .as_deref()
            .and_then(Followed::new)
            .map(Arc::new);
        Self {
            resource,
            metadata_only: request.metadata_only,
            key: ObjectRef {
                namespace: request.namespace.clone(),
                name: request.name.clone(),
            },
            selector: Selector::new(labels.unwrap_or_default(), fields.unwrap_or_default()),
            part: match (request.verb.is_mutating(), request.subresource.as_deref()) {
                _ if request.plural.is_empty() => {
                    request.inquiry().map_or(Part::Kind, Part::Catalog)
                }
                (false, None) => followed.map_or(Part::Whole, Part::Fields),
                (false, Some(name)) => Part::Subresource(name.into(), followed),
                (true, Some("status")) => Part::Status,
                (true, _) => Part::Content,
            },
        }
    }

    pub(super) fn is_list(&self) -> bool {
        self.key.name.is_empty()
    }

    /// Returns the full key of an object of this resource.
    pub(super) fn object_key(&self, key: &ObjectRef) -> ObjectKey {
        ObjectKey {
            group: self.resource.group.clone(),
            version: self.resource.version.clone(),
            plural: self.resource.plural.clone(),
            namespace: key.namespace.clone(),
            name: key.name.clone(),
        }
    }

    pub(super) fn labels(&self) -> &str {
        self.selector
            .as_ref()
            .map_or("", |selector| &selector.labels)
    }

    pub(super) fn fields(&self) -> &str {
        self.selector
            .as_ref()
            .map_or("", |selector| &selector.fields)
    }

    pub(super) fn required_labels(&self) -> impl Iterator<Item = (&str, &str)> {
        self.selector
            .iter()
            .flat_map(|selector| selector.required_labels())
    }

    /// Returns whether the cache can evaluate the label selector.
    pub(super) fn is_parsed(&self) -> bool {
        self.selector
            .as_ref()
            .is_none_or(|selector| selector.is_parsed())
    }

    /// Returns whether an object with this key can be in the result.
    pub(super) fn spans(&self, key: &ObjectRef) -> bool {
        (self.is_list() || self.key.name == key.name)
            && (self.key.namespace.is_empty() || self.key.namespace == key.namespace)
    }

    /// Returns whether an object has the selected labels.
    pub(super) fn selects(&self, object: &CachedObject) -> bool {
        self.selector
            .as_ref()
            .is_none_or(|selector| selector.matches(|key| object.labels.get(key)))
    }

    /// Returns whether a watch of this query can answer `other`.
    pub(super) fn covers(&self, other: &Self) -> bool {
        self.spans(&other.key)
            && self.resource == other.resource
            && self.metadata_only == other.metadata_only
            && self.fields() == other.fields()
            && (self.labels() == other.labels() || self.labels().is_empty() && other.is_parsed())
    }

    /// Returns the list of all objects in `namespace` that the field selector selects.
    pub(super) fn widened(&self, namespace: &str) -> Self {
        Self {
            resource: self.resource.clone(),
            key: ObjectRef {
                namespace: namespace.to_owned(),
                name: String::new(),
            },
            selector: Selector::new("", self.fields()),
            part: Part::Whole,
            metadata_only: self.metadata_only,
        }
    }

    /// Reads from the server, with the verb of the original read, and passes each object to `visit`. The objects may have only their
    /// metadata, unless the query follows other fields.
    pub(super) async fn fetch(
        &self,
        client: &Client,
        mut visit: impl FnMut(LazyObject) + Send,
    ) -> kube::Result<()> {
        let needs_content = !self.metadata_only && self.part != Part::Whole;
        let client = match needs_content {
            true => client.clone(),
            false => metadata::client(client.clone()),
        };
        let api = informers::api::<LazyObject>(
            &with_small_pages(client),
            &self.resource,
            &self.key.namespace,
        );
        if !self.is_list() {
            let name = &self.key.name;
            let found = match &self.part {
                Part::Subresource(subresource, _) => api.get_subresource(subresource, name).await,
                _ => api.get(name).await,
            };
            objects::if_exists(found)?.into_iter().for_each(visit);
            return Ok(());
        }
        let mut next = Some(
            ListParams::default()
                .labels(self.labels())
                .fields(self.fields())
                .limit(PAGE_SIZE as u32),
        );
        while let Some(params) = next {
            let page = api.list(&params).await?;
            for object in page.items {
                visit(object);
            }
            next = objects::next_page(params, &page.metadata);
        }
        Ok(())
    }
}

impl Hash for Query {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (
            &self.resource.plural,
            &self.resource.kind,
            self.part.followed().map(|followed| followed.id),
            &self.key,
            self.labels(),
            self.fields(),
        )
            .hash(state);
    }
}

/// Formats the resource and the key. Omits the selectors, into which a handler may have put a secret.
impl fmt::Display for Query {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.part {
            Part::Catalog(Inquiry::Version) => return f.write_str("server version"),
            Part::Catalog(_) => return f.write_str("served kinds"),
            Part::Kind => write!(f, "kind {}", self.resource.kind)?,
            _ => f.write_str(&self.resource.plural)?,
        }
        if !self.resource.group.is_empty() {
            write!(f, ".{}", self.resource.group)?;
        }
        match (self.is_list(), self.key.namespace.as_str()) {
            (true, "") => Ok(()),
            (true, namespace) => write!(f, " in {namespace}"),
            (false, _) => write!(f, " {}", self.key),
        }
    }
}

/// The resources of earlier requests, so that their queries share one copy.
#[derive(Default)]
pub(super) struct Resources(Vec<Arc<ApiResource>>);

impl Resources {
    const MAX: usize = 64;

    pub(super) fn of(&mut self, request: &KubernetesRequest) -> Arc<ApiResource> {
        self.get([
            &request.plural,
            &request.group,
            &request.version,
            &request.kind,
        ])
    }

    pub(super) fn share(&mut self, resource: &ApiResource) -> Arc<ApiResource> {
        self.get([
            &resource.plural,
            &resource.group,
            &resource.version,
            &resource.kind,
        ])
    }

    fn get(&mut self, names: [&String; 4]) -> Arc<ApiResource> {
        if let Some(known) = self
            .0
            .iter()
            .find(|known| [&known.plural, &known.group, &known.version, &known.kind] == names)
        {
            return known.clone();
        }
        let [plural, group, version, kind] = names.map(String::clone);
        let resource = Arc::new(ApiResource {
            api_version: api_version(&group, &version),
            group,
            version,
            kind,
            plural,
        });
        self.0.truncate(Self::MAX);
        self.0.push(resource.clone());
        resource
    }
}
