//! The frame around every page.

use configurator_core::evidence::Doubt;
use configurator_core::request::ObjectRef;
use maud::{DOCTYPE, Markup, html};

use crate::Error;
use crate::actions::{Offer, describe_outcome};
use crate::queries::hosts;
use crate::reader::Reader;
use crate::route::Route;
use crate::survey::health;
use crate::widgets::{Tone, forms};

/// The number of Configurators in the sidebar. The overview lists all.
const MAX_SIDEBAR_LINKS: usize = 30;

#[derive(Default)]
pub(crate) struct Page {
    pub title: String,
    pub subtitle: String,
    pub badge: Markup,
    pub offers: Vec<Offer>,
    pub body: Markup,
}

pub(crate) fn failure(reader: &Reader, error: &Error) -> Page {
    Page {
        title: error
            .status
            .canonical_reason()
            .unwrap_or("Error")
            .to_owned(),
        body: html! { div.banner.bad { (Tone::Bad.icon()) p { (error) } a.button href=(reader.route) { "Reload" } } },
        ..Page::default()
    }
}

/// Returns a whole document. With `is_followed`, its script subscribes to updates.
pub(crate) fn document(reader: &Reader, page: &Page, is_followed: bool) -> Markup {
    let options = &reader.app.options;
    let connected = if reader.route.is_live() && !options.is_snapshot {
        "Live"
    } else {
        "Connected"
    };
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                base href={ "/" (reader.app.guard.token) "/" };
                title { (page.title) " · Configurator" }
                link rel="icon" href="icon.svg";
                link rel="stylesheet" href="console.css";
                script type="module" src="console.js" {}
            }
            body {
                header.top {
                    a.skip href={ (reader.route) (reader.query) "#main" } { "Skip to content" }
                    a.brand href=(Route::Overview) { img src="icon.svg" alt="" width="24" height="24"; "Configurator" }
                    span.context { (options.cluster_name) }
                    @if is_followed { span id="connection" role="status" data-connected=(connected) {} }
                    p id="lost" hidden { "This page may be outdated. If you have restarted the console, open its new URL." }
                }
                div id="content" { (content(reader, page)) }
            }
        }
    }
}

/// Returns the part of a document that updates replace.
pub(crate) fn content(reader: &Reader, page: &Page) -> Markup {
    html! {
        (sidebar(reader))
        main id="main" tabindex="-1" data-warning=[warning(reader)] {
            header.heading {
                div {
                    @if let Some(key) = reader.route.configurator() { (breadcrumbs(reader, key)) }
                    div.title { h1 { (page.title) } (page.badge) }
                    p.muted { (page.subtitle) }
                }
                div.actions { (forms::buttons(reader, &page.offers)) }
            }
            (tabs(reader))
            (banners(reader))
            (forms::confirmation(reader, &page.offers).unwrap_or_default())
            (page.body)
        }
    }
}

/// Returns the text that replaces "Live".
fn warning(reader: &Reader) -> Option<&'static str> {
    match reader.is_behind() {
        true => Some("Not live"),
        false => reader
            .page_doubts()
            .iter()
            .any(|doubt| matches!(doubt, Doubt::NoHost | Doubt::OnlyOtherHosts))
            .then_some("No host"),
    }
}

fn sidebar(reader: &Reader) -> Markup {
    let current = reader.route.configurator();
    html! {
        nav.sidebar aria-label="Main" {
            a href=(Route::Overview) aria-current=[current.is_none().then_some("page")] { "Overview" }
            p.label { "Configurators" }
            ul {
                @for (key, configurator) in reader.configurators.iter().take(MAX_SIDEBAR_LINKS) {
                    @let (tone, state) = health(reader, configurator);
                    li data-key=(key) {
                        a href=(Route::Configurator(key.clone())) title=(state) aria-current=[(current == Some(key)).then_some("true")] {
                            (tone.icon()) span { (key.name) } " " small { (key.namespace) }
                        }
                    }
                }
                @if reader.configurators.len() > MAX_SIDEBAR_LINKS { li { a href="./#filter" { "Show all " (reader.configurators.len()) } } }
            }
            dl {
                dt { "Namespace" } dd { @if reader.namespace.is_empty() { "All" } @else { (reader.namespace) } }
                dt { "User" } dd { (reader.user) }
            }
        }
    }
}

