//! Options that every request has.

use std::time::Duration;

use crate::error::milliseconds;
use crate::{ObjectRef, OnError, Operation, Readiness, Request};

impl Request {
    /// Creates a request with this name and the contract's defaults.
    ///
    /// ```
    /// use configurator_sdk::Request;
    /// use configurator_sdk::kubernetes::NODE;
    ///
    /// let request = Request::new("node", NODE.get("worker-1")).catch_error();
    /// assert_eq!(request.to_string(), "node: kubernetes get nodes worker-1, on-error catch-error");
    /// ```
    pub fn new(name: impl Into<String>, operation: impl Into<Operation>) -> Request {
        Request {
            request_name: name.into(),
            is_declarative: false,
            group_by: None,
            bootstrap_dep: false,
            of: None,
            on_error: None,
            depends_on: Vec::new(),
            ready_when: None,
            once: false,
            timeout: None,
            partition: None,
            operation: operation.into(),
        }
    }

    /// Marks the request as declarative. The phase does not wait for it, and the host retries it until a later request for the same target
    /// replaces it. Only a request that changes something can be declarative.
    #[must_use]
    pub fn declarative(mut self) -> Request {
        self.is_declarative = true;
        self
    }

    /// Adds the request to a group. The results of all requests with this key arrive together.
    #[must_use]
    pub fn group_by(mut self, key: impl Into<String>) -> Request {
        self.group_by = Some(key.into());
        self
    }

    /// Keeps the host unready until this request has succeeded for every object that existed at startup.
    #[must_use]
    pub fn bootstrap_dep(mut self) -> Request {
        self.bootstrap_dep = true;
        self
    }

    /// Sets the object of the batch that the request is for. A failure then affects only that object.
    #[must_use]
    pub fn of(mut self, object: ObjectRef) -> Request {
        self.of = Some(object);
        self
    }

    /// Sets how the host handles a failure of the request. By default, the phase fails. With `groupBy`, the output's strategy applies by
    /// default.
    #[must_use]
    pub fn on_error(mut self, on_error: OnError) -> Request {
        self.on_error = Some(on_error);
        self
    }

    /// Passes a failure to the next handler as a result with `error` set. In the last phase, a caught failure fails the run.
    ///
    /// This option does not catch an outage of the Kubernetes API or of a store, because the server sent no response. The run waits
    /// instead.
    #[must_use]
    pub fn catch_error(self) -> Request {
        self.on_error(OnError::CatchError)
    }

    /// Ignores a failure, so the next handler gets no result for the request. This option does not apply to an outage of the Kubernetes API
    /// or of a store. The run waits instead.
    #[must_use]
    pub fn drop_error(self) -> Request {
        self.on_error(OnError::DropError)
    }

    /// Adds a dependency. The request with this name must be ready first. You can use dependencies only with
    /// [`Output::graph`](crate::Output::graph), and in [pre-terminate](crate::DesiredSet::pre_terminate) requests.
    #[must_use]
    pub fn depends_on(mut self, request_name: impl Into<String>) -> Request {
        self.depends_on.push(request_name.into());
        self
    }

    /// Sets when dependent requests may proceed. Default: [`Readiness::Observed`]. You can use this option in the same places as
    /// [`depends_on`](Self::depends_on). The request must read or write one Kubernetes object, and must not delete it. The Configurator
    /// needs a capability for `get`, except with [`Readiness::Exists`].
    #[must_use]
    pub fn ready_when(mut self, readiness: Readiness) -> Request {
        self.ready_when = Some(readiness);
        self
    }

    /// Requires that the host never sends the request twice, even after a lost response. The host refuses the request unless the handler
    /// runs in a node with `once: true`, which gives that guarantee.
    #[must_use]
    pub fn once(mut self) -> Request {
        self.once = true;
        self
    }

    /// Sets the timeout of one attempt, truncated to milliseconds. It must be greater than zero. Default: 30 s, or 5 min for an HTTP
    /// write.
    #[must_use]
    pub fn timeout(mut self, timeout: Duration) -> Request {
        self.timeout = Some(milliseconds(timeout));
        self
    }

    /// Uses the *partition* of this namespace, which is the namespace's part of the config store and the secret store. This option applies
    /// only to those stores. A Configurator may name only its own namespace. A ClusterConfigurator may name the namespaces that one of its
    /// capabilities lists. Default: the Configurator's own partition.
    #[must_use]
    pub fn partition(mut self, namespace: impl Into<String>) -> Request {
        self.partition = Some(namespace.into());
        self
    }
}
