//! Limits on the size of a module's code. The host checks them before it compiles anything.

use wasmparser::{Parser, Payload};

/// The limits on the code of one module. The cost of compiling grows faster than the size of a function, and each function has a fixed
/// cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CodeLimits {
    /// The maximum size of one function, in bytes. Default: 2 MiB. CPython's largest function has 417 KiB.
    pub function_size: u64,
    /// The maximum number of functions in all core modules together. Default: 100,000. A Python module has 13,355.
    pub functions: u64,
    /// The maximum total size of all functions, in bytes. Default: 64 MiB. A Python module has 6.3 MiB.
    pub code_size: u64,
}

impl Default for CodeLimits {
    fn default() -> Self {
        Self {
            function_size: 2 << 20,
            functions: 100_000,
            code_size: 64 << 20,
        }
    }
}

/// The code exceeds a limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CodeTooLarge {
    /// One function exceeds the limit.
    #[error("its function {index} has {size} bytes; the host's max_function_size allows {limit}")]
    Function {
        /// The zero-based index among all functions with code.
        index: u64,
        /// The size of the function, in bytes.
        size: u64,
        /// The limit, in bytes.
        limit: u64,
    },
    /// There are too many functions.
    #[error("it has {count} functions; the host's max_functions allows {limit}")]
    Functions {
        /// The number of functions.
        count: u64,
        /// The allowed number of functions.
        limit: u64,
    },
    /// The total size of all functions exceeds the limit.
    #[error("its functions have {size} bytes in total; the host's max_code_size allows {limit}")]
    Code {
        /// The total size, in bytes.
        size: u64,
        /// The limit, in bytes.
        limit: u64,
    },
}

/// Checks the code of a component, in time that is linear in its size. Leaves malformed input to the compiler, which rejects it before it
/// compiles any function.
pub(crate) fn check(bytes: &[u8], limits: &CodeLimits) -> Result<(), CodeTooLarge> {
    let mut code_size: u64 = 0;
    let mut functions: u64 = 0;
    for payload in Parser::new(0).parse_all(bytes) {
        let Ok(payload) = payload else {
            break;
        };
        match payload {
            // Check the function count in the section header before reading any function body.
            Payload::CodeSectionStart { count, .. } => {
                let count = functions.saturating_add(u64::from(count));
                if count > limits.functions {
                    return Err(CodeTooLarge::Functions {
                        count,
                        limit: limits.functions,
                    });
                }
            }
            Payload::CodeSectionEntry(body) => {
                let range = body.range();
                let size = range.end.saturating_sub(range.start);
                if size > limits.function_size {
                    return Err(CodeTooLarge::Function {
                        index: functions,
                        size,
                        limit: limits.function_size,
                    });
                }
                functions = functions.saturating_add(1);
                code_size = code_size.saturating_add(size);
                if code_size > limits.code_size {
                    return Err(CodeTooLarge::Code {
                        size: code_size,
                        limit: limits.code_size,
                    });
                }
            }
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: CodeLimits = CodeLimits {
        function_size: 20,
        functions: 3,
        code_size: 40,
    };

    #[track_caller]
    fn check(text: &str, expected: &str) {
        let bytes = wat::parse_str(text).unwrap();
        let actual = super::check(&bytes, &LIMITS)
            .map_or_else(|error| error.to_string(), |()| "fits".into());
        assert_eq!(actual, expected);
    }

    /// Returns a core module whose functions have these numbers of one-byte instructions.
    fn module(functions: &[usize]) -> String {
        let functions = functions
            .iter()
            .map(|size| format!("(func {})", "nop ".repeat(*size)));
        format!("(core module {})", functions.collect::<String>())
    }

    #[test]
    fn each_code_limit_is_enforced() {
        check("(component)", "fits");
        check(&format!("(component {})", module(&[18, 0, 0])), "fits");
        check(
            &format!("(component {})", module(&[0, 19])),
            "its function 1 has 21 bytes; the host's max_function_size allows 20",
        );
        check(
            &format!("(component {} {})", module(&[0, 0]), module(&[0, 0])),
            "it has 4 functions; the host's max_functions allows 3",
        );
        check(
            &format!(
                "(component {} (component {}))",
                module(&[18, 18]),
                module(&[1])
            ),
            "its functions have 43 bytes in total; the host's max_code_size allows 40",
        );
    }

    #[test]
    fn malformed_input_is_left_to_the_compiler() {
        let bytes = b"\0asm\x0d\0\x01\0\x01\x05";
        assert_eq!(super::check(bytes, &LIMITS), Ok(()));
    }
}
