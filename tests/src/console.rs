//! A client for the web console, which reads pages and submits forms as a browser without JavaScript does.

use anyhow::{Context as _, Result, ensure};
use regex::Regex;
use reqwest::{Client, RequestBuilder};
use tokio::time::Instant;

use crate::polling::Polling;
use crate::program::Running;
use crate::world::WAIT_TIMEOUT;

/// The client of one console.
pub struct ConsoleClient {
    /// The HTTP client.
    pub http: Client,
    /// The scheme, the address and the port.
    pub origin: String,
    /// The token of the printed URL.
    pub token: String,
}

impl ConsoleClient {
    /// Waits until a program prints the URL of its console.
    ///
    /// # Errors
    /// Fails if the program prints none.
    pub fn of(program: &Running) -> Result<Self> {
        let url = Regex::new(r"(http://127\.0\.0\.1:\d+)/(\w{32})/")?;
        let output = program.until_stdout("the URL of the console", |text| url.is_match(text))?;
        let (_, [origin, token]) = url.captures(&output).context("no URL")?.extract();
        configurator_network::ensure_crypto_provider();
        let http = Client::builder().no_proxy().timeout(WAIT_TIMEOUT).build()?;
        Ok(Self {
            http,
            origin: origin.to_owned(),
            token: token.to_owned(),
        })
    }

    /// Returns the URL of a link.
    #[must_use]
    pub fn url(&self, link: &str) -> String {
        format!("{}/{}/{link}", self.origin, self.token)
    }

    /// Returns a page, whatever its status.
    ///
    /// # Errors
    /// Fails if the console does not respond.
    pub async fn page(&self, link: &str) -> Result<String> {
        Ok(self.http.get(self.url(link)).send().await?.text().await?)
    }

    /// Reloads a page until it contains all parts, and returns it.
    ///
    /// # Errors
    /// Fails with the last page after [`WAIT_TIMEOUT`].
    pub async fn until(&self, link: &str, parts: &[&str]) -> Result<String> {
        let (started, mut polling) = (Instant::now(), Polling::start());
        loop {
            let page = self.page(link).await?;
            let Some(missing) = parts.iter().find(|part| !page.contains(**part)) else {
                return Ok(page);
            };
            ensure!(
                started.elapsed() < WAIT_TIMEOUT,
                "{link} lacks {missing:?}: {page}"
            );
            polling.pause().await;
        }
    }

    /// Waits until a page has the form of an action, and returns the encoded fields.
    ///
    /// # Errors
    /// Fails like [`until`](Self::until).
    pub async fn form(&self, link: &str, action: &str) -> Result<String> {
        let marker = format!(r#"name="action" value="{action}""#);
        let page = self.until(link, &[&marker]).await?;
        let form = page
            .split("<form")
            .find(|form| form.contains(&marker))
            .context("no form")?;
        let field = Regex::new(r#"type="hidden" name="(\w+)" value="(\w+)""#)?;
        let fields = field
            .captures_iter(form)
            .map(|found| found.extract::<2>().1.join("="));
        Ok(Vec::from_iter(fields).join("&"))
    }

    /// Returns the request that a page sends for a form.
    pub fn post(&self, link: &str, form: &str) -> RequestBuilder {
        self.http
            .post(self.url(link))
            .header("origin", &self.origin)
            .body(form.to_owned())
    }

    /// Submits the form of an action.
    ///
    /// # Errors
    /// Fails if the page does not offer the action, or the action fails.
    pub async fn press(&self, link: &str, action: &str) -> Result<()> {
        let response = self
            .post(link, &self.form(link, action).await?)
            .send()
            .await?;
        let status = response.status();
        let page = response.text().await?;
        ensure!(status.is_success(), "{action}: {status}: {page}");
        Ok(())
    }
}

/// Checks that a page contains none of the parts.
///
/// # Errors
/// Fails with the page.
pub fn lacks(page: &str, parts: &[&str]) -> Result<()> {
    let found = parts.iter().find(|part| page.contains(**part));
    ensure!(found.is_none(), "the page contains {found:?}: {page}");
    Ok(())
}
