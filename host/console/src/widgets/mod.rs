//! The parts that pages share. maud escapes every value, and no widget or page turns text into markup.

pub(crate) mod causes;
pub(crate) mod events;
pub(crate) mod forms;
pub(crate) mod graph;
pub(crate) mod markdown;
pub(crate) mod table;

use configurator_core::time::Timestamp;
use maud::{Markup, Render, html};

/// The meaning of a color. Each has its own symbol too.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Tone {
    Bad,
    Waiting,
    Active,
    Idle,
    Good,
}

/// Renders the CSS class.
impl Render for Tone {
    fn render_to(&self, buffer: &mut String) {
        buffer.push_str(match self {
            Self::Bad => "bad",
            Self::Waiting => "waiting",
            Self::Active => "active",
            Self::Idle => "idle",
            Self::Good => "good",
        });
    }
}

impl Tone {
    /// Returns a symbol of 16 by 16 pixels.
    pub(crate) fn icon(self) -> Markup {
        let path = match self {
            Self::Bad => "m5.5 5.5 5 5m0-5-5 5",
            Self::Waiting => "M8 4.5V8l2.3 1.6",
            Self::Active => "m7 5 3 3-3 3",
            Self::Idle => "M5.5 8h5",
            Self::Good => "m5 8.2 2.1 2.1L11 6",
        };
        html! {
            svg class={ "icon " (self) } width="16" height="16" viewBox="0 0 16 16" aria-hidden="true" {
                circle cx="8" cy="8" r="8" {}
                path d=(path) {}
            }
        }
    }

    pub(crate) fn badge(self, text: &str) -> Markup {
        html! { span class={ "badge " (self) } { (self.icon()) (text) } }
    }
}

/// Returns a titled region. `aside` follows the title.
pub(crate) fn card(title: &str, aside: &str, body: Markup) -> Markup {
    html! {
        section.card aria-label=(title) data-key=(title) {
            header { h2 { (title) } span.muted { (aside) } }
            (body)
        }
    }
}

/// Returns a list of labels and values, without the empty values.
pub(crate) fn facts(facts: &[(&str, String)]) -> Markup {
    html! {
        dl.facts {
            @for (label, value) in facts {
                @if !value.is_empty() { dt { (label) } dd { (value) } }
            }
        }
    }
}

/// Returns a row of large numbers. A zero has no color.
pub(crate) fn figures(figures: &[(&str, u64, Tone)]) -> Markup {
    html! {
        dl.figures data-key="figures" {
            @for (label, number, tone) in figures {
                @let tone = if *number == 0 { Tone::Idle } else { *tone };
                div class=(tone) { dt { (label) } dd { (number) } }
            }
        }
    }
}

/// Returns the time since an instant, in its largest unit.
pub(crate) fn age(since: Option<Timestamp>, now: Timestamp) -> Markup {
    let Some(since) = since else { return html! {} };
    let text = match now.since(since).as_secs() {
        seconds @ 0..60 => format!("{seconds} s"),
        seconds @ 60..7200 => format!("{} min", seconds / 60),
        seconds @ 7200..172_800 => format!("{} h", seconds / 3600),
        seconds => format!("{} d", seconds / 86_400),
    };
    html! { time datetime=(since) title=(since) { (text) } }
}

/// Returns at most `length` characters of a text.
pub(crate) fn shortened(text: &str, length: usize) -> String {
    match text.chars().nth(length) {
        None => text.to_owned(),
        Some(_) => text
            .chars()
            .take(length.saturating_sub(1))
            .chain(['…'])
            .collect(),
    }
}

/// Returns the first and the last line of a message, each shortened. A stack trace has its reason in one of them.
pub(crate) fn excerpt(message: &str, length: usize) -> String {
    let mut lines = message
        .trim()
        .lines()
        .map(|line| shortened(line.trim(), length));
    match (lines.next().unwrap_or_default(), lines.next_back()) {
        (first, Some(last)) => format!("{first} … {last}"),
        (first, None) => first,
    }
}
