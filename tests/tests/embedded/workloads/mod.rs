//! The simulated workloads, compared with the real kube-controller-manager and KWOK (Kubernetes WithOut Kubelet).

mod applications;
mod case;
mod comparison;
mod databases;
mod drains;
mod kubelet;
mod mirror;
mod precedence;
mod related;
mod stages;
mod summary;
