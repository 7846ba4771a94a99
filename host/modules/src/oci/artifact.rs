//! The layout of a module in a registry: a manifest, a configuration, and one layer that holds the component or the chart.

use std::collections::BTreeMap;

use configurator_guest::digest::Digest;
use oci_client::manifest::{OCI_IMAGE_MEDIA_TYPE, OciDescriptor, OciImageManifest};
use serde::{Deserialize, Serialize};

use super::super::MAX_MODULE_SIZE;
use super::client::RegistryError;
use super::source::PullRecord;

/// The media type of a Wasm artifact's configuration.
const CONFIG: &str = "application/vnd.wasm.config.v0+json";
/// The media type of a Wasm artifact's layer.
const LAYER: &str = "application/wasm";
/// The legacy media type of the layer, which predates the CNCF's Wasm artifact format.
const OLD_LAYER: &str = "application/vnd.wasm.content.layer.v1+wasm";
/// The media type of a Helm chart's configuration.
const CHART_CONFIG: &str = "application/vnd.cncf.helm.config.v1+json";
/// The media type of a chart's archive. A layer with its provenance may come before or after it.
const CHART_LAYER: &str = "application/vnd.cncf.helm.chart.content.v1.tar+gzip";
/// The legacy media type of that archive, which other artifacts use too.
const OLD_CHART_LAYER: &str = "application/tar+gzip";

/// A module's metadata, for people who browse the registry. Every field may be empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ArtifactMetadata {
    /// The module's name.
    pub name: Option<String>,
    /// The module's version.
    pub version: Option<String>,
    /// The revision of the module's source code.
    pub revision: Option<String>,
    /// The creation time, in RFC 3339 format.
    pub created: String,
    /// The interfaces that the module imports.
    pub imports: Vec<String>,
    /// The interfaces that the module exports.
    pub exports: Vec<String>,
}

/// A module's manifest, byte for byte as the registry has it.
#[derive(Debug, Clone)]
pub struct Artifact {
    text: Vec<u8>,
    /// The index around the manifest, if the reference names that.
    index: Option<Vec<u8>>,
    layer: OciDescriptor,
}

/// The part of an index that names its manifests.
#[derive(Deserialize)]
struct Index {
    manifests: Vec<OciDescriptor>,
}

