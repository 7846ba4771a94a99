//! `configurator rbac`: prints the minimal permissions that the host and the ServiceAccounts of these Configurators need in a cluster.
//!
//! The `permissions` module derives the permissions, and `roles` renders them.

mod roles;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, bail, ensure};
use clap::{Args, ValueEnum};
use configurator_background::work::Background;
use configurator_cluster::objects;
use configurator_core::configurator::Watch;
use configurator_core::request::api_version;
use configurator_core::service_account::ServiceAccount;
use configurator_host::internal::declaration;
use configurator_host::internal::permissions::{self, Permissions, Scope, WatchedResource};
use kube::Client;
use kube::core::GroupVersionKind;
use kube::discovery;

use crate::connection::ConnectionArgs;
use crate::embedded;
use crate::manifests::{self, Manifest};
use crate::serialized::Serialized;
use crate::settings::Settings;

/// The default name of the host's ServiceAccount.
const HOST: &str = "configurator";

/// Print the permissions that the host needs in a cluster, and the permissions of the ServiceAccounts that Configurators act as.
#[derive(Args)]
pub struct RbacArgs {
    /// Files or folders with Configurators and with the CustomResourceDefinitions of the kinds they watch. Repeatable.
    #[arg(
        short = 'f',
        long = "filename",
        value_name = "FILE",
        required_unless_present_any = ["cluster_store", "webhooks"]
    )]
    files: Vec<PathBuf>,
    /// Name of the host's ServiceAccount and of the roles and bindings for it. Roles and bindings for other ServiceAccounts are named
    /// NAME-ACCOUNT.
    #[arg(long, default_value = HOST)]
    name: String,
    /// Namespace of the ServiceAccount.
    #[arg(long, default_value = "configurator")]
    namespace: String,
    /// Name of the host's ServiceAccount, if it differs from NAME.
    #[arg(long, value_name = "ACCOUNT")]
    service_account: Option<String>,
    /// Give each Configurator its own roles, or its own key of the values. Without this flag, the output replaces the permissions of all
    /// Configurators.
    #[arg(long)]
    separate: bool,
    /// Omit the permission to write the status of watched objects. Use this if no handler returns `statuses`.
    #[arg(long)]
    no_statuses: bool,
    /// Omit the cluster-wide role with which the host removes its finalizers in a namespace that is being deleted. Such a deletion may then
    /// need `configurator release`.
    #[arg(long)]
    no_finalizers: bool,
    /// Add the permissions for the cluster store, which keeps the host's state in Secrets of its namespace. The Helm chart grants them itself.
    #[arg(long)]
    cluster_store: bool,
    /// Add the permissions for the webhook configurations NAME and the Secret NAME-webhooks. The Helm chart grants them itself.
    #[arg(long)]
    webhooks: bool,
    #[command(flatten)]
    connection: ConnectionArgs,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = Format::Manifests)]
    output: Format,
}

/// The output format of `configurator rbac`.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Roles and their bindings, for kubectl.
    Manifests,
    /// Values for the Helm chart.
    Values,
}

/// Prints the permissions.
///
/// # Errors
/// Fails if a file cannot be read, a Configurator is invalid, a watched kind is unknown, or a capability would need a wildcard.
pub fn rbac(args: &RbacArgs) -> anyhow::Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let manifests = manifests::read_with_definitions(&args.files)?;
    crate::output::data(&runtime.block_on(render(args, &manifests))?);
    Ok(ExitCode::SUCCESS)
}

