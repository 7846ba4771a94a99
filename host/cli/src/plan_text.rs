//! Shows the preview of `configurator plan` or `configurator undo` on a terminal.

use std::collections::BTreeMap;
use std::fmt;

use configurator_core::count::counted;
use configurator_host::preview::{Change, ChangeAction, OwnerPreview, Preview};
use serde_json::Value;

use crate::escape::Escaped;
use crate::style::{BAD, FAINT, GOOD, NAME, Style, WAITING};

/// A preview as text with ANSI colors. The text omits watched objects that have nothing to show.
pub struct PlanText<'a> {
    /// The preview.
    pub preview: &'a Preview,
    /// True if the text also shows the fields of new objects.
    pub is_wide: bool,
}

impl PlanText<'_> {
    fn write_owner(&self, f: &mut fmt::Formatter<'_>, preview: &OwnerPreview) -> fmt::Result {
        let OwnerPreview {
            owner,
            irreversible,
            changes,
            notes,
            errors,
        } = preview;
        if changes.is_empty() && notes.is_empty() && errors.is_empty() {
            return Ok(());
        }
        writeln!(f, "{NAME}{} {}{NAME:#}", self.preview.kind, Escaped(owner))?;
        write_lines(f, BAD, "cannot be restored", irreversible)?;
        changes
            .iter()
            .try_for_each(|change| self.write_change(f, change))?;
        write_lines(f, WAITING, "note", notes)?;
        write_lines(f, BAD, "error", errors)
    }

    fn write_change(&self, f: &mut fmt::Formatter<'_>, change: &Change) -> fmt::Result {
        let (style, verb) = style_and_verb(change.action);
        let approximate = change
            .approximate
            .map(|reason| format!("; approximate: {reason}"))
            .unwrap_or_default();
        writeln!(
            f,
            "  {style}{verb:7}{style:#} {} {FAINT}({}{approximate}){FAINT:#}",
            Escaped(&change.object),
            Escaped(&change.reason)
        )?;
        if change.action == ChangeAction::Create && !self.is_wide {
            return Ok(());
        }
        let display = |value: &Option<Value>| {
            Escaped(
                value
                    .as_ref()
                    .map_or_else(|| "(absent)".to_owned(), Value::to_string),
            )
        };
        change.fields.iter().try_for_each(|field| {
            writeln!(
                f,
                "            {}: {} → {}",
                Escaped(&field.path),
                display(&field.before),
                display(&field.after)
            )
        })
    }
}

impl fmt::Display for PlanText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&crate::style::render(&self.styled()))
    }
}

impl PlanText<'_> {
    /// Returns the text before its styles are rendered.
    pub(crate) fn styled(&self) -> String {
        fmt::from_fn(|f| self.write(f)).to_string()
    }

    fn write(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let owners = &self.preview.owners;
        owners
            .iter()
            .try_for_each(|owner| self.write_owner(f, owner))?;
        let mut counts = BTreeMap::<ChangeAction, usize>::new();
        for change in self.preview.writes() {
            *counts.entry(change.action).or_default() += 1;
        }
        let mut parts: Vec<String> = counts
            .into_iter()
            .map(|(action, count)| format!("{count} to {}", style_and_verb(action).1))
            .collect();
        match owners
            .iter()
            .filter(|owner| !owner.errors.is_empty())
            .count()
        {
            0 if parts.is_empty() => parts.push("no changes".to_owned()),
            0 => {}
            failing => parts.push(format!("{failing} failing")),
        }
        let count = counted(owners.len(), "owner");
        writeln!(f, "Plan for {count}: {}.", parts.join(", "))?;
        if self.preview.is_truncated {
            writeln!(
                f,
                "{WAITING}There are more owners. Raise --limit to see them.{WAITING:#}"
            )?;
        }
        Ok(())
    }
}

fn write_lines(
    f: &mut fmt::Formatter<'_>,
    style: Style,
    label: &str,
    texts: &[String],
) -> fmt::Result {
    texts.iter().try_for_each(|text| {
        let lines: Vec<String> = text.lines().map(|line| Escaped(line).to_string()).collect();
        writeln!(f, "  {style}{label}:{style:#} {}", lines.join("\n    "))
    })
}

const fn style_and_verb(action: ChangeAction) -> (Style, &'static str) {
    match action {
        ChangeAction::Create => (GOOD, "create"),
        ChangeAction::Update => (WAITING, "update"),
        ChangeAction::Adopt => (WAITING, "adopt"),
        ChangeAction::Delete => (BAD, "delete"),
        ChangeAction::Release => (WAITING, "release"),
        ChangeAction::Send => (WAITING, "send"),
        ChangeAction::Wait => (FAINT, "wait"),
    }
}
