//! Expensive objects do not delay other objects. The tests use virtual time, in which each call takes a declared duration. A poisoned
//! object fails, runs slowly or overloads the host on purpose.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::handler::ResourceObject;
use configurator_core::request::{ConfigOperation, Operation};
use configurator_core::result::SinkResponse;
use configurator_core::run::Call;
use configurator_core::time::Timestamp;
use configurator_host::call_mode::CallMode;
use configurator_host::host::HostBuilder;
use configurator_host::internal::call_mode::ChargedCalls;
use configurator_sinks::{Scope, Sink, Sinks};
use configurator_tasks::clock::VirtualClock;
use configurator_tests::configurator;
use configurator_tests::poison::{self, Poison};
use configurator_tests::world::{StoreLocation, World};
use serde_json::json;
use tokio::time::Instant;

/// The number of healthy objects per Configurator. There are two Configurators.
const HEALTHY: usize = 100;
const POISONED: usize = 50;
/// The number of concurrent calls. It exceeds the number of Configurators, because Configurators share the calls evenly and a hot loop
/// involves two Configurators.
const PARALLEL_CALLS: u32 = 4;
/// The head start of poisoned objects over healthy ones.
const HEAD_START: Duration = Duration::from_secs(2);
const TICK: Duration = Duration::from_millis(10);
/// The duration of a healthy call.
const CALL_DURATION: Duration = Duration::from_millis(2);
/// The maximum factor by which poisoned objects may increase the 99th percentile wait of healthy objects.
const MAX_RATIO: f64 = 2.0;

/// Returns how long a call takes. A poisoned object that computes or allocates runs until its deadline.
fn duration(kind: Poison, call: &Call) -> Duration {
    let objects = match &call.input.resource_object {
        ResourceObject::One(object) => std::slice::from_ref(object),
        ResourceObject::Batch(objects) => objects.as_slice(),
    };
    let is_poisoned = objects
        .iter()
        .any(|object| object.object.as_str().contains("\"name\":\"poison"));
    match kind {
        _ if !is_poisoned => CALL_DURATION,
        Poison::Loop | Poison::Allocation => Duration::from_secs(1),
        Poison::LogFlood | Poison::ManyRequests | Poison::LargeStatus => Duration::from_millis(50),
        _ => CALL_DURATION,
    }
}

/// Configures a host to run in virtual time. `duration` returns how long each call takes.
fn in_virtual_time(
    builder: HostBuilder,
    duration: impl Fn(&Call) -> Duration + Send + Sync + 'static,
) -> HostBuilder {
    let clock = VirtualClock::starting_at(Timestamp::from_millis(1_700_000_000_000));
    let calls = ChargedCalls::new(PARALLEL_CALLS, TICK, duration);
    builder.clock(clock).call_mode(CallMode::Charged(calls))
}

/// Measures how long healthy objects of each Configurator wait, in milliseconds at the 99th percentile.
async fn waits(kind: Poison, poisoned: usize) -> Result<[f64; 2]> {
    let build = |builder: HostBuilder| in_virtual_time(builder, move |call| duration(kind, call));
    let location = StoreLocation::default();
    let latencies =
        poison::latencies(&location, kind, poisoned, HEALTHY, HEAD_START, build).await?;
    Ok(latencies.map(|samples| poison::percentile(&samples, 99)))
}

/// Fails if healthy objects wait much longer with poisoned objects than without them.
async fn check(kind: Poison) -> Result<()> {
    let without = waits(kind, 0).await?;
    let with = waits(kind, POISONED).await?;
    let row =
        format!("{kind:?}: {without:?} ms without, {with:?} ms beside {POISONED} poisoned objects");
    println!("{row}");
    let is_fair = |(without, with): (&f64, &f64)| *with <= without * MAX_RATIO;
    assert!(without.iter().zip(&with).all(is_fair), "{row}");
    Ok(())
}

/// Defines one test per kind, so that the tests run in parallel. An additional test checks that every kind has a test.
macro_rules! kinds {
    ($($test:ident: $kind:ident,)*) => {
        $(
            #[tokio::test(start_paused = true)]
            async fn $test() -> Result<()> {
                check(Poison::$kind).await
            }
        )*

        #[test]
        fn each_kind_of_poison_has_a_test() {
            assert_eq!(Poison::ALL, [$(Poison::$kind),*]);
        }
    };
}

kinds! {
    traps_delay_no_others: Trap,
    loops_delay_no_others: Loop,
    allocations_delay_no_others: Allocation,
    log_floods_delay_no_others: LogFlood,
    a_thousand_requests_delay_no_others: ManyRequests,
    large_responses_delay_no_others: LargeResponse,
    throttled_requests_delay_no_others: Throttled,
    timeouts_delay_no_others: TimedOut,
    large_statuses_delay_no_others: LargeStatus,
    hot_loops_delay_no_others: HotLoop,
    failing_members_delay_no_others: FailingMember,
    command_floods_delay_no_others: CommandFlood,
}

