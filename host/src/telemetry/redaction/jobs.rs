//! Keeps large redactions off the async threads.

use std::sync::Arc;

use configurator_background::owners::Owner;
use configurator_background::work::{Background, LARGE_DOCUMENT_BYTES};
use configurator_core::document::Document;

use super::{Redactor, Source};

/// The size of the secrets and the text from which a redaction is a background job. It takes longer than parsing as many bytes.
pub(super) const LARGE: usize = LARGE_DOCUMENT_BYTES / 8;

impl Redactor {
    /// Returns a redactor that also knows these sources, and the note of [`learn_from`](Self::learn_from).
    pub(crate) async fn with(
        self: &Arc<Self>,
        jobs: (&Background, Owner),
        sources: Vec<Source>,
    ) -> (Arc<Self>, Option<Document>) {
        let size = sources.iter().map(Source::size).sum();
        let learning = self.run(jobs, size, move |redactor| {
            let mut redactor = redactor.clone();
            let note = redactor.learn_from(&sources);
            redactor.prepare(0);
            (Arc::new(redactor), note)
        });
        learning.await
    }

    /// Does work on `size` bytes with this redactor, in the background if those or the secrets are large.
    pub(crate) async fn run<T: Send + 'static>(
        self: &Arc<Self>,
        (background, owner): (&Background, Owner),
        size: usize,
        work: impl FnOnce(&Self) -> T + Clone + Send + 'static,
    ) -> T {
        if size > 0 && size.saturating_add(self.size) >= LARGE {
            let (redactor, job) = (self.clone(), work.clone());
            // Without a thread, the work must still be done.
            if let Ok(done) = Box::pin(background.run(owner, move || job(&redactor))).await {
                return done;
            }
        }
        work(self)
    }
}
