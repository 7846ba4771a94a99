//! Impersonates ServiceAccounts in requests to Kubernetes.
//!
//! The API server checks the permissions of the ServiceAccount instead of the host's. The host needs permission to impersonate the
//! ServiceAccount.

use configurator_core::service_account::ServiceAccount;
use http::header::{HeaderMap, HeaderName, HeaderValue, InvalidHeaderValue};
use k8s_openapi::api::authentication::v1::{SelfSubjectReview, UserInfo};
use kube::Client;
use kube::api::{Api, PostParams};

use crate::headers::with_headers;
use crate::objects;

const USER: HeaderName = HeaderName::from_static("impersonate-user");
const GROUP: HeaderName = HeaderName::from_static("impersonate-group");

/// Adds the header that impersonates this ServiceAccount.
pub fn impersonate(
    headers: &mut HeaderMap,
    account: &ServiceAccount,
) -> Result<(), InvalidHeaderValue> {
    headers.insert(USER, HeaderValue::from_str(&account.user())?);
    Ok(())
}

/// Returns a client that sends each request as this ServiceAccount, or as the host if `account` is `None`.
pub fn acting_as(client: &Client, account: Option<&ServiceAccount>) -> Client {
    match account {
        Some(account) => acting_as_user(client, account.user(), Vec::new()),
        None => client.clone(),
    }
}

/// Returns a client that sends each request as this user, even if the request names a ServiceAccount.
pub fn acting_as_user(client: &Client, user: String, groups: Vec<String>) -> Client {
    with_headers(client.clone(), move |headers| {
        headers.insert(USER, HeaderValue::from_bytes(user.as_bytes())?);
        for group in &groups {
            headers.append(GROUP, HeaderValue::from_bytes(group.as_bytes())?);
        }
        Ok(())
    })
}

/// Checks that the API server attributes this client's requests to the ServiceAccount, with no extra groups. A proxy may remove the header,
/// and the host's kubeconfig may add groups.
///
/// # Errors
/// Fails if the API server reports another identity or is unreachable.
pub async fn check(client: &Client, account: &ServiceAccount) -> Result<(), ImpersonationError> {
    let review = Api::all(client.clone())
        .create(&PostParams::default(), &SelfSubjectReview::default())
        .await
        .map_err(|error| ImpersonationError {
            is_denial: matches!(&error, kube::Error::Api(status) if status.code == 403),
            reason: objects::describe_error(&error),
        })?;
    let UserInfo {
        username, groups, ..
    } = review
        .status
        .and_then(|status| status.user_info)
        .unwrap_or_default();
    let username = username.unwrap_or_default();
    let groups = groups.unwrap_or_default();
    let expected = account.groups();
    if username == account.user() && groups.iter().all(|group| expected.contains(group)) {
        return Ok(());
    }
    Err(ImpersonationError {
        is_denial: true,
        reason: format!(
            "the API server authenticates its requests as {username:?} in the groups {groups:?}"
        ),
    })
}

/// The reason why the impersonation of a ServiceAccount failed.
pub struct ImpersonationError {
    /// True if the API server denied the request or reported another identity. If false, the impersonation may still work.
    pub is_denial: bool,
    /// The server's response, or the connection error.
    pub reason: String,
}
