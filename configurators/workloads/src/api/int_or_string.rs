//! Fields that hold a number, a percentage or a name.

use serde::Deserialize;

#[derive(Clone, Deserialize)]
#[serde(untagged)]
pub enum IntOrString {
    Int(i64),
    String(String),
}

impl Default for IntOrString {
    fn default() -> Self {
        Self::Int(0)
    }
}

impl IntOrString {
    /// Returns the number, or the percentage of `total` rounded up.
    pub fn ceil(&self, total: i64) -> i64 {
        self.scaled(total, 99)
    }

    /// Returns the number, or the percentage of `total` rounded down.
    pub fn floor(&self, total: i64) -> i64 {
        self.scaled(total, 0)
    }

    fn scaled(&self, total: i64, rounding: i64) -> i64 {
        match self {
            Self::Int(number) => *number,
            Self::String(text) => {
                let percent: i32 = text.trim_end_matches('%').parse().unwrap_or(0);
                (i64::from(percent) * total + rounding) / 100
            }
        }
    }
}
