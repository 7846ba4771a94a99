//! Keeps a user in an HTTP API for each Account, with a generated password in a Secret.

mod account;

use configurator_sdk::http::Http;
use configurator_sdk::{Cluster, HandlerError, Output, Request, reconciler};
use serde_json::json;

use crate::account::{Account, Password, User};

fn reconcile(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let (url, role) = (account.url(), &account.spec.role);
    let stored = cluster.send("password", account.password().create())?;
    let password = stored.object::<Password>()?.value;
    let mut response = cluster.fetch(&url)?;
    if response.status == 404 {
        let create = Http::post(url).json(json!({"role": role, "password": password}));
        response = cluster.send("create", create)?.response()?.clone();
    } else if response.error_for_status()?.json::<User>()?.role != *role {
        let update = Http::new("PATCH", url).json(json!({"role": role}));
        response = cluster.send("update", update)?.response()?.clone();
    }
    let status = json!({"id": response.error_for_status()?.json::<User>()?.id});
    Ok(account.publish(&password).status(status))
}

fn cleanup(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    cluster.send("delete", Http::new("DELETE", account.url()))?;
    Ok(Output::new().request(Request::new("password", account.password().delete())))
}

configurator_sdk::module! { handlers: [reconciler!(reconcile), reconciler!(cleanup)] }
