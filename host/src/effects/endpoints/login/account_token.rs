//! Requests tokens of ServiceAccounts. None of them is the host's identity, and the API server accepts none.

use std::time::Duration;

use configurator_cluster::impersonation::acting_as;
use configurator_cluster::objects::{describe_error, is_allowed};
use configurator_core::endpoint::exchange::Annotations;
use configurator_core::endpoint::login::AccountToken;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::service_account::ServiceAccount;
use k8s_openapi::api::authentication::v1::{SelfSubjectReview, TokenRequest, TokenRequestSpec};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use k8s_openapi::api::core::v1 as core;
use kube::api::PostParams;
use kube::{Api, Client};

use super::{Attempt, is_usable, unavailable};

/// The shortest lifetime that Kubernetes grants.
const LIFETIME_SECONDS: u32 = 600;
const REVIEW_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns a new token and its lifetime.
pub(super) async fn request(
    attempt: &Attempt,
    AccountToken {
        account, audience, ..
    }: &AccountToken,
) -> Result<(String, Option<Duration>), Fault> {
    let forbidden = |message: String| Err(Fault::new(FaultKind::ResourcePermission, message));
    if user_of(&attempt.host).await? == account.user() {
        return forbidden(format!(
            "the {account} is the host's own identity; name another ServiceAccount"
        ));
    }
    let client = acting_as(&attempt.host, attempt.scope.service_account.as_ref());
    // A request without audiences gets those that the API server accepts. The host discards that token.
    let (_, accepted) = create(&client, account, None).await?;
    if accepted.is_empty() {
        return Err(unavailable(
            "the API server does not report its own audiences; set its flag --api-audiences",
        ));
    }
    if accepted.contains(audience) {
        return forbidden(format!(
            "the API server accepts tokens for the audience {audience:?}; choose an audience that only the receiver accepts"
        ));
    }
    let wanted = vec![audience.clone()];
    let (token, audiences) = create(&client, account, Some(wanted.clone())).await?;
    if audiences != wanted || !is_usable(&token) {
        return Err(unavailable(format!(
            "the API server issued no token for exactly the audience {audience:?}; check the webhooks that change TokenRequests"
        )));
    }
    Ok((token, Some(Duration::from_secs(LIFETIME_SECONDS.into()))))
}

/// Continues the message about a refusal with what the receiver must trust.
pub(super) fn claims_of(
    AccountToken {
        account, audience, ..
    }: &AccountToken,
) -> String {
    format!(
        "; the token has the subject {} and the audience {audience}",
        account.user()
    )
}

/// Returns the uid of a ServiceAccount, and the annotations that the login uses.
pub(in crate::effects::endpoints) async fn read_account(
    client: &Client,
    AccountToken {
        account,
        annotations,
        ..
    }: &AccountToken,
) -> Result<(String, Annotations), String> {
    let api = Api::<core::ServiceAccount>::namespaced(client.clone(), &account.namespace);
    let found = tokio::time::timeout(REVIEW_TIMEOUT, api.get_opt(&account.name))
        .await
        .map_err(|_| format!("cannot read the {account} within {REVIEW_TIMEOUT:?}"))?
        .map_err(|error| format!("cannot read the {account}: {}", describe_error(&error)))?
        .ok_or_else(|| {
            format!("the {account} does not exist; create it to let the operator log in as it")
        })?;
    let mut all = found.metadata.annotations.unwrap_or_default();
    all.retain(|name, _| annotations.contains(name));
    Ok((found.metadata.uid.unwrap_or_default(), all))
}

async fn user_of(client: &Client) -> Result<String, Fault> {
    let unknown = |reason: &str| {
        unavailable(format!(
            "the host cannot learn its own identity from a SelfSubjectReview: {reason}"
        ))
    };
    let review = Api::all(client.clone())
        .create(&PostParams::default(), &SelfSubjectReview::default())
        .await
        .map_err(|error| unknown(&describe_error(&error)))?;
    let user = review.status.and_then(|status| status.user_info?.username);
    user.ok_or_else(|| unknown("it names no user"))
}

/// Returns a token and its audiences.
async fn create(
    client: &Client,
    account: &ServiceAccount,
    audiences: Option<Vec<String>>,
) -> Result<(String, Vec<String>), Fault> {
    let request = TokenRequest {
        spec: Some(TokenRequestSpec {
            audiences,
            expiration_seconds: Some(LIFETIME_SECONDS.into()),
            ..TokenRequestSpec::default()
        }),
        ..TokenRequest::default()
    };
    let issued = Api::namespaced(client.clone(), &account.namespace)
        .create_token_request(&account.name, &PostParams::default(), &request)
        .await
        .map_err(|error| {
            let reason = match &error {
                kube::Error::Api(status) if status.code == 404 => {
                    "it does not exist, or the API issues no tokens; create it in a real cluster"
                        .to_owned()
                }
                kube::Error::SerdeError(_) => "the response is malformed".to_owned(),
                _ => describe_error(&error),
            };
            unavailable(format!("cannot get a token of the {account}: {reason}"))
        })?;
    Ok((
        issued
            .status
            .and_then(|status| status.token)
            .unwrap_or_default(),
        issued
            .spec
            .and_then(|spec| spec.audiences)
            .unwrap_or_default(),
    ))
}

/// Fails if the client has lost the permission to request tokens. While the API server is unavailable, a token lasts until it expires.
pub(in crate::effects::endpoints) async fn check_permission(
    client: &Client,
    account: &ServiceAccount,
) -> Result<(), String> {
    let request = ResourceAttributes {
        namespace: Some(account.namespace.clone()),
        resource: Some("serviceaccounts".into()),
        subresource: Some("token".into()),
        name: Some(account.name.clone()),
        verb: Some("create".into()),
        ..ResourceAttributes::default()
    };
    let is_denied = match tokio::time::timeout(REVIEW_TIMEOUT, is_allowed(client, request)).await {
        Ok(Ok(is_allowed)) => !is_allowed,
        Ok(Err(kube::Error::Api(status))) => matches!(status.code, 401 | 403),
        Ok(Err(_)) | Err(_) => false,
    };
    match is_denied {
        true => Err(format!(
            "no role allows `create` on serviceaccounts/token for the {account}; apply the roles that `configurator rbac --separate -f FILE` prints"
        )),
        false => Ok(()),
    }
}
