//! Draws columns of boxes and the arrows between them, as SVG.

use std::collections::HashMap;

use maud::{Markup, html};

use super::{Tone, shortened};

const BOX_HEIGHT: usize = 66;
const ROW_HEIGHT: usize = BOX_HEIGHT + 14;
const COLUMN_GAP: usize = 52;
const MARGIN: usize = 10;
/// The space above the first row.
const TOP: usize = 34;
/// The width of an average character.
const LETTER_WIDTH: usize = 7;
/// The widest graph that stays legible when it shrinks to its card. A wider one scrolls.
const MAX_FITTED_WIDTH: usize = 1350;

pub(crate) struct Graph {
    pub label: &'static str,
    /// The width of a box, in pixels.
    pub box_width: usize,
    pub columns: Vec<Column>,
    /// The drawing omits an arrow if one of its ends is missing.
    pub arrows: Vec<Arrow>,
}

#[derive(Default)]
pub(crate) struct Column {
    /// A column with a title also has a background, and an arrow from the previous column.
    pub title: Option<String>,
    pub vertices: Vec<Vertex>,
}

pub(crate) struct Vertex {
    pub id: String,
    pub kind: String,
    pub name: String,
    pub note: String,
    pub tone: Tone,
    pub link: Option<String>,
}

pub(crate) struct Arrow {
    pub from: String,
    pub to: String,
    pub is_dashed: bool,
}

/// The upper left corner of a box.
type Point = (usize, usize);

impl Graph {
    pub(crate) fn draw(&self) -> Markup {
        let step = self.box_width + COLUMN_GAP;
        let rows = self
            .columns
            .iter()
            .map(|column| column.vertices.len())
            .max()
            .unwrap_or(0);
        let (width, height) = (
            (self.columns.len() * step + 2 * MARGIN).saturating_sub(COLUMN_GAP),
            TOP + rows * ROW_HEIGHT,
        );
        let mut placed = Vec::new();
        for (index, column) in self.columns.iter().enumerate() {
            let vertices = column.vertices.iter().enumerate();
            placed
                .extend(vertices.map(|(row, vertex)| {
                    (vertex, (MARGIN + index * step, TOP + row * ROW_HEIGHT))
                }));
        }
        let points: HashMap<&String, Point> = placed
            .iter()
            .map(|(vertex, point)| (&vertex.id, *point))
            .collect();
        html! {
            div.scroll.graph tabindex="0" {
                svg.fitted[width <= MAX_FITTED_WIDTH] width=(width) height=(height) viewBox={ "0 0 " (width) " " (height) } role="group" aria-label=(self.label) {
                    @for (index, column) in self.columns.iter().enumerate() {
                        @if let Some(title) = &column.title {
                            @let x = index * step;
                            rect.lane x=(x) width=(self.box_width + 2 * MARGIN) height=(height) rx="12" {}
                            text.stage x=(x + MARGIN + 4) y="21" { (title) }
                            @if index > 0 { path.arrow d={ "M" (x - 25) " 17h18m-5-4 5 4-5 4" } {} }
                        }
                    }
                    g {
                        @for arrow in &self.arrows {
                            @if let (Some(from), Some(to)) = (points.get(&arrow.from), points.get(&arrow.to)) {
                                @let (line, tip) = self.route(*from, *to);
                                path.arrow.dashed[arrow.is_dashed] d=(line) {}
                                path.arrow d=(tip) {}
                            }
                        }
                    }
                    @for (vertex, (x, y)) in &placed {
                        g class={ "vertex " (vertex.tone) } transform={ "translate(" (x) " " (y) ")" } data-key=(vertex.id) {
                            @if let Some(link) = &vertex.link { a href=(link) { (self.vertex(vertex)) } } @else { (self.vertex(vertex)) }
                        }
                    }
                }
            }
        }
    }

    /// Returns the paths of a line and of its tip. A line that passes other columns runs between the rows.
    fn route(&self, from: Point, to: Point) -> (String, String) {
        let (x, y, end_x, end_y) = (
            from.0 + self.box_width,
            from.1 + BOX_HEIGHT / 2,
            to.0,
            to.1 + BOX_HEIGHT / 2,
        );
        let (out, between) = (x + COLUMN_GAP / 2, to.1 - (ROW_HEIGHT - BOX_HEIGHT) / 2);
        if from.0 == to.0 {
            return (
                format!("M{x} {y}C{out} {y} {} {end_y} {x} {end_y}", out + MARGIN),
                format!("M{x} {end_y}m6-4-6 4 6 4"),
            );
        }
        if end_x < x {
            let center = end_x + self.box_width / 2;
            return (
                format!("M{x} {y}h{}V{between}H{center}V{}", MARGIN - 2, to.1),
                format!("M{center} {}m-4-5 4 5 4-5", to.1),
            );
        }
        let (before, bend) = (end_x - COLUMN_GAP, end_x - COLUMN_GAP / 2);
        let line = match before == x {
            true => format!("M{x} {y}C{out} {y} {out} {end_y} {end_x} {end_y}"),
            false => format!(
                "M{x} {y}C{out} {y} {out} {between} {} {between}H{before}C{bend} {between} {bend} {end_y} {end_x} {end_y}",
                x + COLUMN_GAP
            ),
        };
        (line, format!("M{end_x} {end_y}m-6-4 6 4-6 4"))
    }

    fn vertex(&self, vertex: &Vertex) -> Markup {
        let letters = (self.box_width - 44) / LETTER_WIDTH;
        html! {
            title { (vertex.kind) " " (vertex.name) ": " (vertex.note) }
            rect width=(self.box_width) height=(BOX_HEIGHT) rx="8" {}
            g transform="translate(11 25)" { (vertex.tone.icon()) }
            // The inner drawing clips wide letters.
            svg x="36" width=(self.box_width - 40) height=(BOX_HEIGHT) {
                text.kind y="20" { (shortened(&vertex.kind, letters + 2)) }
                text.title y="37" { (shortened(&vertex.name, letters)) }
                text.note y="54" { (shortened(&vertex.note, letters + 4)) }
            }
        }
    }
}
