//! Uses each Rust name that the manual of 0.5.0 shows, as it shows it. The tests only compile this file.

#![allow(dead_code)]

use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_etcd::{EtcdConfigStore, EtcdOptions};
use configurator_guest::compiler::Compiler;
use configurator_guest::options::GuestOptions;
use configurator_guest::source::Interpreters;
use configurator_host::call_mode::CallMode;
use configurator_host::clock::{Clock, VirtualClock};
use configurator_host::cluster::{self, ConfigSource};
use configurator_host::host::{Host, HostBuilder};
use configurator_host::modules::{ModuleDirectory, ModuleSource, ModuleSources};
use configurator_host::observer::RunObserver;
use configurator_host::preview::Previewer;
use configurator_host::shards::Sharding;
use configurator_host::sinks::Sink;
use configurator_host::sinks::configstore::ConfigStore;
use configurator_host::sinks::secretstore::SecretStore;
use configurator_host::tasks::Tasks;
use configurator_host::testplane::TestSupport;
use configurator_simulator::Simulator;
use configurator_simulator::scenario::Scenario;
use configurator_store::Store;
use configurator_vault::{VaultOptions, VaultSecretStore};

async fn first_example() -> anyhow::Result<()> {
    let cluster = cluster::connect(&kube::Config::infer().await?)?;
    let host = Host::builder()
        .client(cluster)
        .modules(ModuleDirectory::new("modules"))
        .build()?;
    host.run(async { tokio::signal::ctrl_c().await.unwrap_or_default() })
        .await;
    Ok(())
}

fn own_parts(
    builder: HostBuilder,
    (config, secrets): (impl ConfigStore, impl SecretStore),
    (modules, clock, observer, sink): (impl ModuleSource, impl Clock, impl RunObserver, impl Sink),
) -> HostBuilder {
    let builder = builder
        .config_store(config)
        .secret_store(secrets)
        .modules(modules);
    builder
        .clock(clock)
        .observer(observer)
        .extension("dns", sink)
}

fn given_parts(
    builder: HostBuilder,
    stores: (EtcdConfigStore, VaultSecretStore),
    modules: ModuleSources,
    sharding: Sharding,
) -> HostBuilder {
    let policy = configurator_core::capability::Capabilities::everything();
    builder
        .config_store(stores.0)
        .secret_store(stores.1)
        .modules(modules)
        .sharding(sharding)
        .policy(policy)
}

fn virtual_time(builder: HostBuilder, clock: VirtualClock) -> HostBuilder {
    builder.clock(clock).call_mode(CallMode::Inline).seed(7)
}

fn sandbox(builder: HostBuilder, compiler: Compiler, interpreters: Interpreters) -> HostBuilder {
    let interpreters = interpreters.with_charts(|| Err("no chart.wasm".to_owned()));
    builder.guest_options(GuestOptions {
        compiler,
        interpreters,
        ..GuestOptions::default()
    })
}

fn running(host: &Host, tasks: &Tasks) -> (Vec<String>, Previewer) {
    tasks.abort();
    (host.liveness_check()(), host.previewer())
}

fn names(_: EtcdOptions, _: VaultOptions, _: TestSupport) {
    let _ = (
        ConfigSource::kubeconfig,
        cluster::connect_to,
        configurator_host::resource::definitions,
    );
}

async fn embedded_api() -> anyhow::Result<()> {
    let server =
        ApiServer::open(Store::memory(), ApiServerOptions::new(jiff::Timestamp::now)).await?;
    let client = kube::Client::new(server, "default");
    configurator_host::workloads::install(&client).await?;
    Ok(())
}

fn scenario() -> anyhow::Result<()> {
    let scenario = Scenario::read("scenarios/greets.yaml".as_ref())?;
    let outcome = Simulator::new()?.play(&scenario)?;
    assert_eq!(outcome.problems(&scenario)?, Vec::<String>::new());
    Ok(())
}

fn main() {}
