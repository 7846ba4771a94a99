//! Builds documents from the parser's events. An alias shares the content of its anchor, so the tree is no larger than the text.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::rc::Rc;

use serde_saphyr::granit_parser::{self, Event, Parser, ScanError, StrInput};

use crate::error::{Error, Position};
use crate::limits::{self, MAX_DEPTH, Size, Usage};
use crate::scalar::{Meaning, Scalar};
use crate::warning::{Warnings, shortened};

/// The maximum length of a key. YAML allows 1,024 characters, but JSON allows more.
const MAX_KEY_CHARS: usize = 16_384;

/// A value and its position.
#[derive(Debug, Clone)]
pub(crate) struct Node<'a> {
    pub position: Position,
    pub content: Content<'a>,
}

#[derive(Debug, Clone)]
pub(crate) enum Content<'a> {
    Scalar(Scalar<'a>),
    List(Rc<Vec<Node<'a>>>),
    Map(Rc<Vec<Entry<'a>>>),
    /// A value with a tag such as `!wait`. The tag selects the variant of an enum, and every other type ignores it.
    Tagged(Rc<(String, Node<'a>)>),
}

#[derive(Debug, Clone)]
pub(crate) struct Entry<'a> {
    pub position: Position,
    pub key: Scalar<'a>,
    pub value: Node<'a>,
}

impl<'a> Node<'a> {
    pub fn null(position: Position) -> Self {
        let content = Content::Scalar(Scalar {
            text: "".into(),
            meaning: Meaning::Null,
        });
        Self { position, content }
    }

    pub fn is_null(&self) -> bool {
        matches!(&self.content, Content::Scalar(scalar) if scalar.meaning == Meaning::Null)
    }

    pub fn untagged(&self) -> &Content<'a> {
        match &self.content {
            Content::Tagged(tagged) => &tagged.1.content,
            content => content,
        }
    }
}

/// The reason why a text has no tree. The caller may be able to repair its syntax.
pub(crate) enum Failure {
    Syntax(Box<ScanError>),
    Content(Error),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Content(error)
    }
}

/// The state that all documents of a file share.
#[derive(Clone, Default)]
pub(crate) struct FileState {
    usage: Usage,
    pub warnings: Warnings,
}

/// Returns the documents of a text that starts at `start` in its file, except the empty ones.
pub(crate) fn build<'a>(
    text: &'a str,
    start: Position,
    file: &mut FileState,
) -> Result<Vec<Node<'a>>, Failure> {
    let mut builder = Builder {
        parser: parser(text),
        start,
        anchors: BTreeMap::new(),
        file,
    };
    let mut documents = Vec::new();
    while let Some((node, _)) = builder.node(0)? {
        if !node.is_null() {
            builder
                .file
                .usage
                .add_document()
                .map_err(|error| error.at(node.position))?;
            documents.push(node);
        }
    }
    Ok(documents)
}

pub(crate) fn parser(text: &str) -> Parser<'_, StrInput<'_>> {
    Parser::new_from_str_with_options(
        text,
        granit_parser::options! { emit_comments: false, simple_key_max_lookahead: MAX_KEY_CHARS },
    )
}

struct Builder<'a, 'f> {
    parser: Parser<'a, StrInput<'a>>,
    start: Position,
    anchors: BTreeMap<usize, (Node<'a>, Size)>,
    file: &'f mut FileState,
}

impl<'a> Builder<'a, '_> {
    /// Returns the event that starts the next value, or `None` at the end of a list, a map or the text.
    fn event(&mut self) -> Result<Option<(Event<'a>, Position)>, Failure> {
        while let Some(parsed) = self.parser.next_event() {
            match parsed.map_err(|error| Failure::Syntax(Box::new(error)))? {
                (
                    Event::SequenceEnd { .. } | Event::MappingEnd { .. } | Event::StreamEnd { .. },
                    _,
                ) => break,
                (event, span) if event.is_node() => {
                    return Ok(Some((event, self.start.of(&span.start))));
                }
                _ => {}
            }
        }
        Ok(None)
    }

    /// Reads the next value inside `depth` lists and maps.
    fn node(&mut self, depth: usize) -> Result<Option<(Node<'a>, Size)>, Failure> {
        let Some((event, position)) = self.event()? else {
            return Ok(None);
        };
        let located = |error: Error| error.at(position);
        self.file.usage.add_value().map_err(located)?;
        let anchor = event.anchor_id();
        let local_tag = event.tag().filter(|tag| tag.handle() == "!");
        let local_tag = local_tag.map(|tag| tag.suffix().to_owned());
        let (mut content, size) = match event {
            Event::Scalar {
                value: text,
                style,
                tag,
                ..
            } => {
                let size = Size {
                    values: 1,
                    bytes: text.len(),
                    depth: 0,
                };
                let scalar = Scalar::new(text, style, tag.as_deref()).map_err(located)?;
                (Content::Scalar(scalar), size)
            }
            Event::Alias { anchor_id, .. } => self.alias(anchor_id, depth).map_err(located)?,
            _ if depth == MAX_DEPTH => return Err(located(limits::too_deep()).into()),
            Event::SequenceStart { .. } => self.list(depth + 1)?,
            _ => self.map(depth + 1)?,
        };
        if let Some(tag) = local_tag {
            content = Content::Tagged(Rc::new((tag, Node { position, content })));
        }
        let node = Node { position, content };
        if let Some(anchor) = anchor {
            self.anchors.insert(anchor, (node.clone(), size));
        }
        Ok(Some((node, size)))
    }

