//! A module source wrapper that catches panics.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_guest::bytes::ModuleBytes;
use configurator_resource::ModuleSpec;
use futures::FutureExt as _;

use super::{ExportedModule, FetchedModule, ModulePolicies, ModuleSource, SourceError};

/// A source that reports a panic as an unavailable source. Code from third parties and embedders must not crash a Configurator's
/// reconciler.
pub struct PanicGuard(pub Arc<dyn ModuleSource>);

async fn catch_panic<T>(
    request: impl Future<Output = Result<T, SourceError>> + Send,
) -> Result<T, SourceError> {
    let result = AssertUnwindSafe(request).catch_unwind().await;
    result.map_err(|_| panicked())?
}

fn panicked() -> SourceError {
    // A panic message may contain anything, so omit it. It appears on the host's standard error.
    SourceError::Unavailable(
        "the module source panicked, which is a bug; see the host's standard error for the location"
            .to_owned(),
    )
}

#[async_trait]
impl ModuleSource for PanicGuard {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        catch_panic(self.0.fetch(module, policies)).await
    }

    async fn version(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        catch_panic(self.0.version(module, policies)).await
    }

    async fn export(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<ExportedModule>, SourceError> {
        catch_panic(self.0.export(module, policies)).await
    }

    async fn import(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
        provenance: &str,
        stored: Option<ModuleBytes>,
    ) -> Result<ModuleBytes, SourceError> {
        catch_panic(self.0.import(module, policies, provenance, stored)).await
    }

    fn interval(&self, module: &ModuleSpec) -> Duration {
        let interval = catch_unwind(AssertUnwindSafe(|| self.0.interval(module)));
        interval.unwrap_or(Duration::from_secs(1))
    }

    fn check_source_code(&self) -> Result<(), SourceError> {
        catch_unwind(AssertUnwindSafe(|| self.0.check_source_code())).map_err(|_| panicked())?
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct PanickingSource;

    #[async_trait]
    impl ModuleSource for PanickingSource {
        async fn fetch(
            &self,
            _: &ModuleSpec,
            _: &ModulePolicies,
        ) -> Result<FetchedModule, SourceError> {
            panic!("s3cret")
        }

        async fn version(
            &self,
            _: &ModuleSpec,
            _: &ModulePolicies,
        ) -> Result<Option<String>, SourceError> {
            tokio::task::yield_now().await;
            panic!("s3cret")
        }

        fn interval(&self, _: &ModuleSpec) -> Duration {
            panic!("s3cret")
        }
    }

    #[tokio::test]
    async fn a_source_that_panics_is_unavailable() {
        let source = PanicGuard(Arc::new(PanickingSource));
        let module = ModuleSpec::default();
        let policies = ModulePolicies::default();
        let fetched = source.fetch(&module, &policies).await.unwrap_err();
        let polled = source.version(&module, &policies).await.unwrap_err();
        for error in [fetched, polled] {
            assert!(matches!(error, SourceError::Unavailable(_)));
            assert!(!error.to_string().contains("s3cret"), "{error}");
        }
        assert_eq!(source.interval(&module), Duration::from_secs(1));
    }
}
