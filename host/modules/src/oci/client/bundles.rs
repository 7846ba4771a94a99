//! Finds the Sigstore bundles among the artifacts that refer to a module.

use configurator_guest::digest::Digest;
use oci_client::Reference;
use oci_client::manifest::{OciDescriptor, OciImageIndex, OciImageManifest};
use reqwest::header::LINK;
use reqwest::{Method, Response, Url};

use super::{
    FetchedSignatures, INDEXES, MANIFESTS, MAX_MANIFEST, MAX_SIGNATURES, RESPONSE_TIMEOUT,
    Registry, RegistryError, accept_header, with_timeout,
};
use crate::oci::artifact::describe_position;
use crate::oci::signature::{BUNDLE, MAX_BUNDLE, Signature};
use crate::oci::transport::read;

/// The media type of an empty configuration. cosign 3.0 lists its bundles with this type under the fallback tag.
const EMPTY: &str = "application/vnd.oci.empty.v1+json";
/// The maximum number of pages of referrers that the client reads.
const MAX_PAGES: usize = 100;

/// A part of the list of referrers.
struct Page {
    index: OciImageIndex,
    next: Option<Url>,
}

impl Registry {
    /// Fetches bundles until the manifest is signed. Fails if the list of referrers is unreadable.
    pub(super) async fn bundled_signatures(
        &self,
        found: &mut FetchedSignatures<'_>,
    ) -> Result<(), RegistryError> {
        let mut page = self.referrers(&found.manifest).await?;
        let mut remaining = MAX_SIGNATURES;
        for number in 1..=MAX_PAGES {
            for digest in candidates(&page.index).into_iter().take(remaining) {
                remaining -= 1;
                match self.bundle(digest).await {
                    Ok(signatures) => found.signatures.extend(signatures),
                    Err(error) => found.record_error(error),
                }
                if found.is_signed() {
                    return Ok(());
                }
            }
            match page.next.take() {
                Some(next) if remaining > 0 && number < MAX_PAGES => page = self.page(next).await?,
                _ => break,
            }
        }
        Ok(())
    }

    /// Starts to list the artifacts that refer to a manifest:
    /// <https://github.com/opencontainers/distribution-spec/blob/main/spec.md#listing-referrers>. Uses the fallback tag if the registry
    /// lacks the referrers API.
    async fn referrers(&self, digest: &str) -> Result<Page, RegistryError> {
        let url = self.transport.url(&format!("referrers/{digest}"))?;
        match self.page(url).await {
            // The specification asks for 404, but registries and gateways refuse an unknown path in many ways.
            Err(
                RegistryError::Missing
                | RegistryError::Refused(_)
                | RegistryError::Malformed(_)
                | RegistryError::Unauthorized
                | RegistryError::Forbidden,
            ) => {
                let tag = self.reference_with_tag(digest.replace(':', "-"));
                let index = parse_index(&self.manifest(&tag, &INDEXES).await?)?;
                Ok(Page { index, next: None })
            }
            page => page,
        }
    }

    async fn page(&self, url: Url) -> Result<Page, RegistryError> {
        with_timeout(RESPONSE_TIMEOUT, async {
            let request = self
                .transport
                .request(Method::GET, url, accept_header(&INDEXES));
            let response = request.await?;
            let next = next_page(&response);
            let index = parse_index(&read(response, MAX_MANIFEST).await?)?;
            Ok(Page { index, next })
        })
        .await
    }

    async fn bundle(&self, digest: String) -> Result<Vec<Signature>, RegistryError> {
        let (registry, repository) = (self.reference.registry(), self.reference.repository());
        let reference = Reference::with_digest(registry.to_owned(), repository.to_owned(), digest);
        let text = self.manifest(&reference, &MANIFESTS).await?;
        let Ok(manifest) = serde_json::from_slice::<OciImageManifest>(&text) else {
            return Ok(Vec::new());
        };
        let kind = manifest.artifact_type.as_deref().unwrap_or_default();
        let is_bundle = |layer: &&OciDescriptor| {
            (kind.starts_with(BUNDLE) || layer.media_type.starts_with(BUNDLE))
                && usize::try_from(layer.size).is_ok_and(|size| size <= MAX_BUNDLE)
        };
        let Some(layer) = manifest.layers.first().filter(is_bundle) else {
            return Ok(Vec::new());
        };
        let bundle = self.blob(layer, RESPONSE_TIMEOUT, |_| ()).await?;
        Ok(Signature::of_bundle(&bundle))
    }
}

/// Returns the digests of the listed bundles, followed by those of the entries whose type only their manifest reveals.
fn candidates(index: &OciImageIndex) -> Vec<String> {
    let (mut bundles, mut untyped) = (Vec::new(), Vec::new());
    for entry in &index.manifests {
        match entry.artifact_type.as_deref().unwrap_or_default() {
            "" | EMPTY => untyped.push(entry.digest.clone()),
            kind if kind.starts_with(BUNDLE) => bundles.push(entry.digest.clone()),
            _ => {}
        }
    }
    bundles.append(&mut untyped);
    bundles.retain(|digest| digest.parse::<Digest>().is_ok());
    bundles
}

fn parse_index(text: &[u8]) -> Result<OciImageIndex, RegistryError> {
    serde_json::from_slice(text).map_err(|error| {
        RegistryError::Malformed(format!(
            "the registry returned an unreadable list of signatures: {}",
            describe_position(&error)
        ))
    })
}

/// Returns the target of a header such as `Link: </page/2>; rel="next"`. The transport checks it like the target of a redirect.
fn next_page(response: &Response) -> Option<Url> {
    let headers = response.headers().get_all(LINK).into_iter();
    let links = headers
        .filter_map(|header| header.to_str().ok())
        .flat_map(|header| header.split('<'));
    let is_next = |parameter: &str| {
        parameter
            .replace(['"', ' '], "")
            .eq_ignore_ascii_case("rel=next")
    };
    let (target, _) = links
        .filter_map(|link| link.split_once('>'))
        .find(|(_, parameters)| parameters.split([';', ',']).any(is_next))?;
    response.url().join(target).ok()
}
