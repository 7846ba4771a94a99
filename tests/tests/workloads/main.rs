//! The simulated workloads, compared with the real kube-controller-manager and KWOK (Kubernetes WithOut Kubelet).

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod applications;
mod case;
mod comparison;
mod databases;
mod kubelet;
mod mirror;
mod precedence;
mod related;
mod stages;
mod summary;
