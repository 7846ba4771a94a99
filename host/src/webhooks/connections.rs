//! Limits the open connections, so that a client with many of them cannot lock the API server out.

use std::collections::BTreeMap;
use std::net::IpAddr;

use tokio_util::sync::CancellationToken;

/// The connections of the server, oldest first.
pub(super) struct Connections {
    limit: usize,
    open: Vec<(IpAddr, CancellationToken)>,
}

impl Connections {
    pub(super) const fn new(limit: usize) -> Self {
        Self {
            limit,
            open: Vec::new(),
        }
    }

    /// Adds a connection, which lasts until either side cancels the token. At the limit, closes the oldest connection of the address that
    /// has the most.
    pub(super) fn add(&mut self, peer: IpAddr) -> CancellationToken {
        if self.open.len() >= self.limit {
            self.open.retain(|(_, closed)| !closed.is_cancelled());
        }
        if self.open.len() >= self.limit {
            let mut by_peer = BTreeMap::new();
            for (index, (peer, _)) in self.open.iter().enumerate() {
                by_peer.entry(*peer).or_insert((0_usize, index)).0 += 1;
            }
            if let Some((_, oldest)) = by_peer.into_values().max() {
                self.open.remove(oldest).1.cancel();
            }
        }
        let closed = CancellationToken::new();
        self.open.push((peer, closed.clone()));
        closed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_with_the_most_connections_loses_its_oldest() {
        let mut connections = Connections::new(4);
        let mut add = |host: u8| connections.add([192, 0, 2, host].into());
        add(3).cancel();
        let closed = [1, 2, 2, 2, 2, 1]
            .map(add)
            .map(|closed| closed.is_cancelled());
        assert_eq!(closed, [false, true, true, false, false, false]);
    }
}
