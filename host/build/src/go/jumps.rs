//! Replaces the dispatch loop of Go's functions with direct jumps. The result compiles faster and runs faster.
//!
//! Go splits a function into segments, which a program counter selects:
//!
//! ```text
//! loop  block … block  (br_table (local.get $pc))  end SEGMENT  …  end SEGMENT  end
//! ```
//!
//! Every jump sets the counter and repeats the loop, so a compiler must assume that any segment can follow any other. After the rewrite,
//! only backward jumps use the loop. A caller can still select the segments at which Go's runtime enters a function: the first one, those
//! after a call, and those that run deferred calls after a recovered panic. Any other counter traps.

use std::ops::RangeInclusive;

use wasm_encoder::{BlockType, CodeSection, InstructionSink, Module, RawSection};
use wasmparser::{FunctionBody, KnownCustom, Name, Operator, Parser, Payload};

/// The local that holds the program counter.
const PC: u32 = 0;
/// The counter of the first target of a backward jump. Go's own counters have 16 bits.
const BACKWARD: i32 = 1 << 16;
/// The function that runs deferred calls.
const RUN_DEFERRED: &str = "runtime.deferreturn";

/// Returns the rewritten module, or `None` if it is malformed or lacks the names of its functions. A function of another shape stays as it
/// is.
pub(super) fn make_direct(core: &[u8]) -> Option<Vec<u8>> {
    let payloads: Result<Vec<_>, _> = Parser::new(0).parse_all(core).collect();
    let payloads = payloads.ok()?;
    let run_deferred = payloads.iter().find_map(index_of_run_deferred)?;
    let mut code = CodeSection::new();
    for payload in &payloads {
        if let Payload::CodeSectionEntry(body) = payload {
            let function = Function::read(core, body, run_deferred);
            let rewritten = function.and_then(|function| function.write());
            code.raw(rewritten.as_deref().unwrap_or(body.as_bytes()));
        }
    }
    let mut module = Module::new();
    for payload in &payloads {
        if let Payload::CodeSectionStart { .. } = payload {
            module.section(&code);
        } else if let Some((id, range)) = payload.as_section() {
            let data = slice(core, range.start, range.end)?;
            module.section(&RawSection { id, data });
        }
    }
    Some(module.finish())
}

fn index_of_run_deferred(payload: &Payload<'_>) -> Option<u32> {
    if let Payload::CustomSection(section) = payload
        && let KnownCustom::Name(mut names) = section.as_known()
        && let Name::Function(functions) = names.next()?.ok()?
    {
        let mut functions = functions.into_iter().map_while(Result::ok);
        return Some(functions.find(|one| one.name == RUN_DEFERRED)?.index);
    }
    None
}

fn slice(core: &[u8], start: u64, end: u64) -> Option<&[u8]> {
    core.get(start.try_into().ok()?..end.try_into().ok()?)
}

/// A function, split into its segments.
struct Function<'a> {
    /// The code before the loop.
    head: &'a [u8],
    /// False if the function has no jumps, so that Go omits the loop.
    has_loop: bool,
    segments: Vec<Segment<'a>>,
    /// The targets of backward jumps.
    backward: Vec<usize>,
    /// The code after the loop.
    tail: &'a [u8],
}

#[derive(Default, Clone)]
struct Segment<'a> {
    /// The counters that select the segment.
    counters: Option<RangeInclusive<i32>>,
    /// True if the runtime can enter the function here.
    is_entry: bool,
    /// True if a jump leads here.
    is_target: bool,
    steps: Vec<Step<'a>>,
}

/// A part of a segment. `depth` counts the segment's own blocks around it.
#[derive(Clone)]
enum Step<'a> {
    /// Instructions that stay as they are.
    Code(&'a [u8]),
    /// A jump to a segment.
    Jump { depth: u32, target: usize },
    /// The conditional branch after a call. It leaves the block around the loop when the runtime switches goroutines.
    Unwind { depth: u32 },
}

