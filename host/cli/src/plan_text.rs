//! Shows the preview of `configurator plan` or `configurator undo` on a terminal.

use std::fmt;

use configurator_console::queries::plans;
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
        let (style, verb) = (style_of(change.action), plans::verb(change.action));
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
        writeln!(f, "{}", plans::summary(self.preview))?;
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

const fn style_of(action: ChangeAction) -> Style {
    match action {
        ChangeAction::Create => GOOD,
        ChangeAction::Delete => BAD,
        ChangeAction::Wait => FAINT,
        ChangeAction::Update | ChangeAction::Adopt | ChangeAction::Release | ChangeAction::Send => {
            WAITING
        }
    }
}
