//! Selects the frames of a trap that help the author of a handler.

use std::fmt::Write as _;

/// The maximum number of frames in a message.
const MAX_FRAMES: usize = 8;
/// The prefixes of functions that make a whole stack useless. The frames of CPython and QuickJS do not show the script, and Go logs a
/// better trace for a panic.
const USELESS_STACK: [&str; 4] = ["_Py", "JS_", "runtime.fatal", "runtime.gopanic"];
/// The prefixes of generated modules and functions, and of Go's runtime.
const GLUE: [&str; 8] = [
    "wit-component",
    "wit_component",
    "configurator:",
    "configurator_handler_",
    "runtime.",
    "internal_runtime_",
    "gcWriteBarrier",
    "wasm_pc_f_loop",
];

/// Returns the useful frames, each after a line break. `backtrace` has a heading, and then one frame per line: `0: module!function`.
pub(crate) fn render(backtrace: &str) -> String {
    let starts = |name: &str, prefixes: &[&str]| prefixes.iter().any(|one| name.starts_with(one));
    let frames = backtrace
        .lines()
        .filter_map(|line| line.split_once(": ")?.1.trim().split_once('!'));
    let mut functions = Vec::new();
    for (module, function) in frames {
        if starts(function, &USELESS_STACK) {
            return String::new();
        }
        if !function.starts_with("<wasm function ")
            && !starts(module, &GLUE)
            && !starts(function, &GLUE)
        {
            functions.push(function);
        }
    }
    let mut text = String::new();
    for function in functions.iter().take(MAX_FRAMES) {
        let _ = write!(text, "\n  in {function}");
    }
    if functions.len() > MAX_FRAMES {
        let _ = write!(text, "\n  … and {} more", functions.len() - MAX_FRAMES);
    }
    text
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_named_functions_of_the_author_and_of_libraries_remain() {
        for (frames, expected) in [
            ("m!<wasm function 7>", ""),
            ("m!memcpy,m!_PyEval_EvalFrameDefault", ""),
            ("m!runtime.fatalpanic,m!shop.root", ""),
            ("wit-component:shim!adapt,m!root", "\n  in root"),
            (
                "m!runtime.mallocgc,<unknown>!crypto_rsa.GenerateKey,m!shop.root,m!wasm_pc_f_loop_export",
                "\n  in crypto_rsa.GenerateKey\n  in shop.root",
            ),
        ] {
            let backtrace = format!("backtrace:,{frames}").replace(',', "\n    0: ");
            assert_eq!(super::render(&backtrace), expected);
        }
    }
}
