//! The invariants of `ARCHITECTURE.md` that a test can check in the source text.

use std::collections::BTreeSet;
use std::fs;
use std::sync::LazyLock;

use expect_test::{Expect, expect};
use regex::Regex;

use crate::{files, workspace};

/// Matches code that does I/O, awaits, or reads a clock.
const IO_OR_CLOCK: &str = r"std::(fs|env|process|thread)\b|TcpStream|TcpListener|UdpSocket|(SystemTime|Instant|Timestamp|Zoned)::now|async fn|\.await\b";
/// The sources of the host crate, and of the crates below it that do I/O.
const HOST: [&str; 7] = [
    "host/cluster/src",
    "host/modules/src",
    "host/network/src",
    "host/resource/src",
    "host/sinks/src",
    "host/src",
    "host/tasks/src",
];

/// Returns the path and text of each Rust file in a folder, except the files of tests and benchmarks.
pub fn sources(folder: &str) -> Vec<(String, String)> {
    let mut sources = Vec::new();
    for file in files(&workspace().join(folder)) {
        let path = file.strip_prefix(workspace()).unwrap().to_str().unwrap();
        let is_test = |part| matches!(part, "tests" | "tests.rs" | "benches");
        if path.ends_with(".rs") && !path.split('/').any(is_test) {
            sources.push((path.to_owned(), fs::read_to_string(&file).unwrap()));
        }
    }
    sources.sort();
    sources
}

/// Returns the lines of a file, except comments and inline tests.
fn code(text: &str) -> impl Iterator<Item = &str> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    code.lines().filter(|line| !line.trim().starts_with("//"))
}

/// Returns the result of [`code`] as one text.
pub fn joined_code(text: &str) -> String {
    Vec::from_iter(code(text)).join("\n")
}

/// Checks which files in these folders contain code that matches `pattern`.
pub fn check(folders: &[&str], pattern: &str, expected: Expect) {
    let pattern = Regex::new(pattern).unwrap();
    let matches = |(_, text): &(String, String)| pattern.is_match(&joined_code(text));
    let found = folders.iter().flat_map(|folder| sources(folder));
    let found = found.filter(matches);
    expected.assert_eq(&Vec::from_iter(found.map(|(path, _)| path)).join("\n"));
}