/// Returns the digest of the only artifact in an index, or `None` if the text is no index.
///
/// # Errors
/// Fails if the index has several artifacts, or none.
pub(super) fn only_manifest(text: &[u8]) -> Result<Option<String>, RegistryError> {
    let Ok(Index { mut manifests }) = serde_json::from_slice(text) else {
        return Ok(None);
    };
    // Docker adds attestations to an index.
    manifests.retain(|it| {
        !(it.annotations.as_ref()).is_some_and(|all| all.contains_key("vnd.docker.reference.type"))
    });
    match &*manifests {
        [only] if only.digest.parse::<Digest>().is_ok() => Ok(Some(only.digest.clone())),
        all => Err(RegistryError::Refused(format!(
            "it is an index of {} artifacts, and a module is one; name the module by its own tag or digest",
            all.len()
        ))),
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Config<'a> {
    created: &'a str,
    architecture: &'static str,
    os: &'static str,
    layer_digests: [&'a str; 1],
    component: Component<'a>,
}

#[derive(Serialize)]
struct Component<'a> {
    exports: &'a [String],
    imports: &'a [String],
    target: Option<String>,
}

impl Artifact {
    /// Builds the artifact for a component, and returns it with its configuration.
    pub(super) fn build(component: &[u8], metadata: &ArtifactMetadata) -> (Self, Vec<u8>) {
        let title = (
            "org.opencontainers.image.title".to_owned(),
            file_name(metadata),
        );
        let layer = OciDescriptor {
            annotations: Some(BTreeMap::from([title])),
            ..descriptor(LAYER, component)
        };
        let config = Config {
            created: &metadata.created,
            architecture: "wasm",
            os: "wasip2",
            layer_digests: [&layer.digest],
            component: Component {
                exports: &metadata.exports,
                imports: &metadata.imports,
                target: None,
            },
        };
        let config = serde_json::to_vec(&config).unwrap_or_default();
        let fields = [
            ("created", Some(&metadata.created)),
            ("title", metadata.name.as_ref()),
            ("version", metadata.version.as_ref()),
            ("revision", metadata.revision.as_ref()),
        ];
        let annotations: BTreeMap<String, String> = fields
            .into_iter()
            .filter_map(|(key, value)| {
                Some((format!("org.opencontainers.image.{key}"), value?.clone()))
            })
            .collect();
        let manifest = OciImageManifest {
            media_type: Some(OCI_IMAGE_MEDIA_TYPE.to_owned()),
            config: descriptor(CONFIG, &config),
            layers: vec![layer.clone()],
            annotations: Some(annotations),
            ..OciImageManifest::default()
        };
        let text = serde_json::to_vec(&manifest).unwrap_or_default();
        (
            Self {
                text,
                index: None,
                layer,
            },
            config,
        )
    }

    /// Reads a manifest.
    ///
    /// # Errors
    /// Fails if the text is not a manifest, or does not describe exactly one component or chart.
    pub(super) fn read(text: Vec<u8>) -> Result<Self, RegistryError> {
        let manifest: OciImageManifest = serde_json::from_slice(&text).map_err(|error| {
            RegistryError::Malformed(format!(
                "the registry returned an invalid manifest: {}",
                describe_position(&error)
            ))
        })?;
        let is_module = |layer: &&OciDescriptor| match &*layer.media_type {
            LAYER | OLD_LAYER => true,
            CHART_LAYER | OLD_CHART_LAYER => manifest.config.media_type == CHART_CONFIG,
            _ => false,
        };
        let mut layers = manifest.layers.iter().filter(is_module);
        let (Some(layer), None) = (layers.next(), layers.next()) else {
            return Err(RegistryError::Refused(format!(
                "it is not a module: a module has one layer of type {LAYER}, or is a chart from `helm push`"
            )));
        };
        let size = u64::try_from(layer.size).unwrap_or(u64::MAX);
        if size > MAX_MODULE_SIZE {
            return Err(RegistryError::Refused(format!(
                "the module has {size} bytes; the limit is {MAX_MODULE_SIZE}"
            )));
        }
        let layer = OciDescriptor {
            // Ignore locations outside the registry.
            urls: None,
            ..layer.clone()
        };
        Ok(Self {
            text,
            index: None,
            layer,
        })
    }

    /// Adds the index through which the reference leads to the manifest.
    ///
    /// # Errors
    /// Fails unless the index names exactly this manifest.
    pub(super) fn within(self, index: Option<Vec<u8>>) -> Result<Self, RegistryError> {
        match &index {
            Some(index) if only_manifest(index)? != Some(self.digest()) => {
                Err(RegistryError::Malformed(
                    "the registry returned another manifest than its index names".to_owned(),
                ))
            }
            _ => Ok(Self { index, ..self }),
        }
    }

    /// Reads the artifact of an earlier pull.
    pub(super) fn of_record(pulled: &PullRecord) -> Option<Self> {
        let artifact = Self::read(pulled.manifest.clone().into_bytes()).ok()?;
        (artifact.within(pulled.index.clone().map(String::into_bytes))).ok()
    }

    pub(super) fn index(&self) -> Option<&[u8]> {
        self.index.as_deref()
    }

    /// Returns the bytes of the manifest.
    #[must_use]
    pub fn text(&self) -> &[u8] {
        &self.text
    }

    /// Returns the digest of the manifest, or of its index. References pin this digest, and signatures cover it.
    #[must_use]
    pub fn digest(&self) -> String {
        Digest::of(self.index().unwrap_or(&self.text)).to_string()
    }

    /// Returns the digest of the component, which `spec.module.digest` pins.
    #[must_use]
    pub fn component(&self) -> &str {
        &self.layer.digest
    }

    /// Returns the size of the component in bytes, as the manifest declares it.
    #[must_use]
    pub fn component_size(&self) -> u64 {
        u64::try_from(self.layer().size).unwrap_or_default()
    }

    pub(super) fn layer(&self) -> &OciDescriptor {
        &self.layer
    }
}

/// Returns the name under which tools such as oras save the component. It never contains a path.
fn file_name(metadata: &ArtifactMetadata) -> String {
    let name = metadata.name.as_deref().filter(|name| !name.is_empty());
    let is_special = |letter: char| !letter.is_alphanumeric() && letter != '_';
    format!("{}.wasm", name.unwrap_or("module").replace(is_special, "-"))
}

/// Describes the position of a parse error. The parser's own message quotes the server's response, which authors of Configurators must not
/// see.
pub(super) fn describe_position(error: &serde_json::Error) -> String {
    let (line, column) = (error.line(), error.column());
    format!("parse error at line {line}, column {column}")
}

pub(super) fn descriptor(media_type: &str, bytes: &[u8]) -> OciDescriptor {
    OciDescriptor {
        media_type: media_type.to_owned(),
        digest: Digest::of(bytes).to_string(),
        size: i64::try_from(bytes.len()).unwrap_or(i64::MAX),
        urls: None,
        annotations: None,
        ..OciDescriptor::default()
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check(manifest: &str, expected: Expect) {
        let read = Artifact::read(manifest.as_bytes().to_vec());
        let actual = read.map_or_else(
            |error| error.to_string(),
            |artifact| artifact.component().to_owned(),
        );
        expected.assert_eq(&actual);
    }

    fn with_layers(layers: &str) -> String {
        let config = r#"{"mediaType": "application/vnd.wasm.config.v0+json", "digest": "sha256:c", "size": 2}"#;
        format!(r#"{{"schemaVersion": 2, "config": {config}, "layers": [{layers}]}}"#)
    }

    #[test]
    fn a_built_manifest_can_be_read() {
        let metadata = ArtifactMetadata {
            name: Some("greeter".to_owned()),
            created: "2026-01-01T00:00:00Z".to_owned(),
            ..ArtifactMetadata::default()
        };
        let (built, config) = Artifact::build(b"component", &metadata);
        let read = Artifact::read(built.text().to_vec()).unwrap();
        assert_eq!(read.digest(), built.digest());
        assert_eq!(built.component(), Digest::of(b"component").to_string());
        expect![[r#"{"created":"2026-01-01T00:00:00Z","architecture":"wasm","os":"wasip2","layerDigests":["sha256:6985ca1f4daa5a584a28eae043a239cb96689af1337ea13afb63e00c2bf512fa"],"component":{"exports":[],"imports":[],"target":null}}"#]]
            .assert_eq(&String::from_utf8(config).unwrap());
    }

    #[test]
    fn a_module_has_one_layer_that_is_wasm() {
        let layer =
            |kind: &str| format!(r#"{{"mediaType": "{kind}", "digest": "sha256:1", "size": 4}}"#);
        check(&with_layers(&layer(LAYER)), expect!["sha256:1"]);
        check(&with_layers(&layer(OLD_LAYER)), expect!["sha256:1"]);
        check(
            &with_layers(&layer("application/vnd.oci.image.layer.v1.tar+gzip")),
            expect![
                "it is not a module: a module has one layer of type application/wasm, or is a chart from `helm push`"
            ],
        );
        check(
            &with_layers(&[layer(LAYER), layer(LAYER)].join(",")),
            expect![
                "it is not a module: a module has one layer of type application/wasm, or is a chart from `helm push`"
            ],
        );
        check(
            &with_layers(
                r#"{"mediaType": "application/wasm", "digest": "sha256:1", "size": 1000000000000}"#,
            ),
            expect!["the module has 1000000000000 bytes; the limit is 134217728"],
        );
    }

    #[test]
    fn a_chart_is_found_behind_its_provenance() {
        let provenance = r#"{"mediaType": "application/vnd.cncf.helm.chart.provenance.v1.prov", "digest": "sha256:0", "size": 4}"#;
        for kind in [CHART_LAYER, OLD_CHART_LAYER] {
            let other = with_layers(&format!(
                r#"{provenance}, {{"mediaType": "{kind}", "digest": "sha256:1", "size": 4}}"#
            ));
            check(&other.replace(CONFIG, CHART_CONFIG), expect!["sha256:1"]);
            assert!(Artifact::read(other.into_bytes()).is_err());
        }
    }

    #[test]
    fn an_invalid_manifest_is_refused() {
        check(
            "<html>",
            expect!["the registry returned an invalid manifest: parse error at line 1, column 1"],
        );
        check(
            "{}",
            expect!["the registry returned an invalid manifest: parse error at line 1, column 2"],
        );
    }
}
