//! Runs one call of a guest under its limits. The call uses a fresh instance, or an instance that has served calls before.
//!
//! A call starts with as much memory as earlier calls of its module have used, and takes more from the process's budget as it grows. If the
//! budget is exhausted, the runtime aborts the call. The call releases all its memory, waits for more than it asked for, and
//! runs again. A call therefore holds no memory while it waits. The runtime repeats a call for lack of memory at most five times.
//!
//! A *tick* is the interval at which the runtime interrupts running calls.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use configurator_background::budget::{MemoryBudget, Reservation, Wait};
use configurator_core::handler::{CallFault, CallLimits, HandlerInput};
use configurator_core::time::Timestamp;
use wasmtime::{Engine, Store, UpdateDeadline};

use crate::deadline::Stopwatch;
use crate::drive::{drive_blocking, yields_every_tick};
use crate::idle::{IdleInstances, Instance};
use crate::input_size::input_size;
use crate::limiter::MemoryLimiter;
use crate::log::{CallLog, LogSink, no_log};
use crate::module::Module;
use crate::options::LogLimits;
use crate::reads::{Mailbox, ReadPort};
use crate::report::CallReport;
use crate::shares::CallMeter;
use crate::slots::Slots;
use crate::state::CallState;
use crate::ticker::Ticker;
use crate::trap::{Step, classify, transfer_limit};
use crate::v0_1::HandleError;
use crate::wasi::{CallKeys, Random, Wasi};

/// Guest code that runs while a module loads.
type LoadStep<'s, T> = Pin<Box<dyn Future<Output = Result<T, HandleError>> + Send + 's>>;

/// A pending call.
pub(crate) struct PendingCall {
    pub(crate) module: Arc<Module>,
    pub(crate) handler: Arc<str>,
    pub(crate) input: Arc<HandlerInput>,
    pub(crate) limits: CallLimits,
    pub(crate) mailbox: Arc<Mailbox>,
    pub(crate) log: LogSink,
    pub(crate) keys: CallKeys,
    pub(crate) meter: Arc<CallMeter>,
}

/// The instance or memory that an attempt starts with.
pub(crate) enum Start {
    /// An instance that has served calls before.
    Reused(Box<Instance>),
    /// Memory for a new instance.
    New(Reservation),
}

/// The kind of instance that an attempt needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum InstanceRequirement {
    /// An instance that has served calls before, or a new one.
    Any,
    /// A new instance.
    New,
    /// A new instance, because the budget has denied an attempt this many bytes.
    Memory(u64),
}

/// The runtime resources that calls need.
pub(crate) struct Caller {
    pub(crate) engine: Engine,
    pub(crate) ticker: Ticker,
    pub(crate) tick: Duration,
    pub(crate) log_limits: LogLimits,
    /// The memory budget of all guests.
    pub(crate) budget: MemoryBudget,
    /// The maximum total size of the tables of a call, in bytes.
    pub(crate) tables_limit: u64,
    pub(crate) idle: Arc<IdleInstances>,
    /// The instance slots for blocking callers.
    pub(crate) slots: Arc<Slots>,
}

impl Caller {
    /// Returns an idle instance or free memory with which the call can start now. Evicts other idle instances to make room.
    pub(crate) fn try_start(
        &self,
        module: &Arc<Module>,
        limits: &CallLimits,
        need: InstanceRequirement,
    ) -> Option<Start> {
        if need == InstanceRequirement::Any
            && limits.instance_calls > 1
            && let Some(instance) = self.idle.take(module, limits.owner, limits.memory)
        {
            return Some(Start::Reused(Box::new(instance)));
        }
        loop {
            if let Some(memory) = self
                .budget
                .try_reserve(self.initial_memory(module, limits, need))
            {
                return Some(Start::New(memory));
            }
            if !self.idle.evict() {
                return None;
            }
        }
    }

    /// Queues for the memory of a call. Evicts idle instances to make room.
    pub(crate) fn queue(
        &self,
        module: &Module,
        limits: &CallLimits,
        need: InstanceRequirement,
    ) -> Result<Wait, CallFault> {
        self.wait_for(self.initial_memory(module, limits, need))
    }

    /// Returns the memory that an attempt starts with, in bytes.
    fn initial_memory(
        &self,
        module: &Module,
        limits: &CallLimits,
        need: InstanceRequirement,
    ) -> u64 {
        match need {
            InstanceRequirement::Memory(denied) => self.memory_after(denied, limits),
            InstanceRequirement::Any | InstanceRequirement::New => {
                // One huge call must not make every later call of its module exclude all others.
                let expected = module
                    .memory
                    .load(Ordering::Relaxed)
                    .min(self.budget.limit() / 4);
                expected.min(self.max_memory(limits))
            }
        }
    }