fn breadcrumbs(reader: &Reader, key: &ObjectRef) -> Markup {
    html! {
        nav.breadcrumbs aria-label="Breadcrumbs" {
            a href=(Route::Overview) { "Overview" }
            @if reader.configurators.contains_key(key) { a href=(Route::Configurator(key.clone())) { (key) } }
            @if let Route::Member(_, owner, _) = &reader.route { a href=(Route::Object(key.clone(), owner.clone())) { (owner) } }
        }
    }
}

fn tabs(reader: &Reader) -> Markup {
    let (route, options) = (&reader.route, &reader.app.options);
    let Some(key) = route.configurator() else {
        return html! {};
    };
    let object = match route {
        Route::Object(_, object) | Route::Member(_, object, _) => object.to_string(),
        _ => reader.query.get("object").to_owned(),
    };
    let status = match object.as_str() {
        "" => Route::Configurator(key.clone()),
        object => Route::Object(key.clone(), ObjectRef::parse(object)),
    };
    let mut tabs = vec![("Status", status.to_string(), route.is_live())];
    if options.reachable_recordings().is_some() {
        tabs.push((
            "Runs",
            Route::Runs(key.clone()).with("object", &object),
            matches!(route, Route::Runs(_) | Route::Run(..)),
        ));
    }
    if options.reachable_planner().is_some() {
        tabs.push((
            "Plan",
            Route::Plan(key.clone()).with("object", &object),
            matches!(route, Route::Plan(_)),
        ));
    }
    html! {
        @if tabs.len() > 1 {
            nav.tabs aria-label="Views" data-key="tabs" {
                @for (label, link, is_current) in tabs { a href=(link) aria-current=[is_current.then_some("page")] { (label) } }
            }
        }
    }
}

fn banners(reader: &Reader) -> Markup {
    let gaps = reader.gaps();
    // These pages list the proven doubts among their causes.
    let has_causes = match reader.route.configurator() {
        Some(key) => reader.route.is_live() && reader.configurators.contains_key(key),
        None => !reader.configurators.is_empty(),
    };
    let mut doubts = reader.page_doubts();
    doubts.retain(|doubt| !(has_causes && doubt.is_proven()) && reader.outage.is_none());
    html! {
        @if let Some(reason) = &reader.outage {
            div.banner.bad role="alert" data-key="outage" {
                (Tone::Bad.icon())
                p { strong { "The cluster is unreachable. " } "This page shows the last known state, and the console retries: " (reason) }
            }
        } @else if !gaps.is_empty() {
            div.banner.waiting data-key="gaps" {
                (Tone::Waiting.icon())
                p { strong { "This page is incomplete." } @for gap in &gaps { " " (gap) } }
            }
        }
        @for doubt in &doubts {
            div.banner.waiting data-key=(hosts::reason(doubt)) {
                (Tone::Waiting.icon())
                p { strong { "The states may be outdated: " } (hosts::message(doubt)) "." }
            }
        }
        @if let Some(reason) = reader.standstill() {
            div.banner.waiting data-key="standstill" {
                (Tone::Waiting.icon())
                p { strong { "The states of objects may be outdated: " } (reason) "." }
            }
        }
        @if reader.app.options.is_snapshot {
            div.banner.active data-key="snapshot" { p { "This is a read-only snapshot, because no host ran on the data folder when the console started." } }
        }
        @if let Some(message) = describe_outcome(reader.query.get("done")) {
            div.banner.good data-key="done" { (Tone::Good.icon()) p { (message) } }
        }
    }
}
