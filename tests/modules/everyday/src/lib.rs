//! An ordinary controller of Sites, as phases and as a straight-line handler. It takes no precautions, so it is only right if the host keeps
//! its guarantees.

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{
    Accepts, Cluster, Handler, HandlerError, Input, Output, Trigger, reconciler,
};

use crate::account::{
    account, close, listing, login, look, make, retire, rewrite, sign_up, sign_up_both,
};
use crate::app::{app, farewell};
use crate::database::{database, drop_record};
use crate::site::Site;
use crate::upgrade::{doubt, install, notice, upgrade};

mod account;
mod app;
mod database;
mod reach;
mod site;
mod upgrade;

configurator_sdk::module! {
    handlers: [
        reconciler!(reconcile),
        reconciler!(app),
        reconciler!(farewell),
        reconciler!(database),
        reconciler!(drop_record),
        reconciler!(account),
        reconciler!(close),
        reconciler!(retire),
        reconciler!(login),
        reconciler!(sign_up),
        reconciler!(sign_up_both),
        reconciler!(listing),
        reconciler!(rewrite),
        reconciler!(look),
        reconciler!(make),
        reconciler!(upgrade),
        reconciler!(install),
        reconciler!(notice),
        reconciler!(doubt),
        Handler::new("read", read).accepts(Accepts::Either),
        Handler::new("write", write).accepts(Accepts::Either),
        Handler::new("clean", clean).accepts(Accepts::Either),
    ],
}

fn reconcile(site: Site, cluster: &Cluster) -> Result<Output, HandlerError> {
    let mut results = Vec::new();
    for read in site.reads() {
        results.push(cluster.read(read.operation)?);
    }
    for request in reach::requests(&site)? {
        reach::check(&cluster.send_request(request)?)?;
    }
    site.write(cluster.input(), cluster.trigger(), &results, Output::new())
}

fn read(input: &Input) -> Result<Output, HandlerError> {
    for_each(input, |site, _, output| {
        Ok(output
            .with_requests(site.reads())
            .with_requests(reach::requests(&site)?))
    })
}

fn write(input: &Input) -> Result<Output, HandlerError> {
    for_each(input, |site, trigger, output| {
        let mut results = Vec::new();
        for read in site.reads() {
            results.push(input.result(&read.request_name)?.clone());
        }
        if site.spec.reach.is_some() {
            for purpose in reach::PURPOSES {
                reach::check(input.result(&format!("{}/{purpose}", site.metadata.name))?)?;
            }
        }
        site.write(input, trigger, &results, output)
    })
}

fn clean(input: &Input) -> Result<Output, HandlerError> {
    for_each(input, |site, _, output| {
        Ok(output.request(site.request("clean", CONFIG_MAP.delete(site.child("copy")))))
    })
}

fn for_each(
    input: &Input,
    add: impl Fn(Site, Trigger, Output) -> Result<Output, HandlerError>,
) -> Result<Output, HandlerError> {
    let mut objects = input.objects().iter().zip(input.triggers());
    objects.try_fold(Output::new().parallel(), |output, (object, trigger)| {
        add(object.parse()?, trigger, output)
    })
}
