//! The software in a release that cargo does not know: the contents of the interpreters, and the system libraries of the program.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use xshell::cmd;

use super::{IS_LINUX, Staging};

/// The place that pins the version of a package.
#[derive(Clone, Copy)]
enum Registry {
    Npm,
    PyPi,
    /// The package comes inside another one, which decides its version.
    None,
}

const APACHE: &str = "Apache-2.0";
const WITH_EXCEPTION: &str = "Apache-2.0 WITH LLVM-exception";

/// The names and licenses of what `host/build/interpreters/NOTICE` credits.
const IN_INTERPRETERS: [(&str, Registry, &str); 19] = [
    ("@jridgewell/sourcemap-codec", Registry::Npm, "MIT"),
    ("acorn", Registry::Npm, "MIT"),
    ("acorn-walk", Registry::Npm, "MIT"),
    ("componentize-py", Registry::PyPi, APACHE),
    ("componentize-qjs", Registry::Npm, APACHE),
    ("core-js", Registry::Npm, "MIT"),
    ("CPython", Registry::None, "Python-2.0"),
    ("esbuild", Registry::Npm, "MIT"),
    ("Jinja2", Registry::PyPi, "BSD-3-Clause"),
    ("magic-string", Registry::Npm, "MIT"),
    ("MarkupSafe", Registry::None, "BSD-3-Clause"),
    ("PyO3", Registry::None, APACHE),
    ("PyYAML", Registry::PyPi, "MIT"),
    ("QuickJS-NG", Registry::None, "MIT AND Unicode-3.0"),
    ("rquickjs", Registry::None, "MIT"),
    ("tzdata", Registry::PyPi, APACHE),
    ("wasi-libc", Registry::None, WITH_EXCEPTION),
    ("wit-dylib", Registry::None, WITH_EXCEPTION),
    ("yaml", Registry::Npm, "ISC"),
];

/// Returns the components for the SBOM. `chart_notices` is the text of `chart.NOTICE`.
pub fn components(staging: &Staging, chart_notices: &str) -> Result<Vec<Value>> {
    let shell = &staging.shell;
    let mut all = in_interpreters(
        &shell.read_file("tests/modules/tools/package.json")?,
        &shell.read_file("tests/modules/tools/requirements.txt")?,
    )?;
    all.extend(go_modules(chart_notices)?);
    let second_word = |text: String| text.split(' ').nth(1).map(str::to_owned);
    let rust = second_word(cmd!(shell, "rustc --version").read()?);
    let license = Some("MIT OR Apache-2.0");
    all.push(component("generic", "rust-std", rust.as_deref(), license));
    if IS_LINUX {
        let glibc = second_word(cmd!(shell, "getconf GNU_LIBC_VERSION").read()?);
        let license = Some("LGPL-2.1-or-later");
        all.push(component("generic", "glibc", glibc.as_deref(), license));
    }
    Ok(all)
}

fn in_interpreters(package_json: &str, requirements: &str) -> Result<Vec<Value>> {
    let package: Value = serde_json::from_str(package_json)?;
    let describe = |(name, registry, license): (&str, Registry, &str)| {
        let (kind, version) = match registry {
            Registry::None => return Ok(component("generic", name, None, Some(license))),
            Registry::Npm => {
                let pins = package.get("devDependencies");
                ("npm", pins.and_then(|pins| pins.get(name)?.as_str()))
            }
            Registry::PyPi => {
                let mut pins = requirements.lines();
                let pin = pins.find_map(|line| line.strip_prefix(name)?.strip_prefix("=="));
                ("pypi", pin)
            }
        };
        let version =
            version.with_context(|| format!("tests/modules/tools does not pin {name}"))?;
        Ok(component(kind, name, Some(version), Some(license)))
    };
    IN_INTERPRETERS.into_iter().map(describe).collect()
}

/// Reads the headings that `configurators/chart/notices.sh` prints. They name no license, so the components have none.
fn go_modules(notices: &str) -> Result<Vec<Value>> {
    let modules = BTreeSet::from_iter(notices.lines().filter_map(|line| {
        let heading = line.strip_prefix("==== ")?.strip_suffix(" ====")?;
        heading.split_once(": ")?.0.split_once(' ')
    }));
    ensure!(!modules.is_empty(), "chart.NOTICE lists no Go module");
    let describe = |(name, version)| {
        let name = if name == "Go" { "stdlib" } else { name };
        component("golang", name, Some(version), None)
    };
    Ok(modules.into_iter().map(describe).collect())
}

fn component(kind: &str, name: &str, version: Option<&str>, license: Option<&str>) -> Value {
    let path = name.to_lowercase().replace('@', "%40");
    let suffix = version.map(|version| format!("@{}", version.replace('+', "%2B")));
    let purl = format!("pkg:{kind}/{path}{}", suffix.unwrap_or_default());
    let license = license.map(|license| json!({"expression": license}));
    let mut component = json!({"type": "library", "bom-ref": purl, "name": name, "purl": purl, "licenses": license.as_slice()});
    if let (Some(version), Some(fields)) = (version, component.as_object_mut()) {
        fields.insert("version".to_owned(), version.into());
    }
    component
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_interpreters_list_what_their_notice_credits() {
        let notice = include_str!("../../../host/build/interpreters/NOTICE");
        let names = IN_INTERPRETERS.map(|(name, ..)| name);
        for name in names {
            assert!(notice.contains(name), "{name}");
        }
        for (name, _) in notice.lines().filter_map(|line| line.split_once(", https")) {
            assert!(names.contains(&name), "{name}");
        }
        let listed = in_interpreters(
            include_str!("../../../tests/modules/tools/package.json"),
            include_str!("../../../tests/modules/tools/requirements.txt"),
        );
        let purl = listed.unwrap()[0]["purl"].to_string();
        assert!(
            purl.contains("npm/%40jridgewell/sourcemap-codec@1."),
            "{purl}"
        );
    }

    #[test]
    fn a_go_module_with_two_notices_is_listed_once() {
        let notices = "==== Go go1.26: LICENSE ====\n==== a.io/B v1+x: LICENSE ====\ntext\n==== a.io/B v1+x: NOTICE ====";
        let modules = go_modules(notices).unwrap();
        assert_eq!(
            Vec::from_iter(modules.iter().map(|module| &module["purl"])),
            ["pkg:golang/stdlib@go1.26", "pkg:golang/a.io/b@v1%2Bx"]
        );
        assert!(go_modules("").is_err());
    }
}
