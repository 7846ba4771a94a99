//! Says which objects a step of a rollout takes, and what its runs may do to their sets.

/// What a rollout knows about the order of its objects.
#[derive(Debug, Clone, Copy, Default)]
pub struct Order<'a> {
    /// The number of objects, or 0 if nobody has counted them.
    pub objects: u32,
    /// The uids of the objects that come before all others, because an earlier rollout has reached them. The unready ones lead.
    pub first: &'a [String],
    /// The uids of the objects that best show whether the revision works.
    pub witnesses: &'a [String],
}

/// The objects of a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Share<'a> {
    /// The percentage that the hashes of the uids select.
    pub percent: u8,
    /// The uids of the further objects.
    pub named: Vec<&'a str>,
}

impl<'a> Order<'a> {
    /// Returns the objects of the step with this percentage. `number` counts such steps, from 1.
    #[must_use]
    pub fn share(self, percent: u8, number: usize) -> Share<'a> {
        if percent >= 100 {
            let named = Vec::new();
            return Share { percent, named };
        }
        let objects = usize::try_from(self.objects).unwrap_or(usize::MAX);
        let size = objects.saturating_mul(percent.into()).div_ceil(100);
        let first = self.first.iter().take(size.max(number));
        let taken = first.len();
        let used = (taken * 100).checked_div(objects).unwrap_or(0);
        let witnesses = self.witnesses.iter().filter(|it| !self.first.contains(it));
        let named = first.chain(witnesses.take(number.saturating_sub(taken)));
        Share {
            percent: percent.saturating_sub(u8::try_from(used).unwrap_or(u8::MAX)),
            named: named.map(String::as_str).collect(),
        }
    }
}

/// How far the revision of a run has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trial {
    /// It is the stable revision.
    Over,
    /// It is a canary without steps, which destroys nothing.
    Canary,
    /// A step has given it to the object.
    Step,
    /// The last step has given it to all objects.
    LastStep,
}

impl Trial {
    /// Returns whether a set prunes. One that `prunes_early` cannot become ready otherwise, so it does once nobody can move back.
    #[must_use]
    pub const fn prunes(self, prunes_early: bool) -> bool {
        matches!(
            (self, prunes_early),
            (Self::Over, _) | (Self::LastStep, true)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_keeps_its_size_and_takes_the_objects_of_an_earlier_rollout_first() {
        let uids = |text: &str| Vec::from_iter(text.chars().map(String::from));
        let witnesses = uids("aXY");
        for (first, percent, number, expected) in [
            ("", 10, 1, "10 a"),
            ("", 50, 2, "50 aX"),
            ("abc", 10, 1, "0 ab"),
            ("abc", 50, 2, "35 abc"),
            ("a", 1, 1, "0 a"),
            ("a", 2, 2, "0 aX"),
            ("abc", 100, 3, "100 "),
        ] {
            let order = Order {
                objects: 20,
                first: &uids(first),
                witnesses: &witnesses,
            };
            let Share { percent, named } = order.share(percent, number);
            assert_eq!(format!("{percent} {}", named.concat()), expected);
        }
    }
}