impl<'a> Function<'a> {
    fn read(core: &'a [u8], body: &FunctionBody<'a>, run_deferred: u32) -> Option<Self> {
        use Operator::{
            Block, Br, BrIf, BrTable, Call, End, I32Const, If, LocalGet, LocalSet, Loop,
        };

        let reader = body.get_operators_reader().ok()?.into_iter_with_offsets();
        let (operators, offsets): (Vec<_>, Vec<_>) = reader.collect::<Result<_, _>>().ok()?;
        let offset = |rest: &[Operator<'_>]| offsets.get(operators.len() - rest.len()).copied();
        let dispatch = operators
            .iter()
            .position(|one| matches!(one, BrTable { .. }))?;
        let (
            head,
            [
                LocalGet { local_index: PC },
                BrTable { targets },
                End,
                rest @ ..,
            ],
        ) = operators.split_at_checked(dispatch.checked_sub(1)?)?
        else {
            return None;
        };
        let count = targets.default() as usize + 1;
        let (head, blocks) = head.split_at_checked(head.len().checked_sub(count)?)?;
        if !blocks.iter().all(|one| matches!(one, Block { .. })) {
            return None;
        }
        let has_loop = matches!(head.last(), Some(Loop { .. }));
        let start = head.len() - usize::from(has_loop);
        let table = targets.targets().chain([Ok(targets.default())]);
        let table: Vec<u32> = table.collect::<Result<_, _>>().ok()?;
        let mut segments = Segment::from_table(&table, count)?;
        let mut backward = Vec::new();
        let (mut rest, mut copied) = (rest, offset(rest)?);
        let (mut index, mut depth, mut is_entry) = (0, 0, true);
        while index < count {
            let to_loop = depth + u32::try_from(count - index - 1).ok()?;
            let before = slice(core, copied, offset(rest)?)?;
            let (step, length) = match *rest {
                [
                    I32Const { value },
                    LocalSet { local_index: PC },
                    Br { relative_depth },
                    ..,
                ] if has_loop && relative_depth == to_loop => {
                    let target =
                        *table.get(usize::try_from(value).ok()?).or(table.last())? as usize;
                    segments.get_mut(target)?.is_target = true;
                    if target <= index && !backward.contains(&target) {
                        backward.push(target);
                    }
                    (Some(Step::Jump { depth, target }), 3)
                }
                [BrIf { relative_depth }, ..]
                    if relative_depth == to_loop + u32::from(has_loop) =>
                {
                    (Some(Step::Unwind { depth }), 1)
                }
                [End, ..] if depth == 0 => (None, 1),
                _ => {
                    match *rest.split_off_first()? {
                        Br { .. } | BrIf { .. } | BrTable { .. } => return None,
                        Block { .. } | Loop { .. } | If { .. } => depth += 1,
                        End => depth -= 1,
                        Call { function_index } => is_entry |= function_index == run_deferred,
                        _ => {}
                    }
                    continue;
                }
            };
            rest = rest.get(length..)?;
            copied = offset(rest)?;
            let segment = segments.get_mut(index)?;
            if step.is_none() {
                segment.is_entry = is_entry;
                is_entry = matches!(segment.steps.last(), Some(Step::Unwind { depth: 0 }));
                index += 1;
            }
            segment.steps.push(Step::Code(before));
            segment.steps.extend(step);
        }
        Some(Self {
            head: slice(core, body.range().start, *offsets.get(start)?)?,
            has_loop,
            segments,
            backward,
            tail: slice(core, copied, body.range().end)?,
        })
    }

    fn write(&self) -> Option<Vec<u8>> {
        // The label of each segment, as seen from the dispatch. A segment without its own label continues the previous one.
        let (mut labels, mut count) = (Vec::new(), 0_u32);
        for segment in &self.segments {
            count += u32::from(segment.has_label());
            labels.push(count.checked_sub(1)?);
        }
        let mut bytes = self.head.to_vec();
        let mut code = InstructionSink::new(&mut bytes);
        if !self.backward.is_empty() {
            code.loop_(BlockType::Empty);
        } else if self.has_loop {
            code.block(BlockType::Empty);
        }
        for _ in 0..count {
            code.block(BlockType::Empty);
        }
        self.write_dispatch(&mut code, &labels)?;
        for (index, (segment, label)) in self.segments.iter().zip(&labels).enumerate() {
            if segment.has_label() {
                InstructionSink::new(&mut bytes).end();
            }
            let to_loop = count - label - 1;
            for step in &segment.steps {
                let mut code = InstructionSink::new(&mut bytes);
                match *step {
                    Step::Code(unchanged) => bytes.extend_from_slice(unchanged),
                    Step::Unwind { depth } => {
                        code.br_if(depth + to_loop + u32::from(self.has_loop));
                    }
                    Step::Jump { depth, target } if target > index => {
                        code.br(depth + labels.get(target)? - label - 1);
                    }
                    Step::Jump { depth, target } => {
                        let (counter, _) = (BACKWARD..)
                            .zip(&self.backward)
                            .find(|(_, one)| **one == target)?;
                        code.i32_const(counter).local_set(PC).br(depth + to_loop);
                    }
                }
            }
        }
        InstructionSink::new(&mut bytes).end();
        bytes.extend_from_slice(self.tail);
        Some(bytes)
    }

    /// Writes the choice of a segment. The frequent cases come first: an ordinary call, and a backward jump.
    fn write_dispatch(&self, code: &mut InstructionSink<'_>, labels: &[u32]) -> Option<()> {
        let segments = self.segments.iter().zip(labels);
        for (entry, &label) in segments.filter(|(segment, _)| segment.is_entry) {
            let (first, last) = entry.counters.clone()?.into_inner();
            code.local_get(PC).i32_const(first).i32_sub();
            code.i32_const(last - first).i32_le_u().br_if(label);
            if label == 0 && !self.backward.is_empty() {
                let targets = self.backward.iter().map(|&one| Some(labels.get(one)? + 1));
                let targets: Vec<u32> = targets.collect::<Option<_>>()?;
                code.block(BlockType::Empty);
                code.local_get(PC).i32_const(BACKWARD).i32_sub();
                code.br_table(targets, 0).end();
            }
        }
        code.unreachable();
        Some(())
    }
}

impl Segment<'_> {
    /// Returns `count` empty segments. `table` has the segment for each counter, and its last element also applies to all higher counters.
    fn from_table(table: &[u32], count: usize) -> Option<Vec<Self>> {
        let mut segments = vec![Self::default(); count];
        for (counter, &index) in (0..).zip(table) {
            let counters = &mut segments.get_mut(index as usize)?.counters;
            let first = counters.as_ref().map_or(counter, |known| *known.start());
            let is_last = table.last() == Some(&index);
            *counters = Some(first..=if is_last { BACKWARD - 1 } else { counter });
        }
        table.is_sorted().then_some(segments)
    }

