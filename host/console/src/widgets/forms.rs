//! Forms. They all work without JavaScript.

use std::collections::BTreeSet;

use maud::{Markup, html};

use crate::actions::{Action, Offer};
use crate::reader::Reader;

/// Returns a button for each action.
pub(crate) fn buttons(reader: &Reader, offers: &[Offer]) -> Markup {
    html! {
        @for offer in offers {
            @let action = offer.action;
            @if offer.question.is_some() {
                form action=(reader.route) data-key={ (action.name()) (offer.subject) } {
                    input type="hidden" name="seen" value=(offer.subject);
                    button name="confirm" value=(action.name()) { (action.label()) }
                }
            } @else {
                @let is_primary = matches!(action, Action::Approve | Action::Resume);
                (submission(reader, offer, html! { button.primary[is_primary] { (action.label()) } }))
            }
        }
    }
}

/// Returns the question of the action that the URL selects.
pub(crate) fn confirmation(reader: &Reader, offers: &[Offer]) -> Option<Markup> {
    let offer = offers
        .iter()
        .find(|offer| offer.action.name() == reader.query.get("confirm"))?;
    let (question, seen) = (offer.question.as_ref()?, reader.query.get("seen"));
    if !seen.is_empty() && seen.parse() != Ok(offer.subject) {
        return Some(html! {
            section.banner.waiting role="alert" data-key="changed" {
                p { "What you were about to confirm has changed. Review this page, and then press the button again." }
                a.button href=(reader.route) { "Back" }
            }
        });
    }
    Some(html! {
        section.banner.waiting aria-label="Confirmation" data-key="confirmation" {
            p { (question) }
            (submission(reader, offer, html! {
                @if offer.action == Action::Skip { input type="text" name="reason" aria-label="Reason" placeholder="Reason" maxlength="200"; " " }
                button { "Confirm" }
            }))
            a.button href=(reader.route) { "Back" }
        }
    })
}

fn submission(reader: &Reader, offer: &Offer, button: Markup) -> Markup {
    html! {
        // With the key, an update never turns a focused button into that of another action.
        form method="post" action=(reader.route) data-key={ (offer.action.name()) (offer.subject) } {
            input type="hidden" name="csrf" value=(reader.app.guard.csrf);
            input type="hidden" name="action" value=(offer.action.name());
            input type="hidden" name="subject" value=(offer.subject);
            (button)
        }
    }
}

/// Returns the form for the parameters `filter` and `state`.
pub(crate) fn filter<'a>(reader: &Reader, states: impl Iterator<Item = &'a str>) -> Markup {
    let mut distinct = BTreeSet::<&str>::new();
    distinct.extend(states);
    html! {
        form.toolbar id="filter" action={ (reader.route) "#filter" } {
            input type="search" name="filter" aria-label="Filter" placeholder="Filter" value=(reader.query.get("filter"));
            (select(reader, "State", "All states", &Vec::from_iter(distinct)))
            @if !reader.query.get("object").is_empty() { input type="hidden" name="object" value=(reader.query.get("object")); }
            button { "Apply" }
        }
    }
}

/// Returns whether a row passes the form of [`filter`].
pub(crate) fn passes(reader: &Reader, state: &str, texts: &[&str]) -> bool {
    ["", state].contains(&reader.query.get("state")) && reader.query.matches(texts)
}

/// Returns a choice for the parameter whose name is the label in lower case.
pub(crate) fn select(reader: &Reader, label: &str, default: &str, values: &[&str]) -> Markup {
    let name = label.to_lowercase();
    let chosen = reader.query.get(&name);
    html! {
        select name=(name) aria-label=(label) {
            option value="" { (default) }
            @for value in values { option data-key=(value) selected[*value == chosen] { (value) } }
            @if !chosen.is_empty() && !values.contains(&chosen) { option data-key=(chosen) selected { (chosen) } }
        }
    }
}
