//! Validates the login of an endpoint.

use configurator_core::capability::host_of;
use configurator_core::endpoint::Login;
use configurator_core::endpoint::login::{
    AccountToken, AwsKeys, OAuth2, SigV4, TokenServer, WebIdentity, is_aws_name,
};
use configurator_core::request::ObjectRef;
use configurator_core::service_account::ServiceAccount;
use configurator_resource::{
    ClientAuthentication, EndpointCaSpec, EndpointSpec, OAuth2Spec, ServiceAccountReference,
    SigV4Spec, WebIdentitySpec,
};

use super::{DeclarationError, ca, check_url, header, invalid_field, object, secret};

pub(super) fn check(
    spec: &EndpointSpec,
    owner: &ObjectRef,
) -> Result<Option<Login>, DeclarationError> {
    let checker = Checker {
        endpoint: spec,
        owner,
    };
    let basic = spec
        .basic_auth
        .as_ref()
        .map(|spec| secret("basicAuth", &spec.secret, owner).map(Login::Basic));
    let token = spec.service_account_token.as_ref().map(|spec| {
        let token = checker.token("serviceAccountToken", &spec.service_account, &spec.audience);
        token.map(Login::ServiceAccountToken)
    });
    let logins = [
        (
            "header",
            spec.header.as_ref().map(|spec| header(spec, owner)),
        ),
        ("basicAuth", basic),
        (
            "oauth2",
            spec.oauth2.as_ref().map(|spec| checker.oauth2(spec)),
        ),
        ("serviceAccountToken", token),
        ("sigv4", spec.sigv4.as_ref().map(|spec| checker.sigv4(spec))),
    ];
    let mut declared = logins
        .into_iter()
        .filter_map(|(field, login)| Some((field, login?)));
    match (declared.next(), declared.next()) {
        (Some((first, _)), Some((second, _))) => Err(invalid_field(
            second,
            &format!("is not valid with `{first}`; remove one of them"),
        )),
        (first, _) => first.map(|(_, login)| login).transpose(),
    }
}

struct Checker<'a> {
    endpoint: &'a EndpointSpec,
    owner: &'a ObjectRef,
}

impl Checker<'_> {
    fn oauth2(&self, spec: &OAuth2Spec) -> Result<Login, DeclarationError> {
        require(
            spec.scopes.iter().all(|scope| is_word(scope)),
            "oauth2.scopes",
            "must have one scope in each entry, without spaces",
        )?;
        for name in ["client_id", "client_secret", "grant_type", "scope"] {
            require(
                !spec.parameters.contains_key(name),
                &format!("oauth2.parameters.{name}"),
                "is set by the host, from `secret` and `scopes`; remove it",
            )?;
        }
        Ok(Login::OAuth2(OAuth2 {
            server: self.server(("oauth2", "tokenUrl"), &spec.token_url, spec.ca.as_ref())?,
            secret: secret("oauth2", &spec.secret, self.owner)?,
            scopes: spec.scopes.clone(),
            parameters: spec.parameters.clone(),
            authenticates_in_body: spec.client_authentication == Some(ClientAuthentication::Body),
        }))
    }

    fn sigv4(&self, spec: &SigV4Spec) -> Result<Login, DeclarationError> {
        let SigV4Spec {
            region, service, ..
        } = spec;
        // `fromObject` must supply a missing region.
        require(
            region.is_empty() || is_aws_name(region),
            "sigv4.region",
            "must be a name such as eu-west-1",
        )?;
        require(
            is_aws_name(service) && !service.contains(char::is_uppercase),
            "sigv4.service",
            "must be a signing name in lower case, such as s3",
        )?;
        require(
            service != "sts",
            "sigv4.service",
            "cannot be sts, which would give keys to the handler; assume a role with `webIdentity`",
        )?;
        let keys = match &spec.web_identity {
            None => AwsKeys::Secret(secret("sigv4", &spec.secret, self.owner)?),
            Some(identity) => {
                require(
                    spec.secret.is_unset(),
                    "sigv4.secret",
                    "is not valid with `webIdentity`; remove one of them",
                )?;
                AwsKeys::WebIdentity(Box::new(self.web_identity(identity, region)?))
            }
        };
        Ok(Login::SigV4(SigV4 {
            region: region.clone(),
            service: service.clone(),
            keys,
        }))
    }

    fn web_identity(
        &self,
        spec: &WebIdentitySpec,
        region: &str,
    ) -> Result<WebIdentity, DeclarationError> {
        let field = "sigv4.webIdentity";
        require(
            spec.role_arn.starts_with("arn:") && is_word(&spec.role_arn),
            &format!("{field}.roleArn"),
            "must be an ARN such as arn:aws:iam::123456789012:role/backup",
        )?;
        require(
            spec.sts_url.is_some() || !region.is_empty(),
            &format!("{field}.stsUrl"),
            "is required without `sigv4.region`, because an object cannot choose the receiver of a token",
        )?;
        let suffix = if region.starts_with("cn-") { ".cn" } else { "" };
        let default_url = format!("https://sts.{region}.amazonaws.com{suffix}/");
        let url = spec.sts_url.as_ref().unwrap_or(&default_url);
        let audience = spec.audience.as_deref().unwrap_or("sts.amazonaws.com");
        Ok(WebIdentity {
            server: self.server((field, "stsUrl"), url, spec.ca.as_ref())?,
            role_arn: spec.role_arn.clone(),
            token: self.token(field, &spec.service_account, audience)?,
        })
    }

    fn token(
        &self,
        field: &str,
        account: &ServiceAccountReference,
        audience: &str,
    ) -> Result<AccountToken, DeclarationError> {
        require(
            is_word(audience),
            &format!("{field}.audience"),
            "must name the receiver of the token, without spaces",
        )?;
        let ObjectRef { namespace, name } = object(
            &format!("{field}.serviceAccount"),
            &account.namespace,
            &account.name,
            self.owner,
        )?;
        Ok(AccountToken {
            account: ServiceAccount { namespace, name },
            audience: audience.to_owned(),
        })
    }

    fn server(
        &self,
        (field, url_field): (&str, &str),
        url: &str,
        own_ca: Option<&EndpointCaSpec>,
    ) -> Result<TokenServer, DeclarationError> {
        // Unlike a base URL, a token URL may have a query.
        let path = format!("{field}.{url_field}");
        require(
            is_word(url) && !url.contains('#'),
            &path,
            "must be a URL without spaces and fragment",
        )?;
        check_url(url.split('?').next().unwrap_or_default(), own_ca.is_some())
            .map_err(|error| invalid_field(&path, &error.message))?;
        let ca = match (own_ca, &self.endpoint.ca) {
            (Some(spec), _) => Some(ca(spec, self.owner).map_err(|error| {
                invalid_field(&format!("{field}.{}", error.path), &error.message)
            })?),
            (None, Some(spec)) if host_of(url) == host_of(&self.endpoint.url) => {
                Some(ca(spec, self.owner)?)
            }
            (None, _) => None,
        };
        Ok(TokenServer {
            url: url.to_owned(),
            ca,
        })
    }
}