    const fn has_label(&self) -> bool {
        self.is_entry || self.is_target
    }
}

#[cfg(test)]
mod tests {
    use wasmi::{Engine, Instance, Store};

    use super::*;

    /// Returns a function with five segments, which append their digits to the result. The counters 0 and 1 select the first.
    fn module(extra: &str) -> Vec<u8> {
        let [a, b, c, d, e] = [1, 2, 3, 4, 5].map(|digit| {
            format!("(local.set $path (i32.add (i32.mul (local.get $path) (i32.const 10)) (i32.const {digit})))")
        });
        let text = format!(
            r#"(module (func ${RUN_DEFERRED})
                (func (export "run") (param $pc i32) (param $unwinds i32) (result i32) (local $path i32)
                    block $unwind loop $loop block block block block block
                    (br_table 0 0 1 2 3 4 (local.get $pc))
                    end {a} (local.set $pc (i32.const 3)) (br $loop)
                    end {b} {extra}
                    end {c} (br_if $unwind (local.get $unwinds))
                    end {d} (if (i32.lt_u (local.get $path) (i32.const 1000)) (then (local.set $pc (i32.const 2)) (br $loop)))
                    end {e} (call ${RUN_DEFERRED}) (return (local.get $path))
                    end unreachable end (i32.const 1)))"#
        );
        wat::parse_str(text).unwrap()
    }

    fn run(core: &[u8], counter: i32, unwinds: i32) -> Option<i32> {
        let module = wasmi::Module::new(&Engine::default(), core).unwrap();
        let mut store = Store::new(module.engine(), ());
        let instance = Instance::new(&mut store, &module, &[]).unwrap();
        let function = instance.get_typed_func(&store, "run").unwrap();
        function.call(store, (counter, unwinds)).ok()
    }

    #[test]
    fn each_entry_takes_the_same_path_and_other_counters_trap() {
        let before = module("");
        let after = make_direct(&before).unwrap();
        for (counter, unwinds, path) in [
            (0, 0, 1_342_345),
            (1, 0, 1_342_345),
            (0, 1, 1),
            (4, 0, 42_345),
            (5, 0, 5),
            (9, 0, 5),
        ] {
            assert_eq!(run(&before, counter, unwinds), Some(path));
            assert_eq!(run(&after, counter, unwinds), Some(path));
        }
        assert_eq!([run(&after, 2, 0), run(&after, 3, 0)], [None; 2]);
    }

    #[test]
    fn a_function_with_another_branch_stays_as_it_is() {
        for branch in [
            "(br $loop)",
            "(br_if 0 (local.get $pc))",
            "(br_table 0 1 (local.get $pc))",
        ] {
            assert_eq!(make_direct(&module(branch)), Some(module(branch)));
        }
    }
}
