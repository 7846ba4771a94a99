//! The module whose handlers a run calls.

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use crate::document::Document;
use crate::spelling::Spelling;

/// The module that a run started with. The run keeps it to the end, even if the host swaps modules, so a run never mixes two modules.
///
/// The host's representation of the module is opaque to this crate. It lives as long as any run holds it.
#[derive(Clone)]
pub struct RunModule {
    digest: Arc<str>,
    module: Arc<dyn Any + Send + Sync>,
    parameters: Option<Document>,
    spelling: Spelling,
}

impl RunModule {
    /// Wraps a host module with its digest.
    #[must_use]
    pub fn new<M: Any + Send + Sync>(digest: &str, module: Arc<M>) -> Self {
        Self {
            digest: digest.into(),
            module,
            parameters: None,
            spelling: Spelling::default(),
        }
    }

    /// Gives the runs of this module other parameters than those of their Configurator.
    #[must_use]
    pub fn with_parameters(self, parameters: Option<Document>) -> Self {
        Self { parameters, ..self }
    }

    /// Sets how messages for this module's author spell options.
    #[must_use]
    pub fn with_spelling(self, spelling: Spelling) -> Self {
        Self { spelling, ..self }
    }

    /// Returns how messages for this module's author spell options.
    #[must_use]
    pub const fn spelling(&self) -> Spelling {
        self.spelling
    }

    /// Returns the module's own parameters, if it has any.
    #[must_use]
    pub const fn parameters(&self) -> Option<&Document> {
        self.parameters.as_ref()
    }

    /// Returns the digest: `sha256:` and 64 hexadecimal digits. Empty if this value holds no module.
    #[must_use]
    pub fn digest(&self) -> &str {
        &self.digest
    }

    /// Returns the host's module if it has the type `M`.
    #[must_use]
    pub fn get<M: Any + Send + Sync>(&self) -> Option<Arc<M>> {
        Arc::clone(&self.module).downcast().ok()
    }
}

/// Creates a placeholder for code that calls no handler and therefore needs no module.
impl Default for RunModule {
    fn default() -> Self {
        Self::new("", Arc::new(()))
    }
}

impl fmt::Debug for RunModule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.digest)
    }
}

impl PartialEq for RunModule {
    fn eq(&self, other: &Self) -> bool {
        self.digest == other.digest
    }
}