fn require(holds: bool, field: &str, message: &str) -> Result<(), DeclarationError> {
    holds
        .then_some(())
        .ok_or_else(|| invalid_field(field, message))
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn login(fields: &str) -> Result<Option<Login>, DeclarationError> {
        let spec =
            format!("{{name: a, url: 'https://a.example', ca: {{secret: {{name: s}}}}, {fields}}}");
        let owner = ObjectRef {
            namespace: "shop".into(),
            name: "a".into(),
        };
        check(&configurator_yaml::from_str(&spec).unwrap(), &owner)
    }

    #[test]
    fn an_invalid_login_is_refused_with_its_field() {
        let cases = "\
            oauth2: {tokenUrl: 'https://u:p@a'} => oauth2.tokenUrl
            oauth2: {tokenUrl: 'http://a', ca: {secret: {name: s}}} => oauth2.tokenUrl
            oauth2: {tokenUrl: 'https://a', ca: {secret: {name: s, namespace: bank}}} => oauth2.ca.secret.namespace
            oauth2: {tokenUrl: 'https://a', scopes: [a b]} => oauth2.scopes
            oauth2: {tokenUrl: 'https://a', parameters: {grant_type: a}} => oauth2.parameters.grant_type
            oauth2: {tokenUrl: 'https://a'}, sigv4: {service: s3} => sigv4
            serviceAccountToken: {serviceAccount: {name: a}, audience: ''} => serviceAccountToken.audience
            serviceAccountToken: {serviceAccount: {name: a/../b}, audience: a} => serviceAccountToken.serviceAccount.name
            serviceAccountToken: {serviceAccount: {name: a, namespace: bank}, audience: a} => serviceAccountToken.serviceAccount.namespace
            sigv4: {service: s3, region: a.example/} => sigv4.region
            sigv4: {service: sts} => sigv4.service
            sigv4: {service: S3} => sigv4.service
            sigv4: {service: s3, secret: {name: s}, webIdentity: {roleArn: 'arn:a', serviceAccount: {name: a}}} => sigv4.secret
            sigv4: {service: s3, webIdentity: {roleArn: 'arn:a', serviceAccount: {name: a}}} => sigv4.webIdentity.stsUrl";
        for (fields, path) in cases.lines().map(|line| line.split_once(" => ").unwrap()) {
            assert_eq!(login(fields).unwrap_err().path, path);
        }
    }

    #[test]
    fn only_the_same_server_inherits_the_authorities_of_the_endpoint() {
        for (host, inherits) in [("a.example", true), ("id.example", false)] {
            let login = login(&format!("oauth2: {{tokenUrl: 'https://{host}/token?p=1'}}"));
            assert!(
                matches!(login, Ok(Some(Login::OAuth2(login))) if login.server.ca.is_some() == inherits)
            );
        }
    }
}
