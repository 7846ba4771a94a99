//! Modules that are given as text or as a chart, on a tiny interpreter.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use configurator_core::handler::CallLimits;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::chart::is_chart;
use configurator_guest::log::LogSink;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_guest::source::{Interpreters, Source, SourceLanguage};
use expect_test::expect;

use crate::fixture::interpreter::interpreter;
use crate::fixture::{Guest, input};

fn runtime(interpreters: Interpreters) -> GuestRuntime {
    let mut options = GuestOptions {
        interpreters,
        ..GuestOptions::default()
    };
    options.describe.deadline = Duration::from_millis(200);
    GuestRuntime::new(options).unwrap()
}

fn text(text: &str) -> ModuleBytes {
    let source = Source {
        language: SourceLanguage::Python,
        files: vec![("handler.py".into(), text.into())],
    };
    source.encode()
}

#[test]
fn the_encoding_is_stable_and_keeps_any_text() {
    expect![[r#"\x00asm\r\x00\x01\x00\x00J\x13configurator:source{\"language\":\"python\",\"files\":[[\"handler.py\",\"one\\n\"]]}"#]].assert_eq(&text("one\n").escape_ascii().to_string());
    let odd = "\u{feff}\0\"\\\r\n\u{2028}🦀";
    assert_eq!(Source::decode(&text(odd)).unwrap().files[0].1, odd);
}

#[test]
fn only_a_complete_encoding_is_text() {
    let bytes = text("one");
    for length in 0..bytes.len() {
        assert_eq!(Source::decode(&bytes[..length]), None);
    }
    // Text must not hide in front of the code that other tools would see.
    let built = Guest::new().build();
    assert_eq!(Source::decode(&[&bytes[..], &built[8..]].concat()), None);
}

#[test]
fn texts_share_an_interpreter_but_no_instance() {
    let reads = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&reads);
    let runtime = runtime(Interpreters::new(move |_| {
        counted.fetch_add(1, Ordering::Relaxed);
        Ok(interpreter())
    }));
    let [one, two] = ["one", "two"].map(|name| runtime.load_blocking(text(name), name).unwrap());
    assert_eq!(one.digest(), text("one").digest());
    assert_eq!(reads.load(Ordering::Relaxed), 1);
    let lines = Arc::new(Mutex::new(Vec::new()));
    let logged = Arc::clone(&lines);
    let log: LogSink = Arc::new(move |line| logged.lock().unwrap().push(line.message));
    let limits = CallLimits {
        instance_calls: 10,
        ..CallLimits::default()
    };
    for module in [&one, &two, &one, &two] {
        let report = runtime.call_blocking(module, "root", &input("{}"), &limits, log.clone());
        report.result.unwrap();
    }
    assert_eq!(*lines.lock().unwrap(), ["one", "two", "one", "two"]);
    assert_eq!(runtime.idle_instances(), 2);
}

#[test]
fn mistakes_end_the_load() {
    let runtime = runtime(Interpreters::new(|_| Ok(interpreter())));
    let error = |source| {
        runtime
            .load_blocking(text(source), "it")
            .unwrap_err()
            .to_string()
    };
    assert_eq!(error("syntax"), "it has an error: syntax");
    assert_eq!(error("exception"), "it has an error: exception");
    assert!(error("loop").starts_with("it has an error: its top-level code did not finish"));
    let long = format!("e{}", "é".repeat(10_000));
    assert!(error(&long).len() < 2100);
}

#[test]
fn an_unusable_interpreter_is_looked_for_again() {
    let files = Mutex::new(vec![
        Ok(interpreter()),
        Ok(Guest::new().build()),
        Err("it is missing".to_owned()),
    ]);
    let runtime = runtime(Interpreters::new(move |_| {
        files.lock().unwrap().pop().unwrap()
    }));
    let load = || runtime.load_blocking(text("one"), "it");
    expect!["it could not be loaded: the interpreter for Python is unavailable: it is missing"]
        .assert_eq(&load().unwrap_err().to_string());
    expect![[r#"it could not be loaded: the interpreter for Python is unavailable: python_interpreter.wasm is not this host's interpreter: it has no function "compile""#]].assert_eq(&load().unwrap_err().to_string());
    load().unwrap();
}

#[test]
fn charts_share_their_own_interpreter() {
    let gzip = vec![0x1f, 0x8b, 8];
    let tar = [&[b'a'; 257][..], b"ustar  \0"].concat();
    let error = runtime(Interpreters::default())
        .load_blocking(gzip.clone(), "it")
        .unwrap_err();
    assert!(error.to_string().contains("must provide chart.wasm"));

    let file = Mutex::new(Some(interpreter()));
    let runtime = runtime(
        Interpreters::default().with_charts(move || Ok(file.lock().unwrap().take().unwrap())),
    );
    for bytes in [gzip.clone(), tar].map(ModuleBytes::from) {
        let module = runtime.load_blocking(bytes.clone(), "it").unwrap();
        assert_eq!(module.digest(), bytes.digest());
        assert!(module.chart().is_some() && !module.is_source());
    }
    let error = runtime
        .load_blocking(gzip.repeat(11 << 20), "it")
        .unwrap_err();
    assert!(error.to_string().contains("larger than 32 MiB"));
}

#[test]
fn a_component_that_resembles_a_tar_is_not_a_chart() {
    assert!((0..6).all(|shift| !is_chart(&text(&"ustar ".repeat(60)[shift..]))));
}
