//! Keeps an open page current, with server-sent events.
//!
//! The stream renders only when the connection can take more, so a slow browser skips states and nothing queues up.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::response::sse::{Event, Sse};
use axum::response::{IntoResponse as _, Response};
use futures::{StreamExt as _, stream};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use crate::pages::{self, layout};
use crate::reader::Reader;
use crate::route::{Query, Route};
use crate::server::App;

/// The parameter with which an update leaves out the plan of a member, which would call its handler each time.
pub(crate) const UPDATE: &str = "update";
/// The shortest pause between two renderings.
const MIN_PAUSE: Duration = Duration::from_millis(250);
/// The longest pause, and the longest wait for a change after it. Durations on the page advance without a change.
const MAX_PAUSE: Duration = Duration::from_secs(2);

/// Responds with a stream of events. Each is a JSON string with the page's content, or `null` if the content is unchanged.
pub(crate) fn updates(app: Arc<App>, route: Route, query: Query) -> Response {
    let stopped = app.stopped.clone().cancelled_owned();
    let page = OpenPage {
        changes: app.cluster.mirrors.changes(),
        app,
        route,
        query,
        sent: String::new(),
        pause: None,
    };
    let events = stream::unfold(page, |mut page| async move {
        let content = serde_json::Value::from(page.next_content().await);
        Some((
            Ok::<_, Infallible>(Event::default().data(content.to_string())),
            page,
        ))
    });
    Sse::new(events.take_until(stopped)).into_response()
}

struct OpenPage {
    app: Arc<App>,
    route: Route,
    query: Query,
    changes: watch::Receiver<()>,
    sent: String,
    pause: Option<Duration>,
}

impl OpenPage {
    async fn next_content(&mut self) -> Option<String> {
        if let Some(pause) = self.pause.replace(MAX_PAUSE) {
            sleep(pause).await;
            let _ = timeout(MAX_PAUSE, self.changes.changed()).await;
        }
        let query = match self.route {
            Route::Member(..) => self.query.with(UPDATE, true),
            _ if self.route.is_live() => self.query.clone(),
            _ => return None,
        };
        let started = Instant::now();
        let reader = Reader::new(self.app.clone(), self.route.clone(), query).await;
        let page = pages::render(&reader)
            .await
            .unwrap_or_else(|error| layout::failure(&reader, &error));
        let content = layout::content(&reader, &page).into_string();
        // On a busy cluster, a page takes about a tenth of a core.
        self.pause = Some((started.elapsed() * 9).clamp(MIN_PAUSE, MAX_PAUSE));
        let previous = std::mem::replace(&mut self.sent, content);
        (previous != self.sent).then(|| self.sent.clone())
    }
}
