//! Makes each secure number of a call depend on what the call has found before it.
//!
//! A retry may skip a draw because it finds what the last attempt has made. The next draw must then not get the skipped number. A
//! suspended handler is called again from its start with further answers, so each draw keeps the salt with which it first happened.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The salts of one attempt of a handler, in all its rounds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Salts {
    /// The salt of the next new draw.
    current: Option<String>,
    /// For the draws of each length: the number of the last one that has each salt.
    fixed: BTreeMap<usize, Vec<(u64, Option<String>)>>,
}

impl Salts {
    /// Sets the salt of the draws that no round has made yet. Without one, a draw has its plain number.
    pub fn set_current(&mut self, salt: Option<String>) {
        self.current = salt;
    }

    /// Returns whether all draws have their plain numbers.
    pub(crate) const fn is_plain(&self) -> bool {
        self.current.is_none()
    }

    /// Returns the salt of the draw with this length and this number.
    pub(crate) fn of_draw(&mut self, length: usize, number: u64) -> Option<String> {
        let fixed = self.fixed.entry(length).or_default();
        if let Some((_, salt)) = fixed.iter().find(|(last, _)| number <= *last) {
            return salt.clone();
        }
        fixed.pop_if(|(_, salt)| *salt == self.current);
        fixed.push((number, self.current.clone()));
        self.current.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_draw_keeps_the_salt_of_its_first_round() {
        let mut salts = Salts::default();
        let mut round = |salt: &str, draws: u64| {
            salts.set_current(Some(salt.to_owned()).filter(|salt| !salt.is_empty()));
            String::from_iter((1..=draws).map(|it| salts.of_draw(16, it).unwrap_or("-".into())))
        };
        assert_eq!(round("", 1), "-");
        assert_eq!(round("a", 3), "-aa");
        assert_eq!(round("b", 3), "-aa");
        assert_eq!(round("c", 4), "-aac");
    }
}
