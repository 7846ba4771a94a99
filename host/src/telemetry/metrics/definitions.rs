//! The names, labels and help texts of the metrics that each Configurator has.

/// The bucket bounds for runs and requests, in seconds. The host's clock counts milliseconds.
pub(super) const SHORT_BUCKETS: [f64; 14] = [
    0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0, 30.0, 120.0, 600.0,
];
/// The bucket bounds for steps and flows, in seconds.
pub(super) const LONG_BUCKETS: [f64; 10] = [
    0.1, 1.0, 5.0, 15.0, 60.0, 300.0, 900.0, 3600.0, 14400.0, 86400.0,
];

#[derive(Clone, Copy)]
pub(super) enum Kind {
    Counter,
    Gauge,
    CpuHistogram,
    ShortHistogram,
    LongHistogram,
}

pub(super) struct Definition {
    pub(super) kind: Kind,
    pub(super) name: &'static str,
    /// The labels besides the two that name the Configurator.
    pub(super) labels: &'static [&'static str],
    pub(super) help: &'static str,
}

macro_rules! define {
    ($($metric:ident: $kind:ident $name:literal [$($label:literal),*] $help:literal;)*) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Metric {
            $($metric),*
        }

        impl Metric {
            #[cfg(test)]
            pub(super) const ALL: &[Self] = &[$(Self::$metric),*];

            pub(super) const fn definition(self) -> Definition {
                match self {
                    $(Self::$metric => Definition { kind: Kind::$kind, name: $name, labels: &[$($label),*], help: $help }),*
                }
            }
        }
    };
}

define! {
    Condition: Gauge "condition" ["type", "status", "reason"]
        "1 for each condition of a Configurator. Only the host that writes the status reports it.";
    Objects: Gauge "objects" ["state"]
        "Watched objects, by state: `existing`, `queued`, `running`, `waiting` for a retry, `failed`, `delayed` by a server that \
         temporarily refused their requests. All states except the first also count deleted objects.";
    LoopingObjects: Gauge "looping_objects" []
        "Objects that keep changing because of their own runs.";
    RestoredObjects: Gauge "objects_restored" []
        "Restored objects that wait for `configurator restore`. They also count as failed.";
    QueueWait: ShortHistogram "queue_wait_seconds" []
        "Time from when an object is due until its run starts. Includes the delay of a batch, but not the backoff of a retry.";
    Runs: Counter "runs" ["outcome"]
        "Runs that ended or paused, by outcome: `succeeded`, `resend`, `restart`, `parked`, `split`, `waiting`, `idle`, `failed`.";
    RunDuration: ShortHistogram "run_duration_seconds" []
        "Time from when a run starts or resumes until it ends or pauses.";
    Calls: Counter "calls" ["outcome"]
        "Calls of handlers, by outcome: `ok`, `error`, `trap`, `deadline`, `memory`, `stack`, `input_too_large`, `output_too_large`, \
         `status_too_large`, `invalid_output`, `unknown_handler`, `host`.";
    CallCpu: CpuHistogram "call_cpu_seconds" []
        "CPU time of a call, including instantiation.";

    ModuleInfo: Gauge "module_info" ["role", "digest"]
        "1 for each module, by role: `stable`, `canary`, `rolled_back`.";
    ModuleSwaps: Counter "module_swaps" ["outcome"]
        "Changes of the module while a Configurator runs, by outcome: `swapped`, `canary_started`, `rolled_back`.";
    ModuleLoad: ShortHistogram "module_load_seconds" []
        "Time to fetch, compile and check the modules of a Configurator, including failed attempts.";

    Machines: Gauge "machines" ["phase"]
        "Objects in each phase of a machine.";
    OldestWait: Gauge "waiting_oldest_seconds" ["on"]
        "Age of the oldest step that waits on an `approval`, another `signal`, an `object` or a `timer`. For `resume` and \
         `unknown_outcome`, the time since a phase stopped and needs a Command. 0 if nothing waits.";
    Phases: Counter "phases_entered" ["phase"]
        "Times that an object entered a phase of a machine.";
    Flows: Counter "flows" ["flow", "outcome"]
        "Flows, by outcome: `started`, `completed`, `failed` (interrupted), `resumed`, `refused` (another flow is unfinished).";
    FlowDuration: LongHistogram "flow_duration_seconds" ["flow"]
        "Time from when a flow starts or resumes until it completes or fails, including waits.";
    Steps: Counter "steps" ["outcome"]
        "Executions of leaves (a machine's handlers and pipelines), by outcome: `done`, `retried` (after a failure), `failed` \
         (permanently), `unknown`.";
    StepDuration: LongHistogram "step_duration_seconds" []
        "Time from the start of a leaf to its end, including waits and retries.";
    Commands: Counter "commands" ["verb", "outcome"]
        "Commands, by outcome: `done`, `refused`.";

    Sets: Gauge "sets" ["state"]
        "Desired sets, by state: `Ready`, `Progressing`, `Failed`, `Unconfirmed`, `Suspended`, `Drifted`, `Untended`, `Deleting`, `Kept`.";
    Members: Gauge "set_members" ["state"]
        "Members of desired sets, by state: `ready`, `waiting` until they are ready, `blocked` by others, `failed`, `deleting`.";
    IdleSets: Gauge "idle_sets" []
        "Desired sets that were idle for `sets.idleAfter`. The host keeps only their summaries in memory.";
    SetUnreadySince: Gauge "set_unready_since_seconds" []
        "The Unix time since which the longest-unready desired set has not been ready, or 0 if there is none. Suspended sets do not count.";
    Repairs: Counter "set_repairs" []
        "Members that the host repaired after an external change.";
    Contentions: Counter "set_contentions" []
        "Members that other clients changed repeatedly, so that the host slowed down its repairs.";
    PrunesRefused: Counter "set_prunes_refused" []
        "Changes of sets that would have deleted more than `sets.maxPrunePercent` allows.";

    CacheHits: Counter "read_cache_hits" []
        "Reads that the cache answered.";
    CacheMisses: Counter "read_cache_misses" []
        "Cached reads that went to the server.";
    SkippedWrites: Counter "read_cache_skipped_writes" []
        "Requests of handlers that the host did not send, because they would change nothing.";
    CacheWatches: Gauge "read_cache_watches" []
        "Watches that serve cached reads and dependencies.";

    WebhookReviews: Counter "webhook_reviews" ["webhook", "outcome"]
        "Reviews of the webhooks `default`, `validate` and `convert`, by outcome: `allowed`, `denied`, `failed` (also by a timeout).";
    WebhookReviewDuration: ShortHistogram "webhook_review_duration_seconds" ["webhook"]
        "Time from the arrival of a review to its response.";
    WebhookCertificateExpiry: Gauge "webhook_certificate_expiry_timestamp_seconds" []
        "Unix time at which the certificate for webhooks, or its CA, expires.";
    WebhookBroken: Gauge "webhook_broken" ["reason"]
        "1 while the cluster may be unable to call the webhooks, by reason: `CertificateInvalid`, `RegistrationFailed`, `WritesFail`, `WritesUnchecked`.";
}