    fn alias(&mut self, anchor: usize, depth: usize) -> Result<(Content<'a>, Size), Error> {
        let Some((node, size)) = self.anchors.get(&anchor) else {
            return Err(Error::new(
                "the alias is inside the value that it repeats; move it out of that value",
            ));
        };
        if depth + size.depth > MAX_DEPTH {
            return Err(limits::too_deep());
        }
        self.file.usage.add_alias(*size)?;
        Ok((node.content.clone(), *size))
    }

    fn list(&mut self, depth: usize) -> Result<(Content<'a>, Size), Failure> {
        let (mut items, mut size) = (Vec::new(), Size::EMPTY_COLLECTION);
        while let Some((item, item_size)) = self.node(depth)? {
            size.add_child(item_size);
            items.push(item);
        }
        Ok((Content::List(Rc::new(items)), size))
    }

    fn map(&mut self, depth: usize) -> Result<(Content<'a>, Size), Failure> {
        let (mut map, mut size) = (Map::default(), Size::EMPTY_COLLECTION);
        while let Some((key, key_size)) = self.node(depth)?
            && let Some((value, value_size)) = self.node(depth)?
        {
            size.add_child(key_size);
            size.add_child(value_size);
            let (position, warnings) = (key.position, &mut self.file.warnings);
            match key.untagged() {
                Content::Scalar(key) if key.meaning == Meaning::Merge => {
                    self.file
                        .usage
                        .add_merge(value_size)
                        .map_err(|error| error.at(position))?;
                    map.merge(&value, warnings)?;
                }
                Content::Scalar(key) if key.meaning != Meaning::Null => {
                    map.insert(
                        Entry {
                            position,
                            key: key.clone(),
                            value,
                        },
                        warnings,
                    );
                }
                _ => {
                    let message = "a key cannot be null, a list or a map; put it in quotes, or render the file if it is a template";
                    return Err(position.error(message).into());
                }
            }
        }
        map.entries.shrink_to_fit();
        Ok((Content::Map(Rc::new(map.entries)), size))
    }
}

/// A map under construction.
#[derive(Default)]
struct Map<'a> {
    entries: Vec<Entry<'a>>,
    slots: BTreeMap<Cow<'a, str>, Slot>,
}

/// The last entry with a certain name.
#[derive(Clone, Copy)]
struct Slot {
    index: usize,
    is_merged: bool,
}

impl<'a> Map<'a> {
    /// Adds an entry. A repeated key stays in the map twice, so that a struct can refuse it. In a JSON value, the last one wins.
    fn insert(&mut self, entry: Entry<'a>, warnings: &mut Warnings) {
        let name = entry.key.key_name();
        if name != entry.key.text {
            let text = shortened(&entry.key.text);
            warnings.push(
                entry.position,
                format_args!(
                    "Kubernetes reads the key {text} as {name:?}; put it in quotes to keep it"
                ),
            );
        }
        if self.slots.get(&name).is_some_and(|slot| !slot.is_merged) {
            warnings.push_repeated_key(entry.position, &name);
            self.slots.remove(&name);
        }
        self.set(name, entry, false);
    }

    /// Applies `<<`. The first map of a list wins. In kubectl, unlike in the YAML specification, a merge replaces the keys above it.
    fn merge(&mut self, value: &Node<'a>, warnings: &mut Warnings) -> Result<(), Error> {
        let sources = match value.untagged() {
            Content::List(items) => items.as_slice(),
            _ => std::slice::from_ref(value),
        };
        for source in sources.iter().rev() {
            let Content::Map(entries) = source.untagged() else {
                return Err(source.position.error(
                    "`<<` merges a map or a list of maps; put it in quotes to use it as a key",
                ));
            };
            for entry in entries.iter() {
                let name = entry.key.key_name();
                if self.slots.get(&name).is_some_and(|slot| !slot.is_merged) {
                    let name = shortened(&name);
                    warnings.push(source.position, format_args!("`<<` replaces the key {name:?} above it; move the key below `<<` to keep it"));
                }
                self.set(name, entry.clone(), true);
            }
        }
        Ok(())
    }

    fn set(&mut self, name: Cow<'a, str>, entry: Entry<'a>, is_merged: bool) {
        let index = self.entries.len();
        let slot = self.slots.entry(name).or_insert(Slot { index, is_merged });
        slot.is_merged = is_merged;
        match self.entries.get_mut(slot.index) {
            Some(earlier) => *earlier = entry,
            None => self.entries.push(entry),
        }
    }
}
