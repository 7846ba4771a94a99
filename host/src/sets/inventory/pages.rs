//! Distributes the members of an inventory over its pages.
//!
//! An *inventory* lists the *members* of a desired set, which are objects, keys and secrets. Each *page* is one `ObjectSet`.

use std::collections::HashMap;

use configurator_core::graph::member::MemberKey;

/// The maximum number of members per page.
pub(super) const PAGE_SIZE: usize = 500;

/// The page of each member. A member stays on its page, so that a change to one member writes one page.
///
/// While one page suffices, the host does not track the mapping.
#[derive(Debug, Clone, Default)]
pub(super) struct Pages {
    by_member: HashMap<MemberKey, usize>,
}

impl Pages {
    /// Returns whether the host tracks the page of each member.
    pub(super) fn is_tracked(&self) -> bool {
        !self.by_member.is_empty()
    }

    /// Records the members of a page.
    pub(super) fn track<'a>(&mut self, page: usize, members: impl Iterator<Item = &'a MemberKey>) {
        self.by_member
            .extend(members.map(|member| (member.clone(), page)));
    }

    /// Assigns each new member to the first page that has room. Returns the members of each page, for at least `pages` pages.
    pub(super) fn distribute<'a, M>(
        &mut self,
        members: Vec<(&'a MemberKey, M)>,
        pages: usize,
    ) -> Vec<Vec<(&'a MemberKey, M)>> {
        let mut distributed: Vec<Vec<(&MemberKey, M)>> = Vec::new();
        distributed.resize_with(pages.max(1), Vec::new);
        if !self.is_tracked() && members.len() <= PAGE_SIZE && pages <= 1 {
            return vec![members];
        }
        let mut unassigned = Vec::new();
        for (key, member) in members {
            match self
                .by_member
                .get(key)
                .and_then(|page| distributed.get_mut(*page))
            {
                Some(page) => page.push((key, member)),
                None => unassigned.push((key, member)),
            }
        }
        let mut page = 0;
        for (key, member) in unassigned {
            while distributed
                .get(page)
                .is_some_and(|page| page.len() >= PAGE_SIZE)
            {
                page += 1;
            }
            if page == distributed.len() {
                distributed.push(Vec::new());
            }
            if let Some(found) = distributed.get_mut(page) {
                found.push((key, member));
            }
        }
        self.by_member.clear();
        for (page, members) in distributed.iter().enumerate() {
            self.track(page, members.iter().map(|(key, _)| *key));
        }
        distributed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(names: std::ops::Range<usize>) -> Vec<MemberKey> {
        let key = |name: usize| MemberKey::Kubernetes {
            group: String::new(),
            kind: "ConfigMap".to_owned(),
            namespace: "shop".to_owned(),
            name: format!("{name:04}"),
        };
        names.map(key).collect()
    }

    fn sizes(pages: &mut Pages, keys: &[MemberKey], page_count: usize) -> Vec<usize> {
        let members = keys.iter().map(|key| (key, ())).collect();
        let distributed = pages.distribute(members, page_count);
        distributed.iter().map(Vec::len).collect()
    }

    #[test]
    fn one_page_is_enough_for_few_members() {
        let mut pages = Pages::default();
        assert_eq!(sizes(&mut pages, &keys(0..PAGE_SIZE), 1), [PAGE_SIZE]);
        assert!(!pages.is_tracked());
    }

    #[test]
    fn members_stay_on_their_pages() {
        let mut pages = Pages::default();
        pages.track(0, keys(0..PAGE_SIZE).iter());
        assert_eq!(sizes(&mut pages, &keys(0..1200), 1), [500, 500, 200]);
        // 100 members leave the first page and 150 are added. The new members fill the gaps first.
        let mut changed = keys(100..1200);
        changed.extend(keys(2000..2150));
        assert_eq!(sizes(&mut pages, &changed, 3), [500, 500, 250]);
        assert_eq!(sizes(&mut pages, &keys(600..700), 3), [0, 100, 0]);
        assert_eq!(sizes(&mut pages, &[], 3), [0, 0, 0]);
    }
}