/// The concurrency of the Configurator whose objects become [suspects](SUSPECTS).
const CONCURRENCY: usize = 32;
/// The number of objects that become suspects at the same time. A suspect is an object whose runs the host throttles.
const SUSPECTS: usize = 4;
/// The number of requests per run of a suspect.
const REQUESTS: usize = 100;
/// The number of initial requests per run that the host does not throttle. Later requests count toward a limit that all suspects of a
/// Configurator share.
const UNTHROTTLED: usize = 16;
/// The duration of a request.
const REQUEST_DURATION: Duration = Duration::from_millis(5);

/// Counts in-flight requests, excluding the initial ones of each run.
#[derive(Clone, Default)]
struct Requests {
    done: Arc<AtomicUsize>,
    in_flight: Arc<AtomicUsize>,
    peak: Arc<AtomicUsize>,
}

impl Requests {
    fn wrap(&self, sinks: Sinks) -> Sinks {
        let configstore = Arc::new(CountedSink {
            requests: self.clone(),
            inner: sinks.configstore,
        });
        Sinks {
            configstore,
            ..sinks
        }
    }
}

struct CountedSink {
    requests: Requests,
    inner: Arc<dyn Sink>,
}

/// Returns the index of the request within its run.
fn number(operation: &Operation) -> Option<usize> {
    let Operation::Config(request) = operation else {
        return None;
    };
    let [ConfigOperation::Basic(basic)] = request.operations.as_slice() else {
        return None;
    };
    basic.key.rsplit_once('-')?.1.parse().ok()
}

#[async_trait]
impl Sink for CountedSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Requests {
            done,
            in_flight,
            peak,
        } = &self.requests;
        let is_counted = number(operation.operation()).is_some_and(|number| number >= UNTHROTTLED);
        if is_counted {
            let now = in_flight.fetch_add(1, Ordering::SeqCst) + 1;
            peak.fetch_max(now, Ordering::SeqCst);
        }
        tokio::time::sleep(REQUEST_DURATION).await;
        let response = self.inner.execute(operation, scope).await;
        if is_counted {
            in_flight.fetch_sub(1, Ordering::SeqCst);
            done.fetch_add(1, Ordering::SeqCst);
        }
        response
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

#[tokio::test(start_paused = true)]
async fn suspect_runs_share_a_few_request_slots_and_pause_after_each_request() -> Result<()> {
    let requests = Requests::default();
    let counted = requests.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        let builder = in_virtual_time(builder, |_| CALL_DURATION);
        builder.decorate_sinks(move |sinks| counted.wrap(sinks))
    })
    .await?;
    let put = json!({"repeat": REQUESTS, "name": "put-{number}", "put": {"key": "{name}-{number}", "value": "{run}"}});
    let mut busy = configurator::scripted(
        "busy",
        json!({"apiVersion": "v1", "kind": "ConfigMap", "namespaces": ["default"]}),
        json!({"requests": [put]}),
        json!({"configstore": [{"prefixes": [""], "verbs": ["create", "update"]}]}),
    );
    busy["spec"]["concurrency"] = CONCURRENCY.into();
    world.apply(&busy).await?;
    world.settled(&["busy"]).await?;
    let mut peak = Vec::new();
    let mut elapsed = Duration::ZERO;
    // The third run in a few seconds makes an object a suspect.
    for round in 1..=3 {
        let started_at = Instant::now();
        for object in 0..SUSPECTS {
            let name = format!("object-{object}");
            let body = json!({
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": {"name": name, "namespace": "default"},
                "data": {"round": round.to_string()},
            });
            world.apply(&body).await?;
        }
        let expected = round * SUSPECTS * (REQUESTS - UNTHROTTLED);
        let are_done = || async { Ok(requests.done.load(Ordering::SeqCst) >= expected) };
        world.until("the requests to be made", are_done).await?;
        peak.push(requests.peak.swap(0, Ordering::SeqCst));
        elapsed = started_at.elapsed();
    }
    world.kill().await?;
    // A run may have as many requests in flight as the concurrency allows. All suspect runs together get an eighth of that.
    let unthrottled = SUSPECTS * CONCURRENCY;
    let at_a_time = CONCURRENCY / 8;
    assert_eq!(peak, [unthrottled, unthrottled, at_a_time]);
    let sequential_requests = SUSPECTS * (REQUESTS - UNTHROTTLED) / at_a_time;
    assert!(
        elapsed >= 4 * REQUEST_DURATION * u32::try_from(sequential_requests)?,
        "{elapsed:?}"
    );
    Ok(())
}
