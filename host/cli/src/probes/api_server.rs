//! Checks that the API server responds, and accepts the credentials. An idle host sends no other request that would show this.

use std::time::Duration;

use kube::Client;
use parking_lot::Mutex;

const INTERVAL: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reason {
    Unauthorized,
    Unreachable,
}

/// The outcome of the last check.
#[derive(Default)]
pub(super) struct ApiCheck(Mutex<Option<Reason>>);

impl ApiCheck {
    pub(super) async fn run(&self, client: Client) {
        loop {
            let response = tokio::time::timeout(TIMEOUT, client.list_core_api_versions()).await;
            *self.0.lock() = match response {
                Ok(Ok(_)) => None,
                // A server that only throttles the host is available.
                Ok(Err(kube::Error::Api(status))) if status.code == 429 => None,
                // Every authenticated client may read this path.
                Ok(Err(kube::Error::Api(status))) if matches!(status.code, 401 | 403) => {
                    Some(Reason::Unauthorized)
                }
                Ok(Err(_)) | Err(_) => Some(Reason::Unreachable),
            };
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Returns the metric in the OpenMetrics format.
    pub(super) fn encode(&self) -> String {
        let (name, current) = ("configurator_api_unavailable", *self.0.lock());
        let mut text = format!(
            "# HELP {name} 1 while the host cannot use the API server.\n# TYPE {name} gauge\n"
        );
        for reason in [Reason::Unauthorized, Reason::Unreachable] {
            text += &format!(
                "{name}{{reason=\"{reason:?}\"}} {}\n",
                u8::from(current == Some(reason))
            );
        }
        text
    }
}
