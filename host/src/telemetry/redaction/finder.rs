//! Finds many texts in one pass, with an Aho-Corasick automaton that gets a state only when a search reaches it.
//!
//! The crate `aho-corasick` builds all states in advance, which takes hundreds of megabytes for one large secret. Its DFA also takes
//! quadratic time to build for a repetitive needle, and its leftmost searches read a text repeatedly.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};

use configurator_background::pause::pause_if_due;

/// The state for the empty prefix.
const ROOT: u32 = 0;
/// The number of bytes that a background job searches between two pauses.
const PAUSE_INTERVAL: usize = 1 << 14;

/// A set of needles. All searches together take at most a few steps for each byte of their texts and of the needles.
pub(crate) struct Finder {
    /// The needles in order, so that those with a common prefix are adjacent.
    needles: Vec<String>,
    states: Mutex<Vec<State>>,
}

/// A prefix of some needles. A link to [`ROOT`] ends a list.
#[derive(Clone, Copy, Default)]
struct State {
    length: u32,
    last_byte: u8,
    /// The range of the needles with this prefix.
    first: u32,
    end: u32,
    /// The longest proper suffix that is a state.
    fallback: u32,
    /// The longest suffix that is a whole needle.
    matched: u32,
    child: u32,
    sibling: u32,
}

impl Finder {
    /// Creates a finder. The index of a needle is its position in the set.
    pub(crate) fn new(needles: BTreeSet<String>) -> Self {
        Self {
            needles: Vec::from_iter(needles),
            states: Mutex::default(),
        }
    }

    pub(crate) fn needles(&self) -> &[String] {
        &self.needles
    }

    /// Reports the index and the range of the longest needle that ends at each position, in order. The ranges may overlap.
    pub(crate) fn find(&self, text: &[u8], mut on_match: impl FnMut(usize, Range<usize>)) {
        self.search(text, |_, state, end| {
            on_match(state.first as usize, end - state.length as usize..end)
        });
    }

    pub(crate) fn is_match(&self, text: &[u8]) -> bool {
        let mut is_match = false;
        self.find(text, |_, _| is_match = true);
        is_match
    }

    /// Returns the indexes of all needles that occur in a text.
    pub(super) fn occurring(&self, text: &str) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        self.search(text.as_bytes(), |automaton, mut state, _| {
            while state.length > 0 && found.insert(state.first as usize) {
                state = automaton.get(automaton.get(state.fallback).matched);
            }
        });
        found
    }

    fn states(&self) -> MutexGuard<'_, Vec<State>> {
        self.states.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn search(&self, text: &[u8], mut on_match: impl FnMut(&Automaton<'_>, State, usize)) {
        if self.needles.is_empty() {
            return;
        }
        // Take the states, so that an async thread never waits for the search of a background job.
        let mut states = std::mem::take(&mut *self.states());
        if states.is_empty() {
            states.push(State {
                end: self.needles.len() as u32,
                ..State::default()
            });
        }
        let mut automaton = Automaton {
            needles: &self.needles,
            states,
        };
        let mut current = ROOT;
        for (byte, end) in text.iter().zip(1_usize..) {
            current = automaton.next(current, *byte);
            match automaton.get(current).matched {
                ROOT => {}
                matched => on_match(&automaton, automaton.get(matched), end),
            }
            if end.is_multiple_of(PAUSE_INTERVAL) {
                pause_if_due();
            }
        }
        *self.states() = automaton.states;
    }
}

struct Automaton<'a> {
    needles: &'a [String],
    states: Vec<State>,
}

impl Automaton<'_> {
    fn get(&self, id: u32) -> State {
        self.states.get(id as usize).copied().unwrap_or_default()
    }

    /// Returns the state after a byte. Creates it and its fallbacks if they are missing.
    fn next(&mut self, mut id: u32, byte: u8) -> u32 {
        let mut missing = Vec::new();
        let existing = loop {
            let state = self.get(id);
            if let Some(needles) = self.continuing(state, byte) {
                match self.child(state, byte) {
                    ROOT => missing.push((id, needles)),
                    child => break child,
                }
            }
            if id == ROOT {
                break ROOT;
            }
            id = state.fallback;
        };
        missing
            .into_iter()
            .rfold(existing, |fallback, (parent, needles)| {
                self.add(parent, byte, needles, fallback)
            })
    }

    /// Returns the needles in which this byte follows the prefix, if there are any.
    fn continuing(&self, state: State, byte: u8) -> Option<Range<u32>> {
        let needles = self.needles.get(state.first as usize..state.end as usize)?;
        let following = |needle: &String| needle.as_bytes().get(state.length as usize).copied();
        let first = needles.partition_point(|needle| following(needle) < Some(byte));
        (following(needles.get(first)?)? == byte).then(|| {
            let end = needles.partition_point(|needle| following(needle) <= Some(byte));
            state.first + first as u32..state.first + end as u32
        })
    }

    fn child(&self, state: State, byte: u8) -> u32 {
        let mut id = state.child;
        while id != ROOT && self.get(id).last_byte != byte {
            id = self.get(id).sibling;
        }
        id
    }

    fn add(&mut self, parent: u32, last_byte: u8, needles: Range<u32>, fallback: u32) -> u32 {
        let id = self.states.len() as u32;
        let length = self.get(parent).length + 1;
        let shortest = self.needles.get(needles.start as usize);
        let is_whole = shortest.is_some_and(|needle| needle.len() == length as usize);
        self.states.push(State {
            length,
            last_byte,
            first: needles.start,
            end: needles.end,
            fallback,
            matched: if is_whole {
                id
            } else {
                self.get(fallback).matched
            },
            child: ROOT,
            sibling: self.get(parent).child,
        });
        if let Some(parent) = self.states.get_mut(parent as usize) {
            parent.child = id;
        }
        id
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::backoff::mix;

    use super::*;

    #[test]
    fn searches_agree_with_a_naive_search() {
        let mut seeds = (1..).map(mix);
        let mut word = |max: u64| {
            let bits = seeds.next().unwrap();
            String::from_iter(
                (0..=(bits >> 48) % max).map(|bit| ['a', 'b'][(bits >> bit & 1) as usize]),
            )
        };
        for _ in 0..300 {
            let finder = Finder::new((0..6).map(|_| word(8)).collect());
            let needles = || finder.needles().iter().enumerate();
            for text in [word(40), word(40), word(40)] {
                let mut found = Vec::new();
                finder.find(text.as_bytes(), |index, range| found.push((index, range)));
                let longest = (0..=text.len()).filter_map(|end| {
                    let ending = needles().filter(|(_, needle)| text[..end].ends_with(*needle));
                    let (index, needle) = ending.max_by_key(|(_, needle)| needle.len())?;
                    Some((index, end - needle.len()..end))
                });
                assert_eq!(
                    found,
                    Vec::from_iter(longest),
                    "{:?} in {text}",
                    finder.needles()
                );
                let occurring = needles().filter(|(_, needle)| text.contains(*needle));
                assert_eq!(
                    finder.occurring(&text),
                    occurring.map(|(index, _)| index).collect()
                );
            }
        }
    }

    #[test]
    fn only_a_prefix_that_occurs_gets_a_state_and_only_once() {
        let finder = Finder::new(["a".repeat(1 << 20), "ab".repeat(1 << 19)].into());
        for _ in 0..2 {
            assert!(!finder.is_match("a".repeat(1000).as_bytes()));
            assert_eq!(finder.states().len(), 1001);
        }
    }
}
