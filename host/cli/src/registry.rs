//! `configurator push` and `pull`: transfer modules to and from OCI registries.

mod stored_login;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use clap::Args;
use configurator_build::metadata;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::chart::is_chart;
use configurator_guest::digest::Digest;
use configurator_modules::oci::{
    Artifact, ArtifactMetadata, CaCertificates, Login, Reference, Registry, RegistryError,
    RegistryOptions, Signer, SigningKey, is_signed, parse_reference,
};
use configurator_network::EgressPolicy;
use jiff::Timestamp;

use crate::style::{FAINT, NAME};
use crate::{guest, progress};

/// Connection and login options for a registry.
#[derive(Args)]
pub struct Access {
    /// Also trust this certificate, a PEM file. Repeatable.
    #[arg(long, value_name = "FILE")]
    ca: Vec<PathBuf>,
    /// Use plain HTTP, without TLS.
    #[arg(long)]
    plain_http: bool,
    /// Log in as this user, with the password from standard input. Default: the credentials stored by `docker login` or `podman login`.
    #[arg(long, value_name = "NAME")]
    username: Option<String>,
}

/// Push a module to an OCI registry.
#[derive(Args)]
pub struct PushArgs {
    /// The module: a component file.
    module: PathBuf,
    /// Reference in the registry, such as ghcr.io/team/greeter:1.2.
    #[arg(value_parser = parse_reference)]
    reference: Reference,
    /// Sign with this private key, created by `cosign generate-key-pair`. The command reads the password from COSIGN_PASSWORD.
    #[arg(long, value_name = "FILE")]
    sign_key: Option<PathBuf>,
    #[command(flatten)]
    access: Access,
}

/// Pull a module from an OCI registry.
#[derive(Args)]
pub struct PullArgs {
    /// Reference in the registry, such as ghcr.io/team/greeter:1.2.
    #[arg(value_parser = parse_reference)]
    reference: Reference,
    /// File to write. Default: a file in the current folder, named after the repository.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Require a signature by this public key. Repeatable. A signature by any one of the keys is sufficient.
    #[arg(long, value_name = "FILE")]
    verify_key: Vec<PathBuf>,
    #[command(flatten)]
    access: Access,
}

/// Pushes a module to a registry.
///
/// # Errors
/// Fails if the file is not a valid module or the registry rejects it.
pub fn push(args: &PushArgs) -> anyhow::Result<ExitCode> {
    let module = &args.module;
    if crate::project::is_chart(module) {
        bail!(
            "{} is a Helm chart; pack a folder with `helm package`, upload the archive with `helm push ARCHIVE oci://REGISTRY/PATH`, and sign it with `cosign sign --key`",
            module.display()
        );
    }
    let bytes = configurator_files::read(module, configurator_modules::MAX_MODULE_SIZE)
        .with_context(|| {
            let hint = match module.is_dir() {
                true => "; to build a module from a folder, run `configurator build`",
                false => "",
            };
            format!("cannot read {}{hint}", module.display())
        })?;
    if let Some(digest) = args.reference.digest() {
        bail!(
            "cannot push to a digest, because the content determines it; specify a tag instead of {digest}"
        );
    }
    let key = args
        .sign_key
        .as_ref()
        .map(|file| signing_key(file))
        .transpose()?;
    if let Some(project) = crate::project::Project::of_module(module) {
        project.warn_if_outdated();
    }
    let module_metadata = module_metadata(&bytes, module)?;
    let registry = registry(&args.reference, &args.access)?;
    let component = Digest::of(&bytes).to_string();
    let artifact = block_on(async {
        let _spinner = progress::spinner(format!("pushing {}", args.reference));
        let artifact = registry.push(bytes, &module_metadata).await?;
        if let Some(key) = &key {
            registry.sign(&artifact, key).await?;
        }
        Ok(artifact)
    })?;
    let artifact = artifact.map_err(|error| {
        let hint = match &error {
            RegistryError::Missing => "; you may need to create the repository first",
            RegistryError::ServerError { .. } => {
                "; if this persists, the registry may have no space left"
            }
            _ => "",
        };
        with_hint(&error, &registry, hint)
    })?;
    let signed = if key.is_some() { ", signed" } else { "" };
    outln!("{NAME}{}{NAME:#}{signed}", args.reference);
    outln!("{FAINT}manifest{FAINT:#} {}", artifact.digest());
    outln!("{FAINT}module  {FAINT:#} {component}");
    Ok(ExitCode::SUCCESS)
}

/// Pulls a module from a registry.
///
/// # Errors
/// Fails if the registry does not return the module, a required signature is missing, or the command cannot write the file.
pub fn pull(args: &PullArgs) -> anyhow::Result<ExitCode> {
    let signers: Vec<Signer> = args
        .verify_key
        .iter()
        .map(|file| Ok(Signer::from_pem(&read(file)?)?))
        .collect::<anyhow::Result<_>>()?;
    let (artifact, bytes) = download(&args.reference, &args.access, &signers)?;
    let name = args
        .reference
        .repository()
        .rsplit('/')
        .next()
        .unwrap_or("module");
    let extension = if is_chart(&bytes) { "tgz" } else { "wasm" };
    let output = args.output.clone();
    let output = output.unwrap_or_else(|| PathBuf::from(format!("{name}.{extension}")));
    configurator_files::write(&output, &*bytes).map_err(|error| write_error(&output, error))?;
    outln!("{NAME}{}{NAME:#}", output.display());
    outln!("{FAINT}manifest{FAINT:#} {}", artifact.digest());
    outln!("{FAINT}module  {FAINT:#} {}", artifact.component());
    Ok(ExitCode::SUCCESS)
}

