//! Tests of the redactor.

use configurator_background::work::Background;
use configurator_core::request::SinkName;
use configurator_core::result::HttpResponse;
use configurator_core::time::Timestamp;
use expect_test::expect;
use serde_json::json;

use super::*;

fn secret(value: &str) -> Document {
    Document::parse(format!(r#"{{"name":"n","version":1,"value":{value}}}"#)).unwrap()
}

#[test]
fn secrets_are_redacted_in_every_encoding() {
    let mut redactor = Redactor::default();
    assert_eq!(redactor.redact("hunter22"), "hunter22");
    redactor.learn(&[secret(
        r#"{"user":"admin","password":"hunter22","lines":["one\ntwo!"],"pin":123456}"#,
    )]);
    assert_eq!(
        redactor.redact(r#"login hunter22hunter22 {"l":"one\ntwo!"} pin=123456 admin"#),
        r#"login [redacted][redacted] {"l":"[redacted]"} pin=[redacted] admin"#
    );
    assert_eq!(
        redactor.redact("Basic YWRtaW46aHVudGVyMjI= aHVudGVyMjI="),
        "Basic YWRtaW46[redacted]= [redacted]="
    );
    redactor.learn(&[secret(r#""<a&b> né""#)]);
    assert_eq!(
        redactor.redact(r"Go \u003ca\u0026b\u003e né, Python <a&b> n\u00e9"),
        "Go [redacted], Python [redacted]"
    );
    redactor.learn(&[secret(r#""later1""#)]);
    assert_eq!(redactor.redact("later1 hunter22"), "[redacted] [redacted]");
}

#[test]
fn a_written_secret_is_redacted_even_if_the_response_omits_it() {
    let mut redactor = Redactor::default();
    redactor.learn_values([&Document::of(&json!({"password": "hunter22"})).unwrap()]);
    assert_eq!(redactor.redact("it is hunter22"), "it is [redacted]");
}

#[test]
fn a_redacted_value_keeps_its_structure() {
    let mut redactor = Redactor::default();
    let value = json!({"pin": 123456, "level": 3});
    assert_eq!(redactor.redact_value(value.clone()), value);
    redactor.learn(&[secret(
        r#"{"password":"hunter22","pin":123456,"code":-12345.5,"parts":"1,234567"}"#,
    )]);
    let value = json!({
        "pin": 123456, "code": -12345.5, "longer": 91234567, "level": 3, "ready": true, "none": null,
        "login": ["admin", "hunter22"], "hunter22": {"of": "x hunter22"},
    });
    expect![[r#"{"[redacted]":{"of":"x [redacted]"},"code":"[redacted]","level":3,"login":["admin","[redacted]"],"longer":"9[redacted]7","none":null,"pin":"[redacted]","ready":true}"#]]
        .assert_eq(&redactor.redact_value(value).to_string());
    // This secret spans two numbers.
    assert_eq!(redactor.redact_value(json!([1, 234567])), REDACTED);
}

fn knowing(values: Value) -> Redactor {
    let mut redactor = Redactor::default();
    redactor.learn_values([&Document::of(&values).unwrap()]);
    redactor
}

#[test]
fn no_part_of_an_overlapping_trimmed_or_cut_secret_remains() {
    let redactor = knowing(json!([
        "abcdef12",
        "ef123456",
        "0123456789ABCDEF",
        "trimmed1\n",
        "bell\u{7}ring"
    ]));
    for (text, expected) in [
        ("<abcdef123456>", "<[redacted]>"),
        ("<trimmed1>", "<[redacted]>"),
        (r"<bell\u{7}ring>", "<[redacted]>"),
        ("is 0123456789A… and", "is [redacted]… and"),
        ("is \"0123456789ABCDE\"… and", "is \"[redacted]\"… and"),
        // A wrong guess looks like a right one.
        ("is 01234567xyz… and", "is [redacted]… and"),
        (
            "is 01234567 and much more text…",
            "is 01234567 and much more text…",
        ),
        (
            "its log:\n…9ABCDEF and some more. Then a panic",
            "its log:\n[redacted] Then a panic",
        ),
    ] {
        assert_eq!(redactor.redact(text), expected);
    }
}

#[test]
fn a_secret_is_redacted_after_two_escapes_and_without_its_byte_order_mark() {
    let redactor = knowing(json!(["a\"b&c\u{1}é\u{a0}d", "\u{feff}marked1\r\n"]));
    for text in [
        r#"a\"b&c\x01é\u00a0d"#,
        r#"a\\\"b\\u0026c\\u0001é\u00a0d"#,
        r#"a\\\"b&c\\u0001\\u00e9\\u00a0d"#,
        "marked1",
    ] {
        assert_eq!(redactor.redact(text), REDACTED);
    }
}

#[test]
fn each_form_of_pythons_repr_is_redacted() {
    let redactor = knowing(json!(["a\\b\"c'dé\u{a0}\u{7}😀", "it's\\né"]));
    // Python has printed these.
    for text in [
        r#"a\\b"c\'dé\xa0\x07😀"#,
        r#"a\\b"c\'d\xc3\xa9\xc2\xa0\x07\xf0\x9f\x98\x80"#,
        r#"a\\b"c\'d\xe9\xa0\x07\U0001f600"#,
        r#"a\\\\b"c\\\'dé\\xa0\\x07😀"#,
        r#"a\\\\b\\"c\'d\\u00e9\\u00a0\\u0007\\ud83d\\ude00"#,
        r"it's\\né",
    ] {
        assert_eq!(redactor.redact(text), REDACTED);
    }
}

#[test]
fn messages_hide_each_line_of_a_secret_except_the_short_ones() {
    let redactor = knowing(json!(
        "kind: Config\r\ncontexts:\nusers: {\r\n  pin: \"swordfish\"\n  Wk29sLq0Zx7\n}\n"
    ));
    for (text, expected) in [
        ("3: pin: \"swordfish\"", "3: [redacted]"),
        (r#"["  pin: \"swordfish\""]"#, r#"["  [redacted]"]"#),
        ("-Wk29sLq0Zx7", "-[redacted]"),
        ("} kind: ConfigMap", "} kind: ConfigMap"),
        ("contexts: is invalid", "contexts: is invalid"),
    ] {
        assert_eq!(redactor.redact(text), expected);
    }
    assert_eq!(
        redactor.text(Reach::Statuses, "kind: Config", ""),
        "kind: Config"
    );
}

#[test]
fn an_excerpt_of_a_token_and_a_line_of_a_key_are_hidden_even_in_a_status() {
    const TOKEN: &str = "ghp_Wk29sLq0Zx7Tb81mVc4Ye6Ru3Ni5Oa0PdHf";
    let pem =
        |kind: &str, body: &str| format!("-----BEGIN {kind}-----\n{body}\n-----END {kind}-----\n");
    let redactor = knowing(json!([
        TOKEN,
        pem("CERTIFICATE", "MIIBx7Kq92mZ") + &pem("EC PRIVATE KEY", "MHcCAQ7Zx9Lq")
    ]));
    for excerpt in [&TOKEN[..20], &TOKEN[5..30]] {
        assert_eq!(
            redactor.redact(&format!("invalid literal: '{excerpt}")),
            "invalid literal: '[redacted]"
        );
        assert_eq!(
            redactor.value(Reach::Statuses, json!(excerpt), ""),
            REDACTED
        );
    }
    assert_eq!(redactor.redact("Z2hwX1drMjlzTHEwWng3VGI4MW1W"), REDACTED);
    assert_eq!(redactor.redact(&format!("id-{TOKEN}-1")), "id-[redacted]-1");
    assert_eq!(
        redactor.value(Reach::Statuses, json!(["MIIBx7Kq92mZ", "MHcCAQ7Zx9Lq"]), ""),
        json!(["MIIBx7Kq92mZ", REDACTED])
    );
}

#[test]
fn a_password_that_a_handler_has_parsed_out_of_a_secret_is_hidden() {
    let redactor = knowing(json!([
        "host: db-7fq2x9\npassword: \"57QyHOMl2H\"\n",
        "DB_PASSWORD=fGrZVlYKq4",
        "pg://app:Zx7Tb81m@db/x"
    ]));
    let parsed = json!(["db-7fq2x9", "57QyHOMl2H", "fGrZVlYKq4", "Zx7Tb81m"]);
    for place in [Reach::Messages, Reach::Statuses] {
        assert_eq!(
            redactor.value(place, parsed.clone(), ""),
            json!(["db-7fq2x9", REDACTED, REDACTED, REDACTED])
        );
    }
}

#[test]
fn messages_hide_a_random_word_of_any_format() {
    let password = "4cad6d3e26cbdcde97d3";
    for format in [
        "db-k8s:5432:app:PW",
        "app:PW@tcp(db)/",
        "requirepass PW",
        "<p>PW</p>",
    ] {
        let redactor = knowing(json!(format.replace("PW", password)));
        assert_eq!(
            redactor.redact(&format!("db-k8s refuses {password}")),
            "db-k8s refuses [redacted]",
            "{format}"
        );
    }
}

#[test]
fn a_status_loses_the_codes_of_a_list_and_keeps_its_other_lines() {
    let redactor = knowing(json!(
        "Zq1aaBc7Ux\r\nproduction\r\ndb-7f9c8d.example.com\r\n"
    ));
    let lines = |first| json!([first, "production", "db-7f9c8d.example.com"]);
    let shown = redactor.value(Reach::Statuses, lines("Zq1aaBc7Ux"), "");
    assert_eq!(shown, lines(REDACTED));
}

#[test]
fn a_password_is_hidden_at_any_place_of_its_line() {
    for (secret, password) in [
        ("host=db password=Zx7Tb81m sslmode=require", "Zx7Tb81m"),
        ("host=db password='Zx7 Tb81m' user=app", "Zx7 Tb81m"),
        ("Server=db;User Id=app;Password=Zx7Tb81m;", "Zx7Tb81m"),
        ("jdbc:pg://db/x?user=app&password=Zx7Tb81m&a=b", "Zx7Tb81m"),
        (
            r#"{"host":"db","password":"Zx7\u0026\"Tb81m","a":1}"#,
            "Zx7&\"Tb81m",
        ),
        (r#"{"auth":{"user":"app","pwd":"Zx7Tb81m"}}"#, "Zx7Tb81m"),
        ("{host: db, token: Zx7Tb81m}", "Zx7Tb81m"),
        (
            r#"["pg://a:Zx7Tb81m@db/x","pg://b:Lq0Wv55k@db/y"]"#,
            "Zx7Tb81m",
        ),
        (
            r#"["pg://a:Zx7Tb81m@db/x","pg://b:Lq0Wv55k@db/y"]"#,
            "Lq0Wv55k",
        ),
    ] {
        let redactor = knowing(json!(secret));
        for place in [Reach::Messages, Reach::Statuses] {
            let shown = redactor.value(place, json!(["require", password]), "");
            assert_eq!(shown, json!(["require", REDACTED]), "{secret}");
        }
    }
}

#[test]
fn a_value_is_redacted_as_bytes_and_after_atob() {
    let mut redactor = Redactor::default();
    redactor.learn_secret(&json!({"data": {"binary": "a2V5/wCcYWLi", "text": "cMOkc3N3w7ZyZA=="}}));
    assert_eq!(
        redactor.redact(r"b'key\xff\x00\x9cab\xe2' pÃ¤sswÃ¶rd"),
        "b'[redacted]' [redacted]"
    );
}

#[test]
fn no_start_of_a_secret_remains_at_the_end_of_a_text_that_was_too_long() {
    let redactor = knowing(json!("hunter22"));
    let filler = ".".repeat(SHORT_TEXT);
    assert_eq!(
        redactor.redact(&format!("{filler}hunter2…")),
        format!("{filler}[redacted]…")
    );
    assert_eq!(redactor.redact("waiting…"), "waiting…");
}

#[test]
fn only_a_presumed_word_spares_longer_words_and_names() {
    let mut redactor = Redactor::default();
    redactor.learn_from(&[Source::Header("postgres".into())]);
    let status = json!({"postgres": r"postgresql postgres-0 u:postgres@db \npostgres cG9zdGdyZXM"});
    assert_eq!(
        redactor.value(Reach::Statuses, status, ""),
        json!({"postgres": r"postgresql postgres-0 u:[redacted]@db \n[redacted] [redacted]"})
    );
    assert_eq!(redactor.text(Reach::Names, "postgres", ""), "postgres");
    redactor.learn_all(&knowing(json!("postgres")));
    assert_eq!(
        redactor.redact_value(json!({"postgres": "postgresql"})),
        json!({"[redacted]": "[redacted]ql"})
    );
}

#[test]
fn repetitive_and_numerous_secrets_are_redacted() {
    const SIZE: usize = 1 << 16;
    for values in [
        vec!["a".repeat(SIZE)],
        vec!["é1".repeat(SIZE / 3)],
        vec!["a".repeat(6), "a".repeat(SIZE) + "b"],
        (6..300).map(|length| "a".repeat(length)).collect(),
        (0..1000).map(|number| format!("{number:064}")).collect(),
    ] {
        let redactor = knowing(json!(values));
        assert_eq!(redactor.redact("denied"), "denied");
        let clean = redactor.redact(&format!("<{}>", values.concat()));
        assert_eq!(clean.replace(REDACTED, ""), "<>");
    }
}

#[test]
fn a_long_secret_matches_only_as_a_whole_and_a_long_message_is_cut() {
    let secret = "x".repeat(MAX_MESSAGE + 1);
    let redactor = knowing(json!(secret));
    for length in [SHORT_TEXT - 1, SHORT_TEXT, SHORT_TEXT + 1] {
        assert_eq!(redactor.redact(&secret[..length]), secret[..length]);
    }
    assert_eq!(*redactor.pass(format!("is {secret}")), "is [redacted]…");
}

#[test]
fn a_visible_secret_stays_unless_it_is_part_of_a_hidden_one() {
    let redactor = knowing(json!(["orders", "my-orders", "orders-key"]));
    let clean = redactor.text(Reach::Statuses, "orders orders-key", "shop/my-orders");
    assert_eq!(clean, "orders [redacted]");
}

#[test]
fn each_source_gives_its_values_a_reach_that_a_note_preserves() {
    let document = |value| Document::of(&value).unwrap();
    let values = json!({
        "engine": "postgres", "password": "swordfish", "key": "hunter22", "DB_HOST": "db.example", "owner": "team-a", "url": "https://db.example:5432/",
        "dsn": "pg://a:b@db", "file": r#"{"auth":"inner1","x":"other1"}"#,
    });
    let note = Redactor::default().learn_from(&[
        Source::Object(document(json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "team-a"}, "stringData": values}))),
        Source::Object(document(json!({"type": "Opaque", "data": {"listed": "bGlzdGVkMQ==", "binary": "////////"}}))),
        Source::Object(document(json!({"kind": "ConfigMap", "data": {"type": "public1"}}))),
        Source::Object(document(json!({"kind": "TokenRequest", "status": {"token": "token1"}}))),
        Source::Secret(document(json!([{"op": "add", "path": "/stringData/a", "value": "patch1"}]))),
        Source::Returned(document(json!({"user": "public2", "pin": 123456}))),
        Source::Header("Bearer header1".into()),
        Source::Login(br#"{"access_token": "login1", "token": "login2", "next_token": "public3"}"#.into()),
    ]);
    let mut later = Redactor::default();
    assert_eq!(
        later.learn_from(&[
            Source::Known(note.unwrap()),
            Source::Header("header1".into())
        ]),
        None
    );
    expect![[r#"[{}, {"swordfish"}, {"////////", "123456", "header1", "hunter22", "inner1", "listed1", "login1", "login2", "patch1", "pg://a:b@db", "token1", "{\"auth\":\"inner1\",\"x\":\"other1\"}", "ÿÿÿÿÿÿ"}, {}]"#]]
        .assert_eq(&format!("{:?}", later.secrets));
}

#[tokio::test]
async fn only_large_work_leaves_the_thread_and_never_in_a_simulation() {
    let thread = |_: &Redactor| std::thread::current().id();
    for (background, secret, text, stays) in [
        (Background::new(1), 10, 10, true),
        (Background::new(1), jobs::LARGE, 10, false),
        (Background::new(1), 10, jobs::LARGE, false),
        (Background::inline(), jobs::LARGE, jobs::LARGE, true),
    ] {
        let redactor = Arc::new(knowing(json!("a".repeat(secret))));
        let used = redactor
            .run((&background, Default::default()), text, thread)
            .await;
        assert_eq!(used == thread(&redactor), stays);
    }
}

#[test]
fn a_response_hands_out_credentials_at_any_depth_and_in_any_spelling() {
    for (body, is_secret) in [
        (r#"{"data": {"token": "x7Kq92mZ"}}"#, true),
        (r#"[{"apiKey" : "x7Kq92mZ"}]"#, true),
        (r#"{"AccessKey": {"SecretAccessKey": "x7Kq92mZ"}}"#, true),
        (r#"{"auth": {"client_token": "x7Kq92mZ"}}"#, true),
        (r#"{"token": {"id": 1, "value": "x7Kq92mZ"}}"#, true),
        (r#"{"result": "{\"password\": \"x7Kq92mZ\"}"}"#, true),
        ("\u{feff}{\"token\": \"x7Kq92mZ\"}", true),
        ("scope=a&access_token=x7Kq92mZ\n", true),
        ("access_token=x7%4Bq92mZ", true),
        (r#"{"name": "René", "token": "x7Kq92mZ"}"#, true),
        (r#"{"key": "x7Kq92mZ", "token": ""}"#, false),
        (r#"{"page": {"nextPageToken": "x7Kq92mZ"}}"#, false),
        (r#"{"token": {"id": "x7Kq92mZ"}}"#, false),
    ] {
        let result = RequestResult {
            http_response: Some(HttpResponse {
                status: 200,
                headers: Vec::new(),
                // The server writes the name in Latin-1.
                body: (body.split('é').map(str::as_bytes).collect::<Vec<_>>()).join(&0xe9),
            }),
            sink: SinkName::Http,
            query_objects: Vec::new(),
            request_name: "s".into(),
            is_declarative: false,
            created: Timestamp::default(),
            finished: None,
            error: None,
        };
        let mut redactor = Redactor::default();
        redactor.learn_from(&Source::of_exchange([].into_iter(), &[result]));
        assert_eq!(redactor.redact("x7Kq92mZ") == REDACTED, is_secret, "{body}");
    }
}
