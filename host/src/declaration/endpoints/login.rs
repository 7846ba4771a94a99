//! Validates the login of an endpoint.

use configurator_core::capability::host_of;
use configurator_core::capability::scope::SAME_AS_OBJECT;
use configurator_core::endpoint::Login;
use configurator_core::endpoint::login::{
    ARN_EXAMPLE, AccountToken, AssumedRole, AwsKeys, ROLE_ANNOTATION, SigV4, TokenServer,
    WebIdentity, is_arn, is_aws_name,
};
use configurator_core::request::ObjectRef;
use configurator_core::service_account::ServiceAccount;
use configurator_resource::{
    AssumeRoleSpec, EndpointCaSpec, EndpointSpec, ServiceAccountReference, SigV4Spec,
    WebIdentitySpec,
};

use super::{DeclarationError, ca, check_name, check_url, header, invalid_field, object, secret};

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
    let header = spec
        .header
        .as_ref()
        .map(|spec| header("header", spec, owner).map(Login::Header));
    let exchanges = (spec.expanded_logins()).map(|it| (it.field, Some(checker.exchange(it))));
    let signature = spec.sigv4.as_ref().map(|spec| checker.sigv4(spec));
    let mut declared = [("header", header), ("basicAuth", basic)]
        .into_iter()
        .chain(exchanges)
        .chain([("sigv4", signature)])
        .filter_map(|(field, login)| Some((field, login?)));
    match (declared.next(), declared.next()) {
        (Some((first, _)), Some((second, _))) => Err(invalid_field(
            second,
            &format!("is not valid with `{first}`; remove one of them"),
        )),
        (first, _) => first.map(|(_, login)| login).transpose(),
    }
}

pub(super) struct Checker<'a> {
    endpoint: &'a EndpointSpec,
    pub(super) owner: &'a ObjectRef,
}

