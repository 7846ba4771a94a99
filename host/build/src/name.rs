//! Validates the names of new modules. A name must be valid both in Kubernetes and in the module's language.

use crate::error::BuildError;
use crate::language::Language;

/// The maximum length of a name, which becomes part of Kubernetes names.
pub(crate) const MAX_NAME: usize = 50;

/// Names that a crate cannot have: keywords, built-in crates, and the dependencies of a new module.
const RUST: &str = "abstract alloc as async await become box break build const continue core crate deps do dyn else enum examples extern \
    false final fn for gen if impl in incremental let loop macro match mod move mut override priv proc_macro pub ref return self serde \
    serde_json static std struct super test trait true try type typeof union unsafe unsized use virtual where while yield";
/// Folders that Go does not import from.
const GO: &str = "internal testdata vendor";
/// The packages that build a module. npm does not install a package into one with the same name.
const JAVASCRIPT: &str = "componentize_qjs esbuild";
/// Python's keywords, the standard library modules that a module would shadow, and the build tools.
const PYTHON: &str = "abc aifc and antigravity argparse array as assert ast async asyncio asyncore atexit audioop await base64 bdb binascii \
    bisect break builtins bz2 calendar cgi cgitb chunk class cmath cmd code codecs codeop collections colorsys compileall componentize_py_exports componentize_py_types \
    compression concurrent configparser configurator_entry contextlib contextvars continue copy copyreg crypt csv ctypes curses dataclasses \
    datetime dbm decimal def del difflib dis distutils doctest elif else email encodings ensurepip enum errno except faulthandler fcntl filecmp \
    fileinput finally fnmatch for fractions from ftplib functools gc genericpath getopt getpass gettext glob global graphlib grp gzip hashlib \
    heapq hmac html http idlelib if imaplib imghdr import importlib in inspect io ipaddress is itertools json keyword lambda linecache locale \
    logging lzma mailbox mailcap marshal math mimetypes mmap modulefinder multiprocessing netrc nis nntplib nonlocal not ntpath numbers opcode \
    operator optparse or os ossaudiodev pass pathlib pdb pickle pickletools pipes pkgutil platform plistlib poplib posix posixpath pprint \
    profile pstats pty pwd py_compile pyclbr pydoc pydoc_data pyexpat queue quopri raise random re readline reprlib resource return rlcompleter \
    runpy sched secrets select selectors shelve shlex shutil signal site smtpd smtplib sndhdr socket socketserver spwd sqlite3 sre_compile \
    sre_constants sre_parse ssl stat statistics string stringprep struct subprocess sunau symtable sys sysconfig syslog tabnanny tarfile \
    telnetlib tempfile termios textwrap this threading time timeit tkinter token tokenize tomllib trace traceback tracemalloc try tty turtle \
    types typing unicodedata unittest urllib uu uuid venv warnings wave weakref webbrowser while winreg winsound wit_world with wsgiref xdrlib \
    xml xmlrpc yield zipapp zipfile zipimport zlib zoneinfo";
/// The name of the SDK itself.
const SDK: &str = "configurator_sdk";

/// Checks the name of a new module.
///
/// # Errors
/// Fails if the name is invalid, or reserved in the language.
pub(crate) fn check(name: &str, language: Language) -> Result<(), BuildError> {
    let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let is_name = name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(is_plain)
        && !name.ends_with('-')
        && name.len() <= MAX_NAME;
    if !is_name {
        return Err(BuildError::Name {
            name: name.to_owned(),
            limit: MAX_NAME,
        });
    }
    let reserved = match language {
        Language::Rust => RUST,
        Language::Go => GO,
        Language::JavaScript => JAVASCRIPT,
        Language::Python => PYTHON,
        Language::C => "",
    };
    // Compare in the form of the language's identifiers, with underscores.
    let identifier = name.replace('-', "_");
    let mut reserved = reserved.split_whitespace().chain([SDK]);
    match reserved.any(|reserved| reserved == identifier) {
        true => Err(BuildError::Reserved {
            name: name.to_owned(),
            language,
        }),
        false => Ok(()),
    }
}

/// Returns a valid module name as a YAML scalar. Quotes the words that YAML reads as a boolean, a number or null.
pub(crate) fn as_yaml(name: &str) -> String {
    match name {
        "y" | "n" | "yes" | "no" | "on" | "off" | "true" | "false" | "null" | "inf"
        | "infinity" | "nan" => format!("\"{name}\""),
        _ => name.to_owned(),
    }
}

/// Returns the base name for a module's files: the last part of a module name such as `@team/greeter` or `example.com/greeter`.
///
/// # Errors
/// Fails if the last part is not a valid file name.
pub(crate) fn file_stem(name: &str) -> Result<String, String> {
    let last = name.rsplit(['/', '\\']).next().unwrap_or_default();
    match last {
        "" | "." | ".." => Err(format!(
            "the name {name:?} does not end in a valid file name"
        )),
        last => Ok(last.replace('-', "_")),
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    #[test]
    fn a_name_must_be_valid_in_kubernetes() {
        for good in ["a", "pod-config", "v2"] {
            check(good, Language::Rust).unwrap();
        }
        for bad in [
            "",
            "-a",
            "a-",
            "2b",
            "Web",
            "a_b",
            "a/b",
            "é",
            &"a".repeat(51),
        ] {
            assert!(check(bad, Language::Rust).is_err(), "{bad}");
        }
        expect![[r#""../x" is not a valid module name: start with a letter, and use only lower-case letters, digits and hyphens, at most 50 characters"#]]
            .assert_eq(&check("../x", Language::Rust).unwrap_err().to_string());
    }

    #[test]
    fn a_name_that_the_language_reserves_is_refused() {
        let refused = |name: &str, language, expected: Expect| {
            expected.assert_eq(&check(name, language).unwrap_err().to_string());
        };
        refused(
            "class",
            Language::Python,
            expect![
                "\"class\" is a reserved name in Python: choose another module name, such as class-config"
            ],
        );
        refused(
            "proc-macro",
            Language::Rust,
            expect![
                "\"proc-macro\" is a reserved name in Rust: choose another module name, such as proc-macro-config"
            ],
        );
        for (name, language) in [
            ("json", Language::Python),
            ("fn", Language::Rust),
            ("serde", Language::Rust),
            ("internal", Language::Go),
            ("esbuild", Language::JavaScript),
        ] {
            assert!(check(name, language).is_err(), "{name}");
            check(name, Language::C).unwrap();
        }
        for language in Language::ALL {
            assert!(check("configurator-sdk", language).is_err(), "{language}");
        }
    }

    #[test]
    fn files_are_named_after_the_last_part() {
        for (name, expected) in [
            ("pod-config", "pod_config"),
            ("@team/greeter", "greeter"),
            ("../../x", "x"),
            ("a\\b", "b"),
        ] {
            assert_eq!(file_stem(name).as_deref(), Ok(expected));
        }
        for bad in ["", "..", "a/", "a/.."] {
            assert!(file_stem(bad).is_err(), "{bad}");
        }
    }
}
