//! An ordinary controller of Sites, as phases and as a straight-line handler. It takes no precautions, so it is only right if the host keeps
//! its guarantees.
#![allow(missing_docs, reason = "generated bindings")]

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Accepts, Cluster, Handler, HandlerError, Input, Output, reconciler};

use crate::site::Site;

mod site;

configurator_sdk::module! {
    handlers: [
        reconciler!(reconcile),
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
    site.write(cluster.input(), &results, Output::new())
}

fn read(input: &Input) -> Result<Output, HandlerError> {
    for_each(input, |site, output| Ok(output.with_requests(site.reads())))
}

fn write(input: &Input) -> Result<Output, HandlerError> {
    for_each(input, |site, output| {
        let mut results = Vec::new();
        for read in site.reads() {
            results.push(input.result(&read.request_name)?.clone());
        }
        site.write(input, &results, output)
    })
}

fn clean(input: &Input) -> Result<Output, HandlerError> {
    for_each(input, |site, output| {
        Ok(output.request(site.request("clean", CONFIG_MAP.delete(site.child("copy")))))
    })
}

fn for_each(
    input: &Input,
    add: impl Fn(Site, Output) -> Result<Output, HandlerError>,
) -> Result<Output, HandlerError> {
    let mut objects = input.objects().iter();
    objects.try_fold(Output::new().parallel(), |output, object| {
        add(object.parse()?, output)
    })
}

#[cfg(feature = "secure")]
wit_bindgen::generate!({
    inline: "package wasi:random@0.2.0; interface random { get-random-u64: func() -> u64; } world secure { import random; }",
});

fn secure_number(_input: &Input) -> u64 {
    #[cfg(feature = "secure")]
    return wasi::random::random::get_random_u64();
    #[cfg(not(feature = "secure"))]
    _input.context.seed
}