/// Returns the roles of each Configurator, as `--separate` prints them for the host's account in `namespace`.
pub(crate) fn separate_roles(
    manifests: &[Manifest],
    (namespace, account): (&str, Option<&str>),
    no_finalizers: bool,
    connection: &ConnectionArgs,
) -> anyhow::Result<Serialized> {
    let args = RbacArgs {
        files: Vec::new(),
        name: HOST.to_owned(),
        namespace: namespace.to_owned(),
        service_account: account.map(str::to_owned),
        separate: true,
        no_statuses: false,
        no_finalizers,
        cluster_store: false,
        webhooks: false,
        connection: connection.clone(),
        output: Format::Manifests,
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(render(&args, manifests))
}

async fn render(args: &RbacArgs, manifests: &[Manifest]) -> anyhow::Result<Serialized> {
    let flows = manifests::flows(manifests)?;
    let configurators: Vec<Manifest> = manifests
        .iter()
        .filter(|manifest| manifest.is_configurator())
        .cloned()
        .collect();
    ensure!(
        !configurators.is_empty() || args.files.is_empty(),
        "there is no Configurator in these files"
    );
    let client = discovery_client(&args.connection, manifests.to_vec()).await?;
    crate::idle_rules::warn(&client, manifests).await;
    let would_revoke = args.output == Format::Values && !args.separate && appends_to_permissions();
    if would_revoke {
        crate::input::warn(
            "a second key `rbac` would replace the permissions in this file, so the output adds to them as with --separate; to remove one of them, write the file again",
        );
    }
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    if !args.separate && !would_revoke {
        groups.insert(None, configurators);
    } else if configurators.is_empty() {
        // No name of a Configurator has an underscore.
        let store = if args.cluster_store { "_store" } else { "" };
        let webhooks = if args.webhooks { "_webhooks" } else { "" };
        groups.insert(Some(format!("host{store}{webhooks}")), configurators);
    } else {
        for manifest in configurators {
            let read = manifest
                .configurator()
                .with_context(|| manifest.file.display().to_string())?;
            let owner = match read.metadata.namespace.filter(|name| !name.is_empty()) {
                Some(namespace) => format!("{namespace}:{}", manifest.name()),
                None => manifest.name().to_owned(),
            };
            groups.entry(Some(owner)).or_default().push(manifest);
        }
    }
    let mut texts = Vec::new();
    for (owner, configurators) in groups {
        let all = permissions(args, &client, &flows, configurators).await?;
        if reads_all_secrets(&all.host) {
            crate::input::warn(format_args!(
                "{} lets the host read every Secret of the cluster. To narrow that, list the `namespaces` of each rule and watch for \
                 Secrets, or use a Configurator in a namespace, which acts as its own ServiceAccount",
                owner.as_deref().unwrap_or("a ClusterConfigurator")
            ));
        }
        texts.push(match args.output {
            Format::Manifests => all.manifests(args, owner.as_deref())?,
            Format::Values => all.values(owner.as_deref())?,
        });
    }
    Ok(Serialized::join(
        texts,
        match args.output {
            Format::Manifests => "---\n",
            Format::Values => "",
        },
    ))
}

fn reads_all_secrets(permissions: &Permissions) -> bool {
    let mut granted = permissions
        .granted
        .get(&Scope::Everywhere)
        .into_iter()
        .flatten();
    granted.any(|(target, verbs)| {
        target.group.is_empty()
            && target.resource == "secrets"
            && target.names.is_empty()
            && (verbs.contains("get") || verbs.contains("list"))
    })
}

/// Returns whether the standard output is a file that may already have the key `rbac`. Helm silently takes the last of two equal keys.
fn appends_to_permissions() -> bool {
    const OUTPUT: &str = "/dev/stdout";
    let has_key = |text: String| text.lines().any(|line| line.starts_with("rbac:"));
    std::fs::metadata(OUTPUT).is_ok_and(|file| file.is_file() && file.len() > 0)
        && configurator_files::read_text(OUTPUT).map_or(true, has_key)
}

async fn permissions(
    args: &RbacArgs,
    client: &Client,
    flows: &declaration::FlowSet,
    configurators: Vec<Manifest>,
) -> anyhow::Result<AllPermissions> {
    let mut all = AllPermissions::default();
    all.host.grant_host(&args.namespace);
    if args.cluster_store {
        all.host.grant_cluster_store(&args.namespace);
    }
    if args.webhooks {
        all.host.grant_webhooks(&args.namespace, &args.name);
    }
    for manifest in configurators {
        let description = format!("{} {}", manifest.file.display(), manifest.name());
        let read = manifest
            .configurator()
            .with_context(|| description.clone())?;
        let configurator = declaration::check(&read, flows).with_context(|| description.clone())?;
        let watched = watched_resource(client, &configurator.watch)
            .await
            .with_context(|| description.clone())?;
        all.host.grant_configurator(&configurator, &watched);
        all.host.grant_modules(&read.spec);
        all.host.grant_storage_classes(&configurator);
        if read
            .spec
            .webhooks
            .as_ref()
            .is_some_and(|webhooks| webhooks.convert.is_some())
        {
            all.host.grant_conversion(&configurator, &watched);
        }
        let is_custom = configurator.watch.group.contains('.');
        if (read.spec.webhooks.iter()).any(|it| it.covers("scale") || is_custom && it.omits_scale())
        {
            all.host.grant_scale_path(&configurator, &watched);
            if configurator.service_account.is_none() {
                all.host.grant_scaled_objects(&configurator, &watched);
            }
        }
        if !args.no_finalizers {
            all.finalizers.grant_finalizers(&configurator, &watched);
            all.finalizers.grant_ledger_cleanups(&configurator);
        }
        let permissions = match &configurator.service_account {
            Some(account) => all.accounts.entry(account.clone()).or_default(),
            None => &mut all.host,
        };
        permissions.grant_modules(&read.spec);
        permissions.grant_source_code(&read.spec);
        permissions.grant_parameters(&read.spec.parameters_from);
        permissions.grant_endpoints(&configurator);
        permissions.grant_object_secrets(&configurator, &watched);
        permissions.grant_marks(&configurator, &watched);
        permissions.grant_cache(&configurator);
        permissions.grant_workloads(&configurator);
        permissions.grant_default_containers(&configurator);
        permissions.grant_exec(&configurator, Some(&args.namespace));
        permissions.grant_watch(&configurator, &watched, !args.no_statuses);
        for (index, rule) in configurator.capabilities.kubernetes.iter().enumerate() {
            let path = format!("spec.capabilities.kubernetes[{index}]");
            permissions::check_no_wildcards(&path, rule).with_context(|| description.clone())?;
            permissions.grant_capability(&configurator.key.to_string(), &path, rule);
        }
    }
    all.host.simplify();
    all.accounts.values_mut().for_each(Permissions::simplify);
    Ok(all)
}

/// Returns a client for API discovery. It uses a cluster only if the command line names one. Otherwise it uses an embedded API with the
/// definitions from the files.
async fn discovery_client(
    connection: &ConnectionArgs,
    manifests: Vec<Manifest>,
) -> anyhow::Result<Client> {
    if connection.kubeconfig.is_some() || connection.context.is_some() {
        return connection.client().await;
    }
    let server = embedded::open_api(&Settings::default(), Background::default()).await?;
    let client = Client::new(server, "default");
    let definitions = manifests
        .into_iter()
        .filter(Manifest::is_definition)
        .collect();
    manifests::apply(&client, definitions).await?;
    Ok(client)
}

/// Looks up the API resource of the watched kind.
async fn watched_resource(client: &Client, watch: &Watch) -> anyhow::Result<WatchedResource> {
    let kind = GroupVersionKind::gvk(&watch.group, &watch.version, &watch.kind);
    let (resource, capabilities) = match discovery::pinned_kind(client, &kind).await {
        Err(error) if objects::is_missing(&error) => bail!(
            "unknown kind {} in {}; also pass the file with its CustomResourceDefinition, or pass --kubeconfig",
            watch.kind,
            api_version(&watch.group, &watch.version)
        ),
        found => found.context("cannot discover the cluster's kinds")?,
    };
    Ok(WatchedResource::of(&resource, &capabilities))
}

/// The permissions of the host and of each ServiceAccount that it acts as.
#[derive(Default)]
struct AllPermissions {
    host: Permissions,
    /// The host's permissions for namespaces that are being deleted.
    finalizers: Permissions,
    accounts: BTreeMap<ServiceAccount, Permissions>,
}
