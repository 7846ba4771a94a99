//! Breaks each thing that the host depends on, for a tenant with a valid spec and for one whose newest spec is broken. A new Pod with an
//! empty disk must have the same outcome as the one that has run the earlier spec.

mod installation;

use anyhow::{Context as _, Result};

use self::Damage::{
    Certificate, Configuration, Hosts, Module, PolicyRule, PolicyWebhooks, Role, Rule, StateKey,
    Token,
};
use self::installation::{Installation, TENANTS};

#[derive(Debug, Clone, Copy)]
enum Damage {
    /// Removes a resource, an object's name or a verb from the roles with this name.
    Rule(&'static str, &'static str),
    /// Deletes the tenants' roles, and leaves the bindings.
    Role,
    /// Removes a resource or a verb from the policy.
    PolicyRule(&'static str),
    PolicyWebhooks,
    Token,
    Module,
    StateKey,
    Certificate,
    Configuration,
    Hosts,
}

const HOST: &str = "configurator";
const STATUS: &str = "configurators/status";
const ACCOUNT: &str = "configurator-default";

/// The damage, the words of the command and of the console, and the alert with its reason.
type Row = (Damage, &'static str, &'static str, &'static str);

const NO_HOST: &str = "no host is alive, or none can renew its Lease";
const FORBIDDEN: &str = "ServiceAccountForbidden";

/// CI runs the first rows.
#[rustfmt::skip]
const ROWS: [Row; 21] = [
    (Rule(ACCOUNT, "widgets"),         "may not list widgets",           "Blocked",           FORBIDDEN),
    (Rule(ACCOUNT, "serviceaccounts"), "serviceaccounts",                "PermissionsDenied", ""),
    (PolicyRule("secrets"),            "resources: [secrets]",           "Blocked",           "PolicyDenied"),
    (Rule(ACCOUNT, "pods"),            "may not list pods",              "Blocked",           FORBIDDEN),
    (Rule(ACCOUNT, "patch"),           "may not patch widgets",          "Blocked",           FORBIDDEN),
    (Rule(ACCOUNT, "parameters"),      "may not get secrets parameters", "Blocked",           FORBIDDEN),
    (Rule(ACCOUNT, "login"),           "may not get secrets login",      "Blocked",           FORBIDDEN),
    (Rule(ACCOUNT, "configmaps"),      "neither watch nor list members", "PermissionsDenied", ""),
    (Role,                             "may not get secrets",            "Blocked",           FORBIDDEN),
    (Rule(HOST, "impersonate"),        "cannot act as",                  "Blocked",           "CannotImpersonate"),
    (PolicyRule("widgets"),            "resources: [widgets]",           "Blocked",           "WatchNotAllowed"),
    (PolicyRule("pods"),               "spec.watch.related[0]",          "Blocked",           "WatchNotAllowed"),
    (PolicyWebhooks,                   "does not allow webhooks",        "Blocked",           "PolicyDenied"),
    (Module,                           "scripted.wasm cannot be read",   "DependencyFailing", "ModuleNotFound|SourceUnavailable"),
    (StateKey,                         "state-key",                      "StateKeyAtRisk",    ""),
    (Certificate,                      "tls.crt is not valid for",       "WebhookBroken",     "CertificateInvalid"),
    (Configuration,                    "MutatingWebhookConfiguration",   "WebhookBroken",     "RegistrationFailed"),
    (Rule(HOST, STATUS),               "a host cannot write the status", "HostImpaired",      "StatusNotWritten"),
    (Rule(HOST, "leases"),             NO_HOST,                          "HostImpaired",      "LeasesForbidden"),
    (Token,                            NO_HOST,                          "ApiUnavailable",    "Unauthorized"),
    (Hosts,                            NO_HOST,                          "Down",              ""),
];
const QUICK_ROWS: usize = 3;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revoked_grant_stops_its_use_and_is_named() -> Result<()> {
    check(&ROWS[..QUICK_ROWS], |index| index == 0).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_damage_loses_nothing_and_is_named() -> Result<()> {
    check(&ROWS, |index| index != 0).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_damage_has_the_same_outcome_in_the_other_column() -> Result<()> {
    check(&ROWS, |index| index == 0).await
}

/// Checks the rows, each either with the first Pod or with a new one.
async fn check(rows: &[Row], has_new_pod: fn(usize) -> bool) -> Result<()> {
    let mut installation = Installation::start().await?;
    for (index, row) in rows.iter().enumerate() {
        let checked = check_row(&mut installation, index, *row, has_new_pod(index)).await;
        checked.with_context(|| format!("{row:?}\n{}", installation.log()))?;
    }
    installation.check_secrecy()
}

async fn check_row(
    installation: &mut Installation,
    index: usize,
    (damage, words, alert, reason): Row,
    has_new_pod: bool,
) -> Result<()> {
    let alert = format!(r#"alertname="Configurator{alert}", reason=~"{reason}.*""#);
    let members = installation.members();
    installation.break_spec().await?;
    let is_cached_read = matches!(damage, Rule(_, "serviceaccounts"));
    let is_revoked = matches!(
        damage,
        Rule(ACCOUNT, _) | Rule(_, "impersonate") | Role | PolicyRule(_) | PolicyWebhooks
    );
    let is_stopped = is_revoked && !is_cached_read;
    // A Pod does not start without its token, its certificate or its Leases, so those break afterward.
    let starts_damaged =
        is_stopped && !matches!(damage, Rule(_, "configmaps")) || matches!(damage, Module);
    if has_new_pod && !starts_damaged {
        installation.replace_pod()?;
        installation.until_status(TENANTS[1], "RunningPrevious")?;
    }
    installation.until_silent(&alert)?;
    installation.damage(damage).await?;
    if has_new_pod && starts_damaged {
        installation.replace_pod()?;
    }
    for tenant in TENANTS {
        if let Rule(_, STATUS) = damage {
            // A further object changes the status.
            installation
                .create(tenant, "uncounted")
                .map_err(anyhow::Error::msg)?;
        }
        installation.until_named(tenant, words, &alert).await?;
    }
    if let Rule(_, STATUS) = damage {
        let doctor = installation.doctor();
        let unready = "broken/widgets: not ready (RunningPrevious)";
        assert!(
            doctor.contains(words) && doctor.contains(unready),
            "{doctor}"
        );
    }
    if let Rule(_, "configmaps") = damage {
        installation.until_sets_are_ready(false)?;
        installation.mend(damage).await?;
        installation.until_sets_are_ready(true)?;
        assert_eq!(installation.members(), members);
        return Ok(());
    }

    let name = format!("widget-{index}");
    let is_refused = matches!(damage, Hosts);
    for tenant in TENANTS {
        if is_cached_read {
            installation.until_status(tenant, "Cached=False")?;
        }
        let created = installation.create(tenant, &name);
        assert_eq!(created.is_err(), is_refused, "{damage:?}: {created:?}");
        if let Ok(color) = created {
            assert_eq!(
                color.is_empty(),
                is_stopped || matches!(damage, Configuration),
                "{damage:?}: the webhook of {tenant}"
            );
        }
        if is_cached_read {
            installation.until_status(tenant, &name)?;
        }
    }
    if is_stopped || is_cached_read {
        assert_eq!(
            installation.members(),
            members,
            "{damage:?}: a handler still runs"
        );
    }

    installation.mend(damage).await?;
    if is_refused {
        for tenant in TENANTS {
            installation
                .create(tenant, &name)
                .map_err(anyhow::Error::msg)?;
        }
    }
    installation.until_handled(&name)?;
    assert!(
        installation.members().is_superset(&members),
        "{damage:?}: a member was lost or rewritten"
    );
    Ok(())
}