/// Downloads a module. If there are `signers`, one of them must have signed it.
pub(super) fn download(
    reference: &Reference,
    access: &Access,
    signers: &[Signer],
) -> anyhow::Result<(Artifact, ModuleBytes)> {
    let registry = registry(reference, access)?;
    let pulled = block_on(async {
        let message = format!("pulling {reference}");
        let spinner = progress::spinner(message.clone());
        let artifact = registry.artifact().await?;
        verify(&registry, &artifact, signers).await?;
        drop(spinner);
        let bar = progress::download(message, artifact.component_size());
        let on_progress = |received| bar.set_position(received as u64);
        let bytes = registry
            .component_with_progress(&artifact, on_progress)
            .await?;
        Ok((artifact, bytes))
    });
    pulled?.map_err(|error| with_hint(&error, &registry, ""))
}

async fn verify(
    registry: &Registry,
    artifact: &Artifact,
    signers: &[Signer],
) -> Result<(), RegistryError> {
    if signers.is_empty() {
        return Ok(());
    }
    let digest = artifact.digest();
    let signatures = registry.signatures(artifact, &[signers]).await?;
    match is_signed(&digest, &signatures, signers) {
        true => Ok(()),
        false => Err(RegistryError::Refused(format!(
            "no signature matches the given keys ({} checked)",
            signatures.len()
        ))),
    }
}

/// Returns the metadata that the registry displays for the module. Fails for an invalid module, which prevents the push.
fn module_metadata(bytes: &[u8], file: &Path) -> anyhow::Result<ArtifactMetadata> {
    let module = guest::load(&guest::runtime()?, bytes, file)?;
    let declared = metadata::read(bytes);
    Ok(ArtifactMetadata {
        name: declared.name,
        version: declared.version,
        revision: declared.revision,
        created: Timestamp::now().to_string(),
        imports: module.imports().to_vec(),
        exports: vec![format!(
            "configurator:handler/handler@{}",
            module.world_version()
        )],
    })
}

fn registry(reference: &Reference, access: &Access) -> anyhow::Result<Registry> {
    let ca = access.ca.iter().map(|file| {
        let authority = CaCertificates::from_pem(read(file)?.as_bytes());
        authority.with_context(|| file.display().to_string())
    });
    let options = RegistryOptions {
        ca: ca.collect::<anyhow::Result<_>>()?,
        // The user of this command chooses the registry and can already connect to any address.
        egress: EgressPolicy::Anywhere,
        plain_http: match access.plain_http {
            true => vec![reference.resolve_registry().to_owned()],
            false => Vec::new(),
        },
    };
    let login = match &access.username {
        Some(name) => {
            let password =
                configurator_files::read_from(std::io::stdin(), configurator_files::MAX_TEXT)?;
            let password = String::from_utf8(configurator_files::to_utf8(&password))
                .ok()
                .context("the password is not UTF-8 text")?;
            Login::basic(name, password.trim_end_matches(['\r', '\n']))
        }
        None => stored_login::find(reference)?.unwrap_or_else(Login::anonymous),
    };
    Ok(Registry::new(reference.clone(), login, &options)?)
}

fn signing_key(file: &Path) -> anyhow::Result<SigningKey> {
    let password = std::env::var("COSIGN_PASSWORD").unwrap_or_default();
    let pem = read(file)?;
    // cosign keeps a byte order mark when it encrypts a key.
    let key = SigningKey::from_pem(&pem, configurator_files::without_mark(&password))
        .or_else(|_| SigningKey::from_pem(&pem, &password));
    key.with_context(|| file.display().to_string())
}

fn read(file: &Path) -> anyhow::Result<String> {
    configurator_files::read_text(file).with_context(|| format!("cannot read {}", file.display()))
}

fn write_error(output: &Path, error: std::io::Error) -> anyhow::Error {
    use std::io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
    let (kind, output) = (error.kind(), output.display());
    let error = anyhow::Error::new(error);
    error.context(match kind {
        StorageFull | QuotaExceeded | FileTooLarge => {
            format!("no space is left for {output}; free some space, or choose another location with --output")
        }
        _ => format!("cannot write {output}"),
    })
}

fn block_on<T>(
    future: impl Future<Output = Result<T, RegistryError>>,
) -> anyhow::Result<Result<T, RegistryError>> {
    let runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = { runtime }.enable_all().build()?;
    Ok(runtime.block_on(future))
}

/// Adds the reference and a hint to a registry error. For missing or insufficient credentials, a login hint replaces `hint`.
fn with_hint(error: &RegistryError, registry: &Registry, hint: &str) -> anyhow::Error {
    let reference = registry.reference();
    let log_in = format!(
        "log in with `docker login {}`, or pass --username",
        reference.registry()
    );
    let hint = match (error, registry.has_login()) {
        (RegistryError::Unauthorized | RegistryError::Forbidden, false) => format!("; {log_in}"),
        (RegistryError::Unauthorized, true) => {
            format!("; the registry rejected the credentials: {log_in}")
        }
        (RegistryError::Forbidden, true) => {
            "; the credentials lack permission: ask the owner of the repository for access"
                .to_owned()
        }
        _ => hint.to_owned(),
    };
    anyhow::anyhow!("{reference}: {error}{hint}")
}