#[test]
fn only_the_clock_and_the_module_copies_read_the_system_time() {
    let now = r"(SystemTime|Timestamp|Zoned)::now";
    check(
        &HOST,
        now,
        expect![[r#"
        host/modules/src/copies.rs
        host/tasks/src/clock.rs"#]],
    );
}

#[test]
fn no_select_of_the_host_or_the_embedded_api_chooses_at_random() {
    let unbiased = r"select! \{\s*([^\sb]|b[^i])";
    check(&HOST, unbiased, expect![""]);
    check(&["host/apiserver/src"], unbiased, expect![""]);
}

/// These files decode text for messages and comparisons, or text that the host has written itself. Users' data needs an error instead.
#[test]
fn no_new_file_decodes_with_loss() {
    let folders = [
        &HOST[..],
        &["host/core/src", "host/guest/src", "host/etcd/src"],
    ]
    .concat();
    check(
        &folders,
        "from_utf8_lossy",
        expect![[r#"
        host/cluster/src/credential.rs
        host/cluster/src/secret_errors.rs
        host/modules/src/chart/listing.rs
        host/modules/src/oci/client.rs
        host/modules/src/oci/refusal.rs
        host/modules/src/oci/source.rs
        host/sinks/src/configstore/embedded.rs
        host/sinks/src/http.rs
        host/sinks/src/kubernetes/exec/faults.rs
        host/sinks/src/secretstore/embedded.rs
        host/sinks/src/warnings.rs
        host/src/effects/endpoints/echo.rs
        host/src/effects/endpoints/sigv4.rs
        host/src/effects/idempotency/draws.rs
        host/src/recording/placeholder.rs
        host/src/recording/scenario.rs
        host/src/telemetry/redaction/commands.rs
        host/src/telemetry/redaction/sources.rs
        host/core/src/endpoint/secret_fields.rs
        host/core/src/kubernetes_call/log.rs
        host/core/src/request/exec.rs
        host/guest/src/compiler.rs
        host/guest/src/log.rs
        host/etcd/src/credentials.rs
        host/etcd/src/lib.rs"#]],
    );
}

/// These files read what a parser has checked, or what only decides about a message or a shortcut.
#[test]
fn no_new_file_takes_unreadable_json_for_a_default() {
    let folders = [
        &HOST[..],
        &["host/core/src", "host/guest/src", "host/etcd/src"],
    ]
    .concat();
    let fallback = r"(json|yaml)::from_(str|slice|value)(::<.*>)?\([^;{]*\)\s*\.unwrap_or(_default\(|\(\S*Null)";
    check(
        &folders,
        fallback,
        expect![[r#"
            host/cluster/src/login/exec.rs
            host/cluster/src/login/oidc.rs
            host/cluster/src/startup.rs
            host/resource/src/definitions.rs
            host/sinks/src/kubernetes/verbs.rs
            host/src/effects/dry_run/kubernetes.rs
            host/src/effects/endpoints/login/exchange.rs
            host/src/effects/endpoints/login/jwt.rs
            host/src/machine/state_records.rs
            host/src/rollout/last_good/bytes.rs
            host/src/sets/inventory/notes.rs
            host/src/sets/inventory/receipts.rs
            host/src/telemetry/redaction/sources.rs
            host/src/testplane/support/faulty_api.rs
            host/src/watching/watched.rs
            host/core/src/desired/managed_fields.rs
            host/core/src/desired/marks.rs
            host/core/src/identifiers.rs
            host/core/src/loop_guard/fields.rs
            host/core/src/loop_guard/trace/targets.rs
            host/core/src/request/exec.rs
            host/guest/src/chart.rs"#]],
    );
}

#[test]
fn every_apply_is_spelled_for_yaml() {
    // Use `objects::apply_patch`. The sink for Kubernetes sends a handler's own text.
    check(
        &["host"],
        r"Patch::Apply|for_yaml\(",
        expect![[r#"
            host/cluster/src/objects.rs
            host/core/src/document/yaml_safe.rs
            host/sinks/src/kubernetes/verbs.rs"#]],
    );
}

#[test]
fn the_core_has_no_io_clock_or_global_state() {
    let impure = format!("{IO_OR_CLOCK}|std::net|static mut|thread_local!|Mutex|Atomic");
    check(&["host/core/src"], &impure, expect![""]);
}

#[test]
fn the_host_spawns_its_tasks_in_one_place() {
    // A task of the cluster client ends with its request. The tasks of an executor and of the renewal end with their client.
    // A watch of a load test outlives its host on purpose.
    check(
        &HOST,
        r"tokio::spawn\(|\.spawn\(async|JoinSet",
        expect![[r#"
            host/cluster/src/executor.rs
            host/cluster/src/lib.rs
            host/cluster/src/renewal.rs
            host/src/testplane/support/ready_watch.rs
            host/tasks/src/lib.rs"#]],
    );
}

#[test]
fn only_race_reads_a_conflict() {
    // The cache only becomes more careful after a 409, a dry run reads the managers in it, and the test plane produces it.
    check(
        &[HOST.as_slice(), &["host/cli/src", "host/console/src"]].concat(),
        r#"\b409\b|"AlreadyExists"|is_already_exists|status\.is_conflict"#,
        expect![[r#"
            host/cluster/src/faults.rs
            host/cluster/src/race.rs
            host/sinks/src/blobs/requests.rs
            host/src/cache/mod.rs
            host/src/cache/writes.rs
            host/src/effects/dry_run/kubernetes.rs
            host/src/testplane/support/faulty_sink.rs"#]],
    );
}

#[test]
fn the_program_prints_in_one_place() {
    // The compiler process answers its host through pipes.
    check(
        &["host"],
        r"\be?print(ln)?!|\bstd(out|err)\(\)([^.]|\.[^i])|io::std(out|err)[^(]",
        expect![[r#"
            host/cli/src/output.rs
            host/guest/src/compiler.rs"#]],
    );
    check(&["host"], r"terminal::(\{[^}]*)?[A-Z]{3}", expect![""]);
    check(&["host"], "quick_junit", expect!["host/cli/src/junit.rs"]);
}

#[test]
fn the_program_serializes_what_it_prints_in_one_place() {
    // Use `Serialized`, which only `output::data` can print. The others put the text into a file of their own format.
    check(
        &["host/cli/src"],
        r"(json|yaml)::to_(string|writer)",
        expect![[r#"
            host/cli/src/from_chart/files.rs
            host/cli/src/recordings/archive.rs
            host/cli/src/serialized.rs
            host/cli/src/store/archive.rs
            host/cli/src/test/html.rs
            host/cli/src/test/mutation.rs
            host/cli/src/test/report.rs"#]],
    );
}

#[test]
fn only_the_listed_files_read_without_the_shared_limits_and_decoder() {
    // Use `configurator_files`. The others read from the kernel or a child process, set their own limit, or need the exact bytes.
    check(
        &["host"],
        r"fs::read\b|read_to_(string|end)|_pem_file|pem_file_iter|env::vars?\b|\{feff\}",
        expect![[r#"
            host/background/src/memory.rs
            host/background/src/platform.rs
            host/build/src/tool.rs
            host/cli/src/admin/pod.rs
            host/cli/src/registry.rs
            host/cluster/src/login/exec.rs
            host/core/src/document/yaml_safe.rs
            host/core/src/endpoint/consent.rs
            host/core/src/endpoint/from_object.rs
            host/files/src/reading.rs
            host/guest/src/compiler.rs
            host/modules/src/directory.rs
            host/modules/src/source_code.rs
            host/src/declaration/manifest_files.rs
            host/src/effects/endpoints/login/exchange.rs
            host/src/rollout/last_good/bytes.rs
            host/src/sets/undo.rs
            host/src/telemetry/redaction/encodings.rs
            host/yaml/src/stream.rs"#]],
    );
}

#[test]
fn every_parser_of_pem_drops_byte_order_marks() {
    for (path, text) in sources("host") {
        let code = joined_code(&text);
        let parses = code.contains("pem_slice") || code.contains("pem_bundle");
        // The reader of an endpoint's Secrets has decoded these keys.
        let is_decoded = code.contains("configurator_files::") || path.ends_with("login/jwt.rs");
        assert!(!parses || is_decoded, "{path}");
    }
}

#[test]
fn only_the_listed_files_open_a_file_for_writing() {
    // Use `configurator_files`. The others take a lock, or manage a folder or a format with its own rules for links, syncs and leftovers.
    check(
        &["host"],
        r"fs::(write|copy)\(|File::create|\.(write|append)\(true\)|OFlags::(WRONLY|RDWR)|NamedTempFile",
        expect![[r#"
            host/build/src/module.rs
            host/cli/src/migrate/folder.rs
            host/cli/src/recordings/archive.rs
            host/cluster/src/login/saved_tokens.rs
            host/files/src/lib.rs
            host/guest/src/cache.rs
            host/modules/src/copies.rs
            host/sinks/src/secretstore/sealing_key.rs
            host/src/recording/ring.rs
            host/store/src/file/storage.rs"#]],
    );
}

#[test]
fn only_authorization_creates_an_authorized_operation() {
    check(
        &["host"],
        r"[(=] ?AuthorizedOperation \{",
        expect!["host/core/src/authorization.rs"],
    );
}

#[test]
fn only_the_kind_of_a_fault_defines_its_reaction() {
    check(
        &["host"],
        r"(Self|FaultKind)::\w+ => Reaction::",
        expect!["host/core/src/fault.rs"],
    );
}

#[test]
fn only_the_listed_files_branch_on_the_kind_of_a_fault() {
    // Before you add a file, check whether `FaultKind::reaction` or `is_outage` already makes the distinction.
    check(
        &["host"],
        r"[=!]=\s+(Some\()?FaultKind::|FaultKind::\w+[\s,.)}]*(=>|\|\s|if\s|[=!]?=\s)|matches!\([^;{]*FaultKind::",
        expect![[r#"
            host/cli/src/terminal.rs
            host/console/src/actions.rs
            host/console/src/cause.rs
            host/core/src/authorization.rs
            host/core/src/ceiling.rs
            host/core/src/effect.rs
            host/core/src/fault.rs
            host/core/src/plan.rs
            host/core/src/queue/outcomes.rs
            host/core/src/rollout/rehearsal.rs
            host/core/src/run/grouped.rs
            host/core/src/run/leaf.rs
            host/core/src/run/outside.rs
            host/core/src/run/rounds.rs
            host/core/src/webhook_reads.rs
            host/etcd/src/lib.rs
            host/guest/src/v0_1/to_guest.rs
            host/simulator/src/effects.rs
            host/simulator/src/explore/injection.rs
            host/simulator/src/faults.rs
            host/sinks/src/kubernetes/default_container.rs
            host/sinks/src/kubernetes/discovery.rs
            host/sinks/src/kubernetes/verbs.rs
            host/src/configurator/reconciler/release.rs
            host/src/configurator/reconciler/remaining_cleanups.rs
            host/src/configurator/status/obstacles.rs
            host/src/effects/executor/graph.rs
            host/src/planner/runner.rs
            host/src/recording/scenario.rs
            host/src/records/partitions/records.rs
            host/src/reseal.rs
            host/src/restore/unclaimed.rs
            host/src/run/object_status.rs
            host/src/sets/actions.rs
            host/src/sets/claims.rs
            host/src/sets/inspection.rs
            host/src/sets/permissions.rs
            host/src/sets/pre_terminate.rs
            host/src/sets/pre_terminate/guards.rs
            host/src/sets/recorder.rs
            host/src/sets/set_run/protection.rs
            host/src/sets/set_run/reconcile.rs
            host/src/sets/stores/actions.rs
            host/src/sets/stores/mod.rs
            host/src/sets/stores/poll.rs
            host/src/store_restore/state_key.rs
            host/src/telemetry/cause.rs
            host/src/tenancy/permissions.rs
            host/src/testplane/support/faulty_sink.rs
            host/src/worker/failures.rs
            host/vault/src/lib.rs"#]],
    );
}

#[test]
fn the_host_connects_to_a_cluster_in_one_place() {
    let connect = r"Client::try_(from|default)|Config::(infer|incluster)|base_uri_layer";
    check(&HOST, connect, expect!["host/cluster/src/lib.rs"]);
}

#[test]
fn only_the_informer_layer_opens_watches() {
    // A file that only reads events imports `watcher::Event`.
    check(
        &HOST,
        r"watcher\(|watcher as |watcher::(Config|\{)|reflector|watch_object\b|await_condition|WatchParams|[?&]watch=",
        expect![[r#"
            host/cluster/src/streamed_lists.rs
            host/src/watching/informers/watch.rs"#]],
    );
}

/// Returns the top-level modules that a file names after `crate::`, including those in a group such as `crate::{a, b::C}`.
fn imported_modules(text: &str) -> BTreeSet<String> {
    static TOKEN: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\w+|[{},]").unwrap());
    let mut modules = BTreeSet::new();
    for rest in joined_code(text).split("crate::").skip(1) {
        let (mut depth, mut starts_path) = (0, true);
        for token in TOKEN.find_iter(rest) {
            match token.as_str() {
                "{" => depth += 1,
                "}" => depth -= 1,
                "," => starts_path = depth == 1,
                name if starts_path => {
                    modules.insert(name.to_owned());
                    starts_path = false;
                }
                _ => {}
            }
            if depth == 0 {
                break;
            }
        }
    }
    modules
}

#[test]
fn grouped_imports_count_as_imports() {
    let source =
        "use crate::a::{x, y};\nuse crate::{\n b::{x, y},\n c as z,\n};\nf(crate::d::X, y);";
    assert_eq!(
        Vec::from_iter(imported_modules(source)),
        ["a", "b", "c", "d"]
    );
}

#[test]
fn only_the_host_and_the_preview_import_the_reconcilers() {
    let importers = |imported: &str| {
        let mut found = sources("host/src");
        found.retain(|(_, text)| imported_modules(text).contains(imported));
        let modules = found
            .iter()
            .filter_map(|(path, _)| path.split(['/', '.']).nth(2));
        let modules = BTreeSet::from_iter(modules.filter(|module| *module != imported));
        Vec::from_iter(modules).join(" ")
    };
    assert_eq!(importers("configurator"), "host internal preview");
}

#[test]
fn the_host_imports_its_modules_from_their_folders() {
    // An import through a re-export of `lib.rs` would hide a cycle between folders.
    for (path, text) in sources("host/src") {
        for module in imported_modules(&text) {
            let place = workspace().join("host/src").join(&module);
            let is_direct = place.exists() || place.with_extension("rs").exists();
            assert!(is_direct, "{path} imports crate::{module}");
        }
    }
}

#[test]
fn the_modules_of_the_host_follow_the_documented_layers() {
    let page = fs::read_to_string(workspace().join("ARCHITECTURE.md")).unwrap();
    let table = page.split_once("| layer |").unwrap().1;
    let rows = Vec::from_iter(table.lines().take_while(|row| !row.is_empty()));
    let row_of = |module: &str| {
        let names = [format!("`{module}/`"), format!("`{module}.rs`")];
        (rows.iter()).position(|row| names.iter().any(|name| row.contains(name)))
    };
    for (path, text) in sources("host/src") {
        let module = path.split(['/', '.']).nth(2).unwrap();
        if matches!(module, "lib" | "internal") {
            continue;
        }
        let own = row_of(module).unwrap_or_else(|| panic!("no layer has {module}"));
        for imported in imported_modules(&text) {
            let is_below = row_of(&imported).is_none_or(|row| row >= own);
            assert!(is_below, "{path} imports {imported}");
        }
    }
}

#[test]
fn log_targets_omit_the_private_folders() {
    // A filter such as `configurator_host::executor=debug` has no folder, but the default target has it.
    let logs = Regex::new(r"\b(trace|debug|info|warn|error|\w+_span)!\(\s*(.*)").unwrap();
    for folder in ["effects", "records", "telemetry", "watching"] {
        for (path, text) in sources(&format!("host/src/{folder}")) {
            for line in logs.captures_iter(&joined_code(&text)) {
                assert!(line[2].starts_with("target: "), "{path}: {}", &line[0]);
            }
        }
    }
}

#[test]
fn the_worker_handles_events_synchronously() {
    let handler = r"async fn (handle|tick|on_\w+)\(";
    check(&["host/src/worker"], handler, expect![""]);
}

/// Returns the top-level modules of a crate that are part of a cycle of imports, or import such a module.
fn cyclic_modules(folder: &str) -> BTreeSet<String> {
    let mut imports = BTreeSet::new();
    for (path, text) in sources(folder) {
        let module = path[folder.len() + 1..].split(['/', '.']).next().unwrap();
        let found = imported_modules(&text).into_iter();
        imports.extend(found.map(|imported| (module.to_owned(), imported)));
    }
    loop {
        let importers = BTreeSet::from_iter(imports.iter().map(|(from, _)| from.clone()));
        let count = imports.len();
        imports.retain(|(from, to)| from != to && importers.contains(to));
        if imports.len() == count {
            return importers;
        }
    }
}

#[test]
fn the_modules_of_the_host_the_program_and_the_embedded_api_form_no_cycle() {
    for folder in HOST
        .into_iter()
        .chain(["host/apiserver/src", "host/cli/src"])
    {
        assert_eq!(cyclic_modules(folder), BTreeSet::new(), "{folder}");
    }
}

#[test]
fn no_service_of_the_program_imports_a_command() {
    let root = fs::read_to_string(workspace().join("host/cli/src/lib.rs")).unwrap();
    let (services, _) = root.split_once("// The commands.").unwrap();
    let is_service = |module: &str| services.contains(&format!("mod {module};"));
    for (path, text) in sources("host/cli/src") {
        let module = path.split(['/', '.']).nth(3).unwrap();
        // An item of `lib.rs` counts as a command, because that file imports them all.
        let mut commands = imported_modules(&text);
        commands.retain(|imported| !is_service(imported));
        assert!(
            !is_service(module) || commands.is_empty(),
            "{path} imports {commands:?}"
        );
    }
}

#[test]
fn the_embedded_api_knows_nothing_about_configurators() {
    let known = r"configurator_(core|host|guest)";
    check(&["host/apiserver/src"], known, expect![[""]]);
}

#[test]
fn the_console_never_turns_text_into_markup() {
    check(&["host/console/src"], "PreEscaped", expect![""]);
}

#[test]
fn the_schema_crate_has_no_io_or_clock() {
    check(&["host/schema/src"], IO_OR_CLOCK, expect![""]);
}

#[test]
fn the_yaml_crate_has_no_io_or_clock() {
    check(&["host/yaml/src"], IO_OR_CLOCK, expect![""]);
}

#[test]
fn only_the_yaml_crate_uses_a_yaml_library() {
    // The lock file lists the dependencies of tests too.
    let lock = fs::read_to_string(workspace().join("Cargo.lock")).unwrap();
    let library = Regex::new(r#"(?m)^ ".*(saphyr|granit|ya?ml)"#).unwrap();
    let users = lock.split("[[package]]").filter(|package| {
        !package.contains("\nsource = ")
            && library.is_match(&package.replace("configurator-yaml", ""))
    });
    let names = Vec::from_iter(users.filter_map(|package| package.split('"').nth(1)));
    assert_eq!(names, ["configurator-yaml"]);
}

#[test]
fn no_sink_decides_to_retry() {
    let folders = ["host/sinks/src", "host/etcd/src", "host/vault/src"];
    check(
        &folders,
        r"retry::decide|RetryLayer|with_retries",
        expect![""],
    );
    // Lists the async functions that loop, sleep or discard a login. In `host/sinks`, they read chunks and pages, resolve conflicts, or wait for memory.
    // If a new function resends a request, describe it in `ARCHITECTURE.md`.
    let repeats =
        Regex::new(r"\bloop \{|\bwhile |\bfor \w+ in \d|\bsleep\w*\(|\.forget\(").unwrap();
    let mut found = Vec::new();
    for (path, text) in folders.into_iter().flat_map(sources) {
        for rest in joined_code(&text).split("async fn ").skip(1) {
            if repeats.is_match(rest.split("fn ").next().unwrap()) {
                let name = rest.split(['(', '<']).next().unwrap();
                found.push(format!("{path}: {name}"));
            }
        }
    }
    expect![[r#"
        host/sinks/src/blobs.rs: read
        host/sinks/src/blobs.rs: map_all
        host/sinks/src/blobs/chunks.rs: append
        host/sinks/src/blobs/requests.rs: list_metadata
        host/sinks/src/blobs/requests.rs: put
        host/sinks/src/configstore/kubernetes.rs: update
        host/sinks/src/configstore/kubernetes.rs: stamp
        host/sinks/src/http.rs: run
        host/sinks/src/kubernetes.rs: exchange
        host/sinks/src/kubernetes/exec/stream.rs: write
        host/sinks/src/kubernetes/exec/stream.rs: read
        host/sinks/src/kubernetes/exec/stream.rs: blocks_other_runs
        host/sinks/src/kubernetes/logs.rs: read_log
        host/sinks/src/kubernetes/small_pages.rs: read
        host/sinks/src/kubernetes/verbs.rs: list
        host/sinks/src/response_budget.rs: wait_for_reserve
        host/sinks/src/response_budget.rs: take
        host/sinks/src/secretstore/kubernetes.rs: put
        host/sinks/src/secretstore/kubernetes.rs: raise_marker
        host/sinks/src/secretstore/kubernetes.rs: delete
        host/etcd/src/batcher.rs: submit
        host/etcd/src/lib.rs: send_with_retry
        host/etcd/src/lib.rs: commit_if
        host/etcd/src/lib.rs: transact
        host/etcd/src/lib.rs: scan
        host/etcd/src/lib.rs: wait
        host/etcd/src/session.rs: first_available
        host/vault/src/client.rs: send
        host/vault/src/client.rs: receive
        host/vault/src/lib.rs: send
        host/vault/src/lib.rs: create
        host/vault/src/lib.rs: delete_all
        host/vault/src/lib.rs: list
        host/vault/src/lib.rs: probe
        host/vault/src/session.rs: keep_renewing
        host/vault/src/session.rs: on_refused_renewal"#]]
    .assert_eq(&found.join("\n"));
}

/// Returns the public declarations of a file that name wasmtime, or a type that the file imports from it.
fn public_wasmtime_items(text: &str) -> Vec<String> {
    /// Matches a whole enum or trait, a field, a re-export, or the signature of another item.
    const PUBLIC: &str = r"(?ms)^pub (?:enum|trait) [^\n]*\{$.*?^\}|^ *pub \w+:[^\n]*|^ *pub use [^;]*|^ *pub [^{;]*";
    static PATTERNS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
        [PUBLIC, "use wasmtime[^;]*;", r"\b(wasmtime|[A-Z]\w*)"]
            .map(|pattern| Regex::new(pattern).unwrap())
    });
    let [public, import, name] = &*PATTERNS;
    let code = joined_code(text);
    let mut imported = BTreeSet::from(["wasmtime"]);
    for statement in import.find_iter(&code) {
        imported.extend(
            name.find_iter(statement.as_str())
                .map(|found| found.as_str()),
        );
    }
    let mut items = Vec::from_iter(
        public
            .find_iter(&code)
            .map(|item| item.as_str().trim().to_owned()),
    );
    items.retain(|item| {
        name.find_iter(item)
            .any(|found| imported.contains(found.as_str()))
    });
    items
}

#[test]
fn no_public_item_of_the_guest_runtime_names_wasmtime() {
    let source =
        "use wasmtime::{Engine, Store};\npub fn f() -> Engine {}\npub(crate) fn g() -> Store {}";
    assert_eq!(public_wasmtime_items(source), ["pub fn f() -> Engine"]);
    for (path, text) in sources("host/guest/src") {
        let items = public_wasmtime_items(&text);
        assert!(items.is_empty(), "{path}: {items:#?}");
    }
}

/// Returns the dependencies of a crate that are workspace crates or wasmtime.
fn dependencies(manifest: &str) -> Vec<&str> {
    let section = manifest
        .split("\n[dependencies]")
        .nth(1)
        .unwrap_or_default();
    let lines = section.lines().take_while(|line| !line.starts_with('['));
    let names = lines.filter_map(|line| line.split([' ', '.']).next());
    let is_tracked = |name: &&str| name.starts_with("configurator-") || *name == "wasmtime";
    let mut names = Vec::from_iter(names.filter(is_tracked));
    names.sort_unstable();
    names
}

/// Returns whether one crate depends on another through a third crate.
fn depends_indirectly(edges: &[(&str, &str)], from: &str, to: &str) -> bool {
    let mut direct = edges.iter().filter(|edge| edge.0 == from);
    direct.any(|&(_, next)| edges.contains(&(next, to)) || depends_indirectly(edges, next, to))
}

/// Checks the arrows of the diagram against lines such as `host/cluster: core tasks`.
fn check_diagram(graph: &str) {
    let mut edges = Vec::new();
    for line in graph.lines().filter(|line| line.starts_with("host")) {
        let (from, names) = line.trim_start_matches("host/").split_once(':').unwrap();
        edges.extend(names.split_whitespace().map(|to| (from, to)));
    }
    edges.retain(|&(_, to)| !matches!(to, "core" | "files" | "wasmtime"));
    let mut expected = BTreeSet::from_iter(edges.iter().copied());
    expected.retain(|&(from, to)| !depends_indirectly(&edges, from, to));
    let diagram = fs::read_to_string(workspace().join("docs/images/crates.svg")).unwrap();
    let arrows = diagram.split('"').filter_map(|id| id.split_once("-to-"));
    assert_eq!(BTreeSet::from_iter(arrows), expected);
}

#[test]
fn crates_depend_on_each_other_as_the_diagram_shows() {
    let mut folders = vec![workspace().join("host")];
    for parent in ["host", "configurators"] {
        let entries = fs::read_dir(workspace().join(parent)).unwrap();
        folders.extend(entries.map(|entry| entry.unwrap().path()));
    }
    folders.sort();
    let mut graph = String::new();
    for folder in folders {
        if let Ok(manifest) = fs::read_to_string(folder.join("Cargo.toml")) {
            let name = folder.strip_prefix(workspace()).unwrap().display();
            let names = dependencies(&manifest)
                .join(" ")
                .replace("configurator-", "");
            graph += format!("{name}: {names}").trim_end();
            graph += "\n";
        }
    }
    expect![[r#"
        configurators/cluster: sdk
        configurators/component: sdk
        configurators/disruption-budget: sdk
        configurators/integration-test: sdk
        configurators/load-test: sdk
        configurators/manifests: sdk yaml
        configurators/move-to-vpc: sdk
        configurators/pod-config: sdk
        configurators/shared-storage-cluster: sdk
        configurators/website: sdk
        configurators/workload-config: sdk
        configurators/workloads: sdk
        host: apiserver background cluster core etcd files guest modules network resource schema sinks store tasks vault yaml
        host/apiserver: background schema store yaml
        host/background:
        host/build: files
        host/cli: apiserver background build cluster console core etcd files guest host migrate modules network resource schema simulator sinks store tasks vault yaml
        host/cluster: core files network tasks yaml
        host/console: cluster core files guest host modules resource tasks yaml
        host/core:
        host/etcd: core files network sinks store
        host/files:
        host/guest: background core wasmtime
        host/migrate: cluster core host resource schema sinks
        host/modules: cluster core files guest network resource
        host/network: core files
        host/resource: core
        host/schema:
        host/simulator: apiserver cluster core files guest host modules resource sinks store tasks yaml
        host/sinks: background cluster core files network store
        host/store: files
        host/tasks: core
        host/vault: core files network sinks store tasks
        host/yaml:
    "#]]
    .assert_eq(&graph);
    check_diagram(&graph);
}
