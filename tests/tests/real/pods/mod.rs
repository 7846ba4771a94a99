//! The hosts in real Pods, with the Helm chart and the printed roles, and workloads in real containers.

mod causes;
mod charts;
mod confinement;
mod containers;
mod kept_rows;
mod logins;
mod migrations;
mod node;
mod postgres;
mod prunes;
mod releases;
mod tutorials;
mod twins;
mod upgrades;
mod webhooks;
