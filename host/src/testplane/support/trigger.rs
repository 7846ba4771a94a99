//! Decides which rule affects a request, for the faults of tests and for the faults and responses of scenarios.

/// A rule that affects some of the requests that it matches.
#[derive(Debug, Clone)]
pub struct Trigger<R> {
    /// The description of the requests and of the effect.
    pub rule: R,
    after: u32,
    times: Option<u32>,
    hits: u32,
}

impl<R> Trigger<R> {
    /// Creates a trigger that lets `after` requests pass, and then affects `times` requests. `None` means unlimited.
    pub fn new(rule: R, after: u32, times: Option<u32>) -> Self {
        Self {
            rule,
            after,
            times,
            hits: 0,
        }
    }

    /// Counts a request for each trigger that matches it, and returns the rule of the first one that is due.
    pub fn fire<'a>(
        triggers: impl IntoIterator<Item = &'a mut Self>,
        matches: impl Fn(&R) -> bool,
    ) -> Option<&'a R>
    where
        R: 'a,
    {
        let mut fired = None;
        for trigger in triggers
            .into_iter()
            .filter(|trigger| matches(&trigger.rule))
        {
            if trigger.after > 0 {
                trigger.after -= 1;
            } else if fired.is_none() && trigger.times != Some(trigger.hits) {
                trigger.hits = trigger.hits.saturating_add(1);
                fired = Some(&trigger.rule);
            }
        }
        fired
    }

    /// Returns the number of requests that the trigger has affected.
    pub fn hits(&self) -> u32 {
        self.hits
    }
}
