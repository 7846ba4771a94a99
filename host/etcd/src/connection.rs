//! The connection to etcd. The store opens it on first use, and replaces it when it fails or etcd refuses its login.

use std::path::PathBuf;
use std::sync::Arc;

use etcd_client::KvClient;
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use parking_lot::{Mutex, MutexGuard};

use crate::credentials::Credentials;
use crate::errors::{Cause, RequestError};
use crate::options::EtcdOptions;
use crate::session::Session;

/// A session that may still be opening. Any request that waits for it drives it, so a suspended request blocks no other.
type SharedSession = Shared<BoxFuture<'static, Result<Arc<Session>, RequestError>>>;

pub struct Connection {
    options: EtcdOptions,
    /// The file that overrides the password in the options.
    pub password_file: Option<PathBuf>,
    current: Mutex<Option<SharedSession>>,
}

impl Connection {
    pub fn new(options: EtcdOptions) -> Self {
        Self {
            options,
            password_file: None,
            current: Mutex::default(),
        }
    }

    /// Sends a request. If etcd refuses an outdated login, logs in again and resends the request once. This is safe because etcd did not
    /// execute the request.
    pub async fn send<T, F>(&self, request: impl Fn(KvClient) -> F) -> Result<T, RequestError>
    where
        F: Future<Output = Result<T, etcd_client::Error>>,
    {
        match self.send_once(&request).await {
            Err(error) if error.cause == Cause::OutdatedLogin => self.send_once(&request).await,
            response => response,
        }
    }

    /// Sends a request on the current session. The timeout includes the wait for that session.
    async fn send_once<T, F>(&self, request: &impl Fn(KvClient) -> F) -> Result<T, RequestError>
    where
        F: Future<Output = Result<T, etcd_client::Error>>,
    {
        let shared = self.current().get_or_insert_with(|| self.open()).clone();
        let sending = async {
            let session = shared.clone().await?;
            let mut error = match request(session.client.clone()).await {
                Ok(response) => return Ok(response),
                Err(error) => RequestError::from(error),
            };
            // A renewed certificate can name another user.
            if error.cause == Cause::Denied {
                let on_disk = Credentials::read(&self.options, self.password_file.as_deref()).await;
                if on_disk.is_ok_and(|on_disk| on_disk != session.credentials) {
                    error.cause = Cause::OutdatedLogin;
                }
            }
            Err::<T, _>(error)
        };
        let timeout = self.options.timeout;
        let response = tokio::time::timeout(timeout, sending).await;
        let response = response.unwrap_or_else(|_| Err(RequestError::timeout(timeout)));
        if let Err(error) = &response
            && (error.is_transient() || matches!(shared.peek(), Some(Err(_))))
        {
            self.current().take_if(|current| current.ptr_eq(&shared));
        }
        response
    }

    fn open(&self) -> SharedSession {
        let (options, password_file) = (self.options.clone(), self.password_file.clone());
        let opening = async move {
            let opened = Session::open(&options, password_file.as_deref()).await;
            opened
                .map(Arc::new)
                .map_err(|error| error.while_connecting(&options.endpoints))
        };
        opening.boxed().shared()
    }

    fn current(&self) -> MutexGuard<'_, Option<SharedSession>> {
        self.current.lock()
    }
}
