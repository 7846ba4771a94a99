//! A linearizability check for a history of calls (Wing and Gong's search, with Lowe's memoization).

use std::collections::HashSet;
use std::fmt::Debug;
use std::hash::Hash;

/// The sequential specification of a store.
pub trait Model: Clone + Default + Eq + Hash {
    type Operation: Clone + Debug;
    type Output: Clone + Debug;

    /// Returns the state after an operation, if the operation may return this result. A `result` of `None` means that the operation
    /// executed, but its result is unknown.
    fn step(&self, operation: &Self::Operation, result: Option<&Self::Output>) -> Option<Self>;
}

/// A call with its start and end time. All times in a history are distinct.
#[derive(Debug, Clone)]
pub struct Call<O, A> {
    pub operation: O,
    pub called: u64,
    pub ended: u64,
    /// The result. If it is `None`, the call either took effect within its interval or never did.
    pub result: Option<A>,
}

type CallOf<M> = Call<<M as Model>::Operation, <M as Model>::Output>;

/// Returns whether the model allows an order of the calls in which each takes effect between its start and end.
pub fn is_linearizable<M: Model>(calls: &[CallOf<M>]) -> bool {
    assert!(calls.len() <= 128, "{} calls", calls.len());
    search(&M::default(), calls, 0, &mut HashSet::new())
}

fn search<M: Model>(
    state: &M,
    calls: &[CallOf<M>],
    done: u128,
    known: &mut HashSet<(u128, M)>,
) -> bool {
    let is_done = |index: usize| done & (1 << index) != 0;
    let remaining = || (0..calls.len()).filter(|index| !is_done(*index));
    // The next call must have started before any remaining call had to finish, and must not have ended before the last chosen call started.
    let Some(first_end) = remaining()
        .filter(|index| calls[*index].result.is_some())
        .map(|index| calls[index].ended)
        .min()
    else {
        return true;
    };
    if !known.insert((done, state.clone())) {
        return false;
    }
    let last_called = (0..calls.len())
        .filter(|index| is_done(*index))
        .map(|index| calls[index].called)
        .max()
        .unwrap_or_default();
    remaining().any(|index| {
        let call = &calls[index];
        call.called <= first_end
            && call.ended >= last_called
            && state
                .step(&call.operation, call.result.as_ref())
                .is_some_and(|next| search(&next, calls, done | 1 << index, known))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A register with one number. The operation `Some` writes it, and `None` reads it.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
    struct Number(u8);

    impl Model for Number {
        type Operation = Option<u8>;
        type Output = u8;

        fn step(&self, operation: &Option<u8>, result: Option<&u8>) -> Option<Self> {
            let next = operation.unwrap_or(self.0);
            result
                .is_none_or(|result| *result == next)
                .then_some(Self(next))
        }
    }

    fn check(calls: &[(Option<u8>, u64, u64, Option<u8>)], expected: bool) {
        let calls: Vec<_> = calls
            .iter()
            .map(|&(operation, called, ended, result)| Call {
                operation,
                called,
                ended,
                result,
            })
            .collect();
        assert_eq!(is_linearizable::<Number>(&calls), expected, "{calls:?}");
    }

    #[test]
    fn an_acknowledged_write_is_read_from_then_on() {
        check(&[(Some(1), 1, 2, Some(1)), (None, 3, 4, Some(1))], true);
        check(&[(Some(1), 1, 2, Some(1)), (None, 3, 4, Some(0))], false);
        // While the write is in progress, both values are valid, but the old one must not follow the new one.
        let write = (Some(1), 1, 6, Some(1));
        check(&[write, (None, 2, 3, Some(0)), (None, 4, 5, Some(1))], true);
        check(
            &[write, (None, 2, 3, Some(1)), (None, 4, 5, Some(0))],
            false,
        );
    }

    #[test]
    fn a_write_with_an_unknown_outcome_may_take_effect_but_not_after_it_ends() {
        let write = (Some(1), 1, 2, None);
        check(&[write, (None, 3, 4, Some(0))], true);
        check(&[write, (None, 3, 4, Some(1))], true);
        check(
            &[write, (None, 3, 4, Some(0)), (None, 5, 6, Some(1))],
            false,
        );
        let open = (Some(1), 1, u64::MAX, None);
        check(&[open, (None, 3, 4, Some(0)), (None, 5, 6, Some(1))], true);
        check(&[open, (None, 3, 4, Some(1)), (None, 5, 6, Some(0))], false);
    }
}
