//! Generates machines from random bytes.

use super::*;

pub const PHASES: [&str; 3] = ["P0", "P1", "P2"];

/// The random bytes that drive the generator. Once they run out, it picks the simplest option.
pub struct Bytes<'a>(pub &'a [u8]);

impl Bytes<'_> {
    pub fn next(&mut self, limit: u8) -> u8 {
        let (first, rest) = self.0.split_first().unwrap_or((&0, &[]));
        self.0 = rest;
        first % limit
    }

    pub fn node(&mut self, name: String, depth: u8) -> Node {
        let kind = match self.next(if depth == 0 { 3 } else { 9 }) {
            0 | 1 => NodeKind::Leaf {
                handler: name.as_str().into(),
                once: false,
            },
            2 => NodeKind::Leaf {
                handler: name.as_str().into(),
                once: true,
            },
            kind => {
                let count = match self.next(12) {
                    0 => 0,
                    count => 1 + count % 3,
                };
                let children = (0..count)
                    .map(|number| self.node(format!("n{number}"), depth - 1))
                    .collect();
                match kind {
                    3 | 4 => NodeKind::Serial(children),
                    5..=7 => NodeKind::Parallel(children),
                    _ => NodeKind::Flow(Arc::new(Flow {
                        name: format!("flow-{name}"),
                        recover_from: match self.next(2) {
                            0 => RecoverFrom::FailedStep,
                            _ => RecoverFrom::FirstStep,
                        },
                        when_unfinished: match self.next(3) {
                            0 => WhenUnfinished::Finish,
                            1 => WhenUnfinished::Cancel,
                            _ => WhenUnfinished::Refuse,
                        },
                        steps: children,
                    })),
                }
            }
        };
        let threshold = Some(u32::from(self.next(6))).filter(|limit| (1..=3).contains(limit));
        let delay = Some(u64::from(self.next(8))).filter(|delay| (1..=3).contains(delay));
        let timeout = Some(u64::from(self.next(16))).filter(|span| (1..=3).contains(span));
        Node {
            timeout: timeout.map(|span| Duration::from_secs(10 * span)),
            ..with_retry(Node::new(name, kind), threshold, delay)
        }
    }

    pub fn machine(&mut self) -> Machine {
        let to = |bytes: &mut Self| match bytes.next(7) {
            0 => "",
            1 => "P0",
            2 => "P1",
            3 => "P2",
            4 => "End",
            _ => "Rest",
        };
        let mut phases = Vec::new();
        for name in PHASES {
            let tree = match self.next(20) {
                1 => None,
                _ => Some(self.node(name.to_owned(), 3)),
            };
            let (on_done, on_error) = (to(self), to(self));
            phases.push(active(name, tree, on_done, on_error));
        }
        phases.push(stable("Rest", &[("0", "P1"), ("1", "P2")]));
        phases.push(terminal("End"));
        let code = |name: &str, remedy| {
            let guidance = String::new();
            (name.to_owned(), ErrorCode { guidance, remedy })
        };
        let fix = Remedy::Handler {
            handler: "fix".into(),
            attempts: 2,
        };
        let mut machine = machine(phases);
        machine.requeue_after = Duration::from_secs(7);
        machine.error_codes = [code("by hand", Remedy::Manual), code("fixable", fix)].into();
        machine
    }
}
