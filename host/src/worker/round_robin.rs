//! Polls several sources fairly.

use std::task::{Context, Poll};

/// Polls one source. A source without an item wakes the context when it gets one.
pub type Source<'a, T> = &'a mut (dyn FnMut(&mut Context<'_>) -> Poll<T> + Send);

/// Polls sources in turn, starting after the source that was last ready. A source that is always ready therefore delays each item of
/// another source by at most one item. The order depends only on which sources are ready.
#[derive(Debug, Default)]
pub struct RoundRobin {
    first: usize,
}

impl RoundRobin {
    /// Returns the item of the first source that has one.
    pub fn poll<T, const N: usize>(
        &mut self,
        context: &mut Context<'_>,
        mut sources: [Source<'_, T>; N],
    ) -> Poll<T> {
        for step in 0..N {
            let index = (self.first + step) % N;
            if let Some(source) = sources.get_mut(index)
                && let Poll::Ready(item) = source(context)
            {
                self.first = (index + 1) % N;
                return Poll::Ready(item);
            }
        }
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use super::*;

    /// Returns the items of `count` polls, where the sources marked in `ready` are always ready.
    fn poll_items(ready: [bool; 3], count: usize) -> String {
        let mut round_robin = RoundRobin::default();
        let source = |index: usize, name: char| {
            move |_: &mut Context<'_>| match ready[index] {
                true => Poll::Ready(name),
                false => Poll::Pending,
            }
        };
        let items = (0..count).map(|_| {
            let mut context = Context::from_waker(Waker::noop());
            let sources: [Source<'_, char>; 3] = [
                &mut source(0, 'a'),
                &mut source(1, 'b'),
                &mut source(2, 'c'),
            ];
            match round_robin.poll(&mut context, sources) {
                Poll::Ready(name) => name,
                Poll::Pending => '-',
            }
        });
        items.collect()
    }

    #[test]
    fn sources_that_are_always_ready_alternate() {
        assert_eq!(poll_items([true, true, true], 7), "abcabca");
        assert_eq!(poll_items([true, false, true], 5), "acaca");
    }

    #[test]
    fn the_only_ready_source_is_chosen_each_time() {
        assert_eq!(poll_items([false, true, false], 3), "bbb");
        assert_eq!(poll_items([false, false, false], 2), "--");
    }
}
