//! The pages. Each is a function of its URL and of the data that its reader returns.

mod comparison;
mod configurator;
pub(crate) mod layout;
mod member;
mod object;
mod object_list;
mod overview;
mod phases;
mod plan;
pub(crate) mod run;
mod runs;
mod set;
mod steps;
mod timeline;

pub(crate) use self::set::tone as set_tone;
use futures::future::BoxFuture;

use self::layout::Page;
use crate::Error;
use crate::reader::Reader;
use crate::route::Route;

pub(crate) fn render(reader: &Reader) -> BoxFuture<'_, Result<Page, Error>> {
    match &reader.route {
        Route::Overview => Box::pin(async move { Ok(overview::page(reader)) }),
        Route::Configurator(key) => Box::pin(configurator::page(reader, key)),
        Route::Object(key, object) => Box::pin(object::page(reader, key, object)),
        Route::Member(key, owner, name) => Box::pin(member::page(reader, key, owner, name)),
        Route::Runs(key) => Box::pin(runs::page(reader, key)),
        Route::Run(key, file) => Box::pin(run::page(reader, key, file)),
        Route::Plan(key) => Box::pin(plan::page(reader, key)),
    }
}