    /// Returns the memory for the next attempt of a call that was denied this many bytes. Its limit may be the whole budget, which a slow
    /// call would keep from all others.
    fn memory_after(&self, denied: u64, limits: &CallLimits) -> u64 {
        let max_memory = self.max_memory(limits);
        denied
            .saturating_add(denied / 2)
            .clamp(max_memory / 4, max_memory)
    }

    fn wait_for(&self, bytes: u64) -> Result<Wait, CallFault> {
        let wait = self
            .budget
            .reserve(bytes)
            .map_err(|error| CallFault::Memory {
                limit: error.limit,
                message: error.to_string(),
            })?;
        while wait.is_waiting() && self.idle.evict() {}
        Ok(wait)
    }

    /// Attempts to call a handler. The future never waits for an external event. See [`drive`](crate::drive).
    ///
    /// # Errors
    /// Returns the kind of instance that the next attempt needs, if this attempt failed because of the host.
    pub(crate) async fn attempt(
        &self,
        call: &PendingCall,
        start: Start,
    ) -> Result<CallReport, InstanceRequirement> {
        let is_reused = matches!(start, Start::Reused(_));
        let report = self.call(call, start).await?;
        let has_crashed = matches!(
            report.result,
            Err(CallFault::Trap { .. } | CallFault::Memory { .. } | CallFault::Stack { .. })
        );
        // State left by earlier calls must not cause a failure. A handler is a pure function, so it is safe to call it again in a new
        // instance.
        match is_reused && has_crashed {
            true => Err(InstanceRequirement::New),
            false => Ok(report),
        }
    }

    /// Calls a handler in the given instance or a new one. Keeps the instance if it may serve more calls.
    async fn call(
        &self,
        call: &PendingCall,
        start: Start,
    ) -> Result<CallReport, InstanceRequirement> {
        let PendingCall {
            module,
            handler,
            input,
            limits,
            log,
            keys,
            mailbox,
            meter,
        } = call;
        let stopwatch = Stopwatch::start();
        let _running = self.ticker.running();
        let log = CallLog::new(self.log_limits, log.clone());
        let context = &input.context;
        let features = module.metadata.features;
        let random = Random::for_call(input, *keys, features, Arc::clone(meter));
        let (mut store, live, calls) = match start {
            Start::New(memory) => {
                let wasi = Wasi::new(context.now, random);
                let limiter = MemoryLimiter::new(limits.memory, self.tables_limit, memory);
                (self.store(CallState::new(limiter, log, wasi)), None, 0)
            }
            Start::Reused(instance) => {
                let Instance {
                    mut store,
                    live,
                    calls,
                } = *instance;
                let state = store.data_mut();
                state.log = log;
                state.wasi.restart(context.now, random);
                (store, Some(live), calls)
            }
        };
        self.prepare(&mut store, limits, stopwatch.clone());
        store.data_mut().reads = Some(ReadPort {
            mailbox: Arc::clone(mailbox),
            stopwatch: stopwatch.clone(),
            limits: *limits,
        });
        let invocation = async {
            let live = match live {
                Some(live) => live,
                None => module.pre().instantiate(&mut store).await?,
            };
            let output = live.handle(&mut store, handler, input, limits, features);
            let output = output.await?;
            Ok((output, live))
        };
        let result = match invocation.await {
            Ok((output, live)) => {
                let calls = calls.saturating_add(1);
                // A library may have seeded its own generator, whose numbers must not reach another call.
                let is_seeded = features.explicit_random && store.data().wasi.has_drawn_securely();
                Ok((
                    output,
                    (calls < limits.instance_calls && !is_seeded).then_some((live, calls)),
                ))
            }
            Err(_) if let Some(denied) = store.data().limiter.denied() => {
                return Err(InstanceRequirement::Memory(denied));
            }
            Err(HandleError::Wasm(error)) => {
                Err(classify(&error, limits, store.data(), Step::Handle))
            }
            Err(HandleError::Fault(fault)) => Err(fault),
        };
        let mut cost = store.data().cost();
        module.memory.fetch_max(cost.memory_peak, Ordering::Relaxed);
        let result = result.map(|(output, reusable)| {
            match reusable {
                Some((live, calls)) => {
                    let instance = Instance { store, live, calls };
                    self.idle.put(module, limits.owner, instance);
                    // No call may wait for memory that an idle instance holds.
                    while self.budget.waiting() > 0 && self.idle.evict() {}
                }
                // Releasing the instance counts toward the cost of the call.
                None => drop(store),
            }
            output
        });
        cost.cpu_time = stopwatch.cpu();
        cost.wall_time = stopwatch.wall();
        Ok(CallReport { result, cost })
    }

