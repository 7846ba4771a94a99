//! Remedies and guidance. Tenants write guidance, so HTML, links and images stay text.

use maud::{Markup, html};
use pulldown_cmark::{Event, Parser, Tag};

/// The nesting beyond which the text loses its structure.
const MAX_DEPTH: usize = 16;

pub(crate) fn markdown(text: &str) -> Markup {
    html! { div.prose { (children(&mut Parser::new(text), 0)) } }
}

/// Renders events until the end of the current element.
fn children(events: &mut Parser<'_>, depth: usize) -> Markup {
    let (mut parts, mut flattened) = (Vec::new(), 0_usize);
    while let Some(event) = events.next() {
        match event {
            Event::Start(tag) if depth < MAX_DEPTH => {
                parts.push(element(&tag, children(events, depth + 1)))
            }
            Event::Start(_) => flattened += 1,
            Event::End(_) if flattened == 0 => break,
            Event::End(_) => flattened -= 1,
            Event::Code(text) => parts.push(html! { code { (text) } }),
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => {
                parts.push(html! { (text) })
            }
            _ => parts.push(html! { " " }),
        }
    }
    html! { @for part in parts { (part) } }
}

fn element(tag: &Tag<'_>, content: Markup) -> Markup {
    match tag {
        Tag::Paragraph | Tag::HtmlBlock => html! { p { (content) } },
        Tag::Heading { .. } => html! { p { strong { (content) } } },
        Tag::CodeBlock(_) => html! { pre { (content) } },
        Tag::List(Some(start)) => html! { ol start=(start) { (content) } },
        Tag::List(None) => html! { ul { (content) } },
        Tag::Item => html! { li { (content) } },
        Tag::Emphasis => html! { em { (content) } },
        Tag::Strong => html! { strong { (content) } },
        Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. } => {
            html! { (content) " (" code { (dest_url) } ")" }
        }
        _ => content,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_links_and_images_stay_text() {
        assert_eq!(
            markdown("**a** <b> [c](javascript:d) ![e](f.png)").into_string(),
            "<div class=\"prose\"><p><strong>a</strong> &lt;b&gt; c (<code>javascript:d</code>) e (<code>f.png</code>)</p></div>"
        );
    }

    #[test]
    fn deep_nesting_keeps_the_text() {
        let html = markdown(&format!("{} deep\n\nafter", ">".repeat(20_000))).into_string();
        assert!(html.contains("deep<p>after</p>"), "{html}");
    }
}
