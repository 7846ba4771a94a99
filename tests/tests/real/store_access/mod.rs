//! Certificates, logins and proxies for etcd, Vault and registries.

mod etcd;
mod proxies;
