//! The HTTP server.

use std::future::IntoFuture as _;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::response::{Html, IntoResponse as _, Redirect, Response};
use futures::future::BoxFuture;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::cluster::Cluster;
use crate::guard::{Guard, HEADERS};
use crate::pages::{self, layout};
use crate::reader::Reader;
use crate::route::{Query, Route};
use crate::{Error, Options, actions, live};

/// The maximum size of a form, in bytes.
const MAX_FORM_SIZE: usize = 16 << 10;
/// The path, the media type and the content of each static file.
const ASSETS: [(&str, &str, &str); 3] = [
    (
        "console.css",
        "text/css; charset=utf-8",
        include_str!("../assets/console.css"),
    ),
    (
        "console.js",
        "text/javascript; charset=utf-8",
        include_str!("../assets/console.js"),
    ),
    (
        "icon.svg",
        "image/svg+xml",
        include_str!("../assets/icon.svg"),
    ),
];

/// A console that has its port. It sends nothing to the cluster until the user opens a page.
pub struct Console {
    listener: TcpListener,
    url: String,
    app: Arc<App>,
}

/// The state that all requests share.
pub(crate) struct App {
    pub options: Options,
    pub guard: Guard,
    pub cluster: Cluster,
    /// Allows one replay at a time.
    pub replays: Arc<Semaphore>,
    pub stopped: CancellationToken,
}

impl Console {
    /// Listens on 127.0.0.1. Port 0 selects a free port.
    ///
    /// # Errors
    /// Fails if the port is in use, or the system provides no random numbers.
    pub async fn bind(options: Options, port: u16) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        let guard = Guard::new()?;
        let url = format!("http://{}/{}/", listener.local_addr()?, guard.token);
        let app = Arc::new(App {
            cluster: Cluster::new(options.client.clone()),
            options,
            guard,
            replays: Arc::new(Semaphore::new(1)),
            stopped: CancellationToken::new(),
        });
        Ok(Self { listener, url, app })
    }

    /// Returns the URL of the overview. Its token grants the user's access to anybody on this computer.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Serves until `stop` is canceled.
    pub fn serve(self, stop: CancellationToken) -> BoxFuture<'static, ()> {
        let Self { listener, app, .. } = self;
        Box::pin(async move {
            let _stopping = app.stopped.clone().drop_guard();
            let router: Router = Router::new().fallback(handle).with_state(app.clone());
            let serving = axum::serve(listener, router)
                .with_graceful_shutdown(app.stopped.clone().cancelled_owned());
            tokio::select! {
                _ = serving.into_future() => {}
                () = app.cluster.maintain() => {}
                () = stop.cancelled() => {}
            }
        })
    }
}

fn handle(State(app): State<Arc<App>>, request: Request) -> BoxFuture<'static, Response> {
    Box::pin(async move {
        let mut response = respond(app, request).await;
        for (name, value) in HEADERS {
            response
                .headers_mut()
                .insert(name, HeaderValue::from_static(value));
        }
        response
    })
}

async fn respond(app: Arc<App>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let path = match app.guard.admit(&head) {
        Ok(path) => path,
        // The layout would reveal the token.
        Err(reason) => return (StatusCode::FORBIDDEN, reason).into_response(),
    };
    if ![Method::GET, Method::HEAD, Method::POST].contains(&head.method) {
        return (
            StatusCode::METHOD_NOT_ALLOWED,
            [(header::ALLOW, "GET, HEAD, POST")],
        )
            .into_response();
    }
    if let Some((_, media_type, content)) = ASSETS.into_iter().find(|asset| asset.0 == path) {
        return ([(header::CONTENT_TYPE, media_type)], content).into_response();
    }
    let query = Query::parse(head.uri.query().unwrap_or_default().as_bytes());
    let Some(route) = Route::parse(path) else {
        let reader = Reader::new(app, Route::Overview, query).await;
        return document(
            &reader,
            Err(Error::not_found("The console has no such page.")),
            false,
        );
    };
    let is_post = head.method == Method::POST;
    if !is_post
        && head
            .headers
            .get(header::ACCEPT)
            .is_some_and(|accepted| accepted == "text/event-stream")
    {
        return live::updates(app, route, query);
    }
    let reader = Reader::new(app, route, query).await;
    let response = match &reader.route {
        _ if is_post => submit(&reader, body).await,
        Route::Run(key, file) if reader.query.get("download") == "scenario" => {
            pages::run::download(&reader, key, file).await
        }
        _ => Ok(document(&reader, pages::render(&reader).await, true)),
    };
    response.unwrap_or_else(|error| document(&reader, Err(error), false))
}

async fn submit(reader: &Reader, body: Body) -> Result<Response, Error> {
    let form = to_bytes(body, MAX_FORM_SIZE).await;
    let form = Query::parse(&form.map_err(|error| {
        Error::new(
            StatusCode::BAD_REQUEST,
            format!("Cannot read the form: {error}"),
        )
    })?);
    if !reader.app.guard.accepts_form(form.get("csrf")) {
        return Err(Error::new(
            StatusCode::FORBIDDEN,
            "The form lacks the CSRF token of this console. Reload the page.",
        ));
    }
    let outcome = actions::execute(reader, &form).await?;
    let location = format!(
        "/{}/{}",
        reader.app.guard.token,
        reader.route.with("done", outcome)
    );
    Ok(Redirect::to(&location).into_response())
}

/// Responds with a whole page. Without `is_followed`, no update replaces it.
fn document(reader: &Reader, page: Result<layout::Page, Error>, is_followed: bool) -> Response {
    let status = page
        .as_ref()
        .map_or_else(|error| error.status, |_| StatusCode::OK);
    let page = page.unwrap_or_else(|error| layout::failure(reader, &error));
    (
        status,
        Html(layout::document(reader, &page, is_followed).into_string()),
    )
        .into_response()
}