impl Checker<'_> {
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
            "cannot be sts, which would give keys to the handler; assume a role with `webIdentity` or `assumeRole`",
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
            role: spec
                .assume_role
                .as_ref()
                .map(|role| self.role(role, region))
                .transpose()?,
        }))
    }

    fn role(
        &self,
        spec: &AssumeRoleSpec,
        region: &String,
    ) -> Result<Box<AssumedRole>, DeclarationError> {
        let (field, region) = ("sigv4.assumeRole", spec.region.as_ref().unwrap_or(region));
        check_arn(field, &spec.role_arn)?;
        let problem = "must be a name such as eu-west-1, and is required without `sigv4.region`";
        require(is_aws_name(region), &format!("{field}.region"), problem)?;
        Ok(Box::new(AssumedRole {
            server: self.sts(field, (spec.sts_url.as_ref(), region), spec.ca.as_ref())?,
            region: region.clone(),
            arn: spec.role_arn.clone(),
            external_id: spec.external_id.clone(),
        }))
    }

    fn sts(
        &self,
        field: &str,
        (url, region): (Option<&String>, &str),
        ca: Option<&EndpointCaSpec>,
    ) -> Result<TokenServer, DeclarationError> {
        let suffix = if region.starts_with("cn-") { ".cn" } else { "" };
        let default_url = format!("https://sts.{region}.amazonaws.com{suffix}/");
        self.server(
            (field, &format!("{field}.stsUrl")),
            url.unwrap_or(&default_url),
            ca,
        )
    }

    fn web_identity(
        &self,
        spec: &WebIdentitySpec,
        region: &str,
    ) -> Result<WebIdentity, DeclarationError> {
        let field = "sigv4.webIdentity";
        spec.role_arn
            .iter()
            .try_for_each(|arn| check_arn(field, arn))?;
        require(
            spec.sts_url.is_some() || !region.is_empty(),
            &format!("{field}.stsUrl"),
            "is required without `sigv4.region`, because an object cannot choose the receiver of a token",
        )?;
        let audience = spec.audience.as_deref().unwrap_or("sts.amazonaws.com");
        let mut token = self.token(field, &spec.service_account, audience)?;
        token
            .annotations
            .extend(spec.role_arn.is_none().then(|| ROLE_ANNOTATION.to_owned()));
        Ok(WebIdentity {
            server: self.sts(field, (spec.sts_url.as_ref(), region), spec.ca.as_ref())?,
            role_arn: spec.role_arn.clone(),
            token,
        })
    }

    pub(super) fn token(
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
        let (field, name) = (format!("{field}.serviceAccount"), account.name.clone());
        let namespace = if account.namespace == SAME_AS_OBJECT {
            let problem = "cannot be `default`, because every namespace has that account without anyone's consent; choose a name such as `cloud`";
            require(name != "default", &format!("{field}.name"), problem)?;
            check_name(&field, &name)?;
            String::new()
        } else {
            let is_misspelled = account.namespace.eq_ignore_ascii_case(SAME_AS_OBJECT)
                && account.namespace.contains(char::is_uppercase);
            require(
                !is_misspelled,
                &format!("{field}.namespace"),
                "must be spelled `SameAsObject`",
            )?;
            object(&field, &account.namespace, &name, self.owner)?.namespace
        };
        Ok(AccountToken {
            account: ServiceAccount { namespace, name },
            audience: audience.to_owned(),
            annotations: Vec::new(),
        })
    }

    pub(super) fn server(
        &self,
        (field, path): (&str, &str),
        url: &str,
        own_ca: Option<&EndpointCaSpec>,
    ) -> Result<TokenServer, DeclarationError> {
        // Unlike a base URL, a token URL may have a query.
        require(
            is_word(url) && !url.contains('#'),
            path,
            "must be a URL without spaces and fragment",
        )?;
        check_url(url.split('?').next().unwrap_or_default(), own_ca.is_some())
            .map_err(|error| invalid_field(path, &error.message))?;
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

fn check_arn(field: &str, arn: &str) -> Result<(), DeclarationError> {
    require(
        is_arn(arn),
        &format!("{field}.roleArn"),
        &format!("must be {ARN_EXAMPLE}"),
    )
}

pub(super) fn require(holds: bool, field: &str, message: &str) -> Result<(), DeclarationError> {
    holds
        .then_some(())
        .ok_or_else(|| invalid_field(field, message))
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic())
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(crate) fn login_of(fields: &str) -> Result<Option<Login>, DeclarationError> {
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
            serviceAccountToken: {serviceAccount: {name: default, namespace: SameAsObject}, audience: a} => serviceAccountToken.serviceAccount.name
            oauth2: {tokenUrl: 'https://a', clientAuthentication: None} => oauth2
            oauth2: {tokenUrl: 'https://a', clientAuthentication: PrivateKeyJwt} => oauth2.clientId
            oauth2: {tokenUrl: 'https://a', serviceAccountToken: {serviceAccount: {name: a}, audience: a}} => oauth2.serviceAccountToken
            azure: {scope: 'https://a', serviceAccount: {name: a}} => azure.scope
            azure: {scope: a/.default, clientId: a, secret: {name: s}} => azure.tenantId
            azure: {scope: a/.default, serviceAccount: {name: a}, secret: {name: s}} => azure.secret
            azure: {scope: a/.default, serviceAccount: {name: a}, authorityHost: a} => azure.authorityHost
            google: {serviceAccount: {name: a}} => google.serviceAccount
            google: {serviceAccount: {name: a}, provider: a} => google.provider
            google: {secret: {name: s}, impersonate: a, iamCredentialsUrl: a} => google.iamCredentialsUrl
            vault: {role: a} => vault.serviceAccount
            vault: {method: jwt, secret: {name: s}} => vault.role
            vault: {method: approle}, githubApp: {appId: 1, installationId: 1} => githubApp
            login: {} => login.steps
            login: {steps: [{url: 'https://a', credentialField: a}]} => login.steps[0].credentialField
            login: {signedJwt: {claims: {exp: a}}} => login.signedJwt.claims.exp
            login: {serviceAccountToken: {serviceAccount: {name: a}, audience: a}, annotations: [a], steps: [{url: 'https://{a}/'}]} => login.steps[0].url
            login: {serviceAccountToken: {serviceAccount: {name: a}, audience: a}, annotations: [a], steps: [{url: 'https://a/{a}', optional: true}]} => login.steps[0].optional
            login: {serviceAccountToken: {serviceAccount: {name: a}, audience: a}, annotations: [a], steps: [{url: 'https://a/{a}', secretFields: {a: a}}]} => login.annotations
            sigv4: {service: s3, assumeRole: {roleArn: 'arn:a'}} => sigv4.assumeRole.region
            sigv4: {service: sts} => sigv4.service
            sigv4: {service: S3} => sigv4.service
            sigv4: {service: s3, secret: {name: s}, webIdentity: {roleArn: 'arn:a', serviceAccount: {name: a}}} => sigv4.secret
            sigv4: {service: s3, webIdentity: {roleArn: 'arn:a', serviceAccount: {name: a}}} => sigv4.webIdentity.stsUrl";
        for (fields, path) in cases.lines().map(|line| line.split_once(" => ").unwrap()) {
            assert_eq!(login_of(fields).unwrap_err().path, path, "{fields}");
        }
    }

    #[test]
    fn only_the_same_server_inherits_the_authorities_of_the_endpoint() {
        for (host, inherits) in [("a.example", true), ("id.example", false)] {
            let login = login_of(&format!("oauth2: {{tokenUrl: 'https://{host}/token?p=1'}}"));
            assert!(
                matches!(login, Ok(Some(Login::Exchange(login))) if login.steps[0].server.ca.is_some() == inherits)
            );
        }
    }
}
