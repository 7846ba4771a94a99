//! Tables, and their pages.

use maud::{Markup, html};

use crate::reader::Reader;

/// The number of rows on a page.
const PAGE_SIZE: usize = 50;

/// Returns a table. `cells` renders the cells of one row.
pub(crate) fn table<T>(columns: &[&str], rows: &[T], cells: impl Fn(&T) -> Markup) -> Markup {
    if rows.is_empty() {
        return html! { p.empty { "Nothing to show." } };
    }
    html! {
        div.scroll tabindex="0" {
            table {
                thead { tr { @for column in columns { th scope="col" { (column) } } } }
                tbody { @for row in rows { tr { (cells(row)) } } }
            }
        }
    }
}

/// Returns the page of a table that the URL's `parameter` selects, with links to its neighbors.
pub(crate) fn paged<T>(
    reader: &Reader,
    parameter: &str,
    columns: &[&str],
    rows: &[T],
    cells: impl Fn(&T) -> Markup,
) -> Markup {
    let last = rows.len().div_ceil(PAGE_SIZE);
    let page = reader.query.position(parameter, last);
    let shown = rows.chunks(PAGE_SIZE).nth(page - 1).unwrap_or_default();
    let skipped = (page - 1) * PAGE_SIZE;
    html! {
        div id=(parameter) { (table(columns, shown, cells)) }
        @if last > 1 {
            div.pager {
                span.muted { (skipped + 1) "–" (skipped + shown.len()) " of " (rows.len()) }
                @if page > 1 { a.button rel="prev" href={ (reader.link(parameter, page - 1)) "#" (parameter) } { "Previous" } }
                @if page < last { a.button rel="next" href={ (reader.link(parameter, page + 1)) "#" (parameter) } { "Next" } }
            }
        }
    }
}