    /// Runs a step of a module's load, such as `describe`, on this thread. Also returns the memory that the step used, in bytes.
    pub(crate) fn at_load<T: Send>(
        &self,
        limits: &CallLimits,
        step: impl Fn(&mut Store<CallState>) -> LoadStep<'_, T> + Sync,
    ) -> Result<(T, u64), CallFault> {
        let limits = CallLimits {
            memory: limits.memory.min(self.budget.limit()),
            ..*limits
        };
        let mut bytes = 0;
        loop {
            let memory = self.wait_for(bytes)?.blocking();
            let _slot = self.slots.take();
            let attempt = self.try_at_load(&step, &limits, memory);
            match drive_blocking(Box::pin(attempt)).unwrap_or_else(|error| Ok(Err(error.into()))) {
                Ok(result) => return result,
                Err(denied) => bytes = self.memory_after(denied, &limits),
            }
        }
    }

    /// The outer error has the bytes that the budget has denied.
    async fn try_at_load<T>(
        &self,
        step: impl Fn(&mut Store<CallState>) -> LoadStep<'_, T>,
        limits: &CallLimits,
        memory: Reservation,
    ) -> Result<Result<(T, u64), CallFault>, u64> {
        let log = CallLog::new(self.log_limits, no_log());
        let wasi = Wasi::new(Timestamp::default(), Random::default());
        let stopwatch = Stopwatch::start();
        let _running = self.ticker.running();
        let limiter = MemoryLimiter::new(limits.memory, self.tables_limit, memory);
        let mut store = self.store(CallState::new(limiter, log, wasi));
        self.prepare(&mut store, limits, stopwatch);
        let result = step(&mut store).await;
        let state = store.data();
        Ok(match result {
            Ok(value) => Ok((value, state.limiter.peak())),
            Err(_) if let Some(denied) = state.limiter.denied() => return Err(denied),
            Err(HandleError::Wasm(error)) => Err(classify(&error, limits, state, Step::Load)),
            Err(HandleError::Fault(fault)) => Err(fault),
        })
    }

    fn store(&self, state: CallState) -> Store<CallState> {
        let mut store = Store::new(&self.engine, state);
        store.limiter(|state| &mut state.limiter);
        store
    }

    /// Sets the limits of the next call. Once the call has used a tick of CPU time, it yields at every tick. CPU time is the criterion
    /// because the system may preempt a short call for several ticks.
    fn prepare(&self, store: &mut Store<CallState>, limits: &CallLimits, stopwatch: Stopwatch) {
        store.set_hostcall_fuel(transfer_limit(limits));
        let (deadline, tick) = (limits.deadline, self.tick);
        store.set_epoch_deadline(1);
        store.epoch_deadline_callback(move |_| match stopwatch.check(deadline) {
            Ok(used) if used < tick && !yields_every_tick() => Ok(UpdateDeadline::Continue(1)),
            Ok(_) => Ok(UpdateDeadline::YieldCustom(
                1,
                Box::pin(stopwatch.clone().yield_once()),
            )),
            Err(exceeded) => Err(wasmtime::Error::new(exceeded)),
        });
    }

    /// Returns the maximum memory that a call with these limits can hold, in bytes.
    fn max_memory(&self, limits: &CallLimits) -> u64 {
        let requested = limits.memory.saturating_add(self.tables_limit);
        requested.min(self.budget.limit())
    }
}

/// Validates a call before it runs. Returns the size of the input in bytes.
pub(crate) fn check_call(
    module: &Module,
    handler: &str,
    input: &HandlerInput,
    limits: &CallLimits,
    memory: u64,
) -> Result<u64, CallFault> {
    if limits.memory > memory {
        return Err(CallFault::Memory {
            limit: memory,
            message: format!(
                "limits.memory is {} bytes, but the host has only {memory} bytes for all guests; lower limits.memory, or raise the host's guest_memory",
                limits.memory
            ),
        });
    }
    if module.description().handler(handler).is_none() {
        return Err(CallFault::UnknownHandler {
            name: handler.into(),
            available: module.handler_names(),
        });
    }
    let size = input_size(input);
    if size > limits.input_size {
        return Err(CallFault::InputTooLarge {
            size,
            limit: limits.input_size,
        });
    }
    Ok(size)
}
