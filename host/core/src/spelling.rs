//! The names of options in the language of a handler.

/// The options that messages name, as the contract spells them.
const OPTIONS: [&str; 13] = [
    "allow-empty",
    "depends-on",
    "failed-when",
    "group-by",
    "ignored-paths",
    "on-conflict",
    "on-delete",
    "on-error",
    "on-existing",
    "on-immutable",
    "pre-terminate",
    "ready-when",
    "termination-policy",
];

/// The way in which an SDK joins the words of an option.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Spelling {
    /// `on-delete`.
    #[default]
    Contract,
    /// `on_delete`.
    Snake,
    /// `onDelete`.
    Camel,
}

impl Spelling {
    /// Rewrites each option that a message of the host has in backticks.
    pub fn apply(self, message: &mut String) {
        if self == Self::Contract || !message.contains('`') {
            return;
        }
        for option in OPTIONS {
            let (first, second) = option.split_once('-').unwrap_or_default();
            let (initial, rest) = second.split_at(1);
            let spelled = match self {
                Self::Camel => format!("`{first}{}{rest}`", initial.to_uppercase()),
                _ => format!("`{first}_{second}`"),
            };
            *message = message.replace(&format!("`{option}`"), &spelled);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_options_in_backticks_change() {
        for (spelling, option) in [
            (Spelling::Contract, "on-existing"),
            (Spelling::Snake, "on_existing"),
            (Spelling::Camel, "onExisting"),
        ] {
            let text = |option| format!("on-existing exists; set `{option}` to `create-only`");
            let mut message = text("on-existing");
            spelling.apply(&mut message);
            assert_eq!(message, text(option));
        }
    }
}
