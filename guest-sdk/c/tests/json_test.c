#include <string.h>

#include "configurator_test.h"
#include "internal.h"
#include "tests.h"

/* Rebuilds a parsed document, value by value. */
static cfgr_json rebuild(cfgr_json value) {
    cfgr_items items = {0};
    cfgr_members members = {0};
    switch (value.type) {
    case CFGR_TYPE_STRING:
        return cfgr_string(value.string);
    case CFGR_TYPE_ARRAY:
        for (size_t i = 0; i < value.count; i++) {
            cfgr_items_add(&items, rebuild(cfgr_item(value, i)));
        }
        return cfgr_array(&items);
    case CFGR_TYPE_OBJECT:
        for (size_t i = 0; i < value.count; i++) {
            cfgr_member member = cfgr_member_at(value, i);
            cfgr_members_add(&members, member.key, rebuild(member.value));
        }
        return cfgr_object(&members);
    default:
        return value;
    }
}

static void check_copy(const char *text, const char *expected) {
    CFGR_EXPECT_TEXT(cfgr_json_text(rebuild(cfgr_parse(text))), expected);
}

static void a_parsed_document_can_be_queried(void) {
    cfgr_json pod = cfgr_test_json(
        "{'kind': 'Pod', 'spec': {'containers': [{'image': 'web:1'}, {'image': 'log:2', 'ready': true}]},"
        " 'a/b': {'m~n': 1}, '': 'empty', 'twice': 1, 'twice': 2}");
    CFGR_EXPECT(pod.type == CFGR_TYPE_OBJECT && pod.count == 6);
    CFGR_EXPECT_TEXT(cfgr_as_string(cfgr_get(pod, "kind")), "Pod");
    CFGR_EXPECT_TEXT(cfgr_as_string(cfgr_at(pod, "/spec/containers/1/image")), "log:2");
    CFGR_EXPECT(cfgr_at(pod, "/a~1b/m~0n").type == CFGR_TYPE_NUMBER);
    CFGR_EXPECT_TEXT(cfgr_as_string(cfgr_at(pod, "/")), "empty");
    CFGR_EXPECT(cfgr_at(pod, "").type == CFGR_TYPE_OBJECT);
    CFGR_EXPECT_TEXT(cfgr_json_text(cfgr_get(pod, "twice")), "2");
    bool ready = false;
    CFGR_EXPECT(cfgr_as_bool(cfgr_at(pod, "/spec/containers/1/ready"), &ready) && ready);
    CFGR_EXPECT_TEXT(cfgr_member_at(pod, 1).key, "spec");
    CFGR_EXPECT(cfgr_member_at(pod, 6).key == NULL);

    /* Absent values support queries too. */
    const char *missing[] = {"/no", "/kind/no", "/spec/containers/2", "/spec/containers/-", "/spec/containers/01x", "/spec/containers/",
                             "kind", "/spec/containers/99999999999999999999"};
    for (size_t i = 0; i < sizeof missing / sizeof *missing; i++) {
        CFGR_EXPECT(cfgr_is_absent(cfgr_at(pod, missing[i])));
    }
    cfgr_json absent = cfgr_get(cfgr_item(cfgr_get(pod, "no"), 0), "no");
    CFGR_EXPECT(cfgr_is_absent(absent) && absent.count == 0 && cfgr_as_string(absent) == NULL);
    CFGR_EXPECT_TEXT(cfgr_string_or(absent, "default"), "default");
    CFGR_EXPECT(cfgr_json_text(absent) == NULL);
    ready = true;
    CFGR_EXPECT(!cfgr_as_bool(absent, &ready) && ready);

    const char *name;
    const cfgr_error *error = cfgr_need_string(pod, "/metadata/name", &name);
    CFGR_EXPECT(error != NULL && error->fatal && name == NULL);
    CFGR_EXPECT_TEXT(error->message, "expected a string at /metadata/name");
    CFGR_EXPECT(cfgr_need_string(pod, "/kind", &name) == NULL);
}

static void strings_are_parsed_and_serialized(void) {
    check_copy("[\"\\\"\\\\\\/\\b\\f\\n\\r\\t\\u0001\\u001F\"]", "[\"\\\"\\\\/\\b\\f\\n\\r\\t\\u0001\\u001f\"]");
    check_copy("\"\\u00e9 \\u6c49 \\ud834\\udd1e \\u007f é 汉 𝄞\"", "\"é 汉 𝄞 \x7f é 汉 𝄞\"");
    check_copy("{\"a long key with \\\"quotes\\\" in it\": \"and a longer value, \\n of several lines\"}",
               "{\"a long key with \\\"quotes\\\" in it\":\"and a longer value, \\n of several lines\"}");
    /* U+0000 does not end a string, even in a key. */
    check_copy("{\"a\\u0000b\": \"\\u0000\"}", "{\"a\\u0000b\":\"\\u0000\"}");
    CFGR_EXPECT(cfgr_is_absent(cfgr_get(cfgr_parse("{\"a\\u0000b\": 1}"), "a")));
    CFGR_EXPECT_TEXT(cfgr_as_string(cfgr_parse("\"\\u0000x\"")), "\xc0\x80x");
    CFGR_EXPECT_TEXT(cfgr_json_text(cfgr_string("\xc0")), "\"\\u0000\"");
    /* Unpaired surrogates. */
    check_copy("\"\\ud834\"", "\"\xef\xbf\xbd\"");
    check_copy("\"\\udd1e\\ud834x\"", "\"\xef\xbf\xbd\xef\xbf\xbdx\"");
    check_copy("\"\\ud834\\u0041\"", "\"\xef\xbf\xbd" "A\"");
}

static void a_parsed_value_is_serialized_verbatim(void) {
    const char *text = "{ \"b\" : 1.50,\"a\":[ 12345678901234567890123 , \"\\u0061\" ] }";
    cfgr_json value = cfgr_parse(cfgr_concat(" \n\t\r", text, " "));
    CFGR_EXPECT_TEXT(cfgr_json_text(value), text);
    CFGR_EXPECT_TEXT(cfgr_json_text(cfgr_get(value, "a")), "[ 12345678901234567890123 , \"\\u0061\" ]");
    CFGR_EXPECT_TEXT(cfgr_json_text(CFGR_OBJECT({"of", cfgr_get(value, "b")})), "{\"of\":1.50}");
}

static void invalid_json_parses_as_absent(void) {
    const char *invalid[] = {
        "",      " ",     "nul",    "nulll",   "tru",        "falsch",     "{",      "}",       "[1,]",     "[1 2]",  "[,1]",
        "{a:1}", "{\"a\"", "{\"a\":", "{\"a\":1", "{\"a\":1,}", "{\"a\" 1}", "{1:2}",  "\"",      "\"\\x\"",   "\"\\u12\"",
        "\"\\u12g4\"", "\"a\nb\"", "01", "-", "+1", "1.", ".5", "1e", "1e+", "0x1", "NaN", "1 1", "\"\\", "\"\\u", "[\"a\", \"\\u1", "'a'",
        "\"\\ud834\\u\"", "\"\\ud834\\",
    };
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        CFGR_EXPECT(cfgr_is_absent(cfgr_parse(invalid[i])));
    }
    CFGR_EXPECT(cfgr_is_absent(cfgr_parse(NULL)));
    CFGR_EXPECT(cfgr_is_absent(cfgr_parse_bytes("\"a\0b\"", 5)) && cfgr_is_absent(cfgr_parse_bytes("1\0", 2)));
    CFGR_EXPECT(!cfgr_is_absent(cfgr_parse_bytes("12x", 2)));

    const char *bad_utf8[] = {"\"\xff\"", "\"\xc0\x80\"", "\"\xc3\"", "\"\xe0\x80\x80\"", "\"\xed\xa0\x80\"", "\"\xf4\x90\x80\x80\"", "\"\xe6\xb1\""};
    for (size_t i = 0; i < sizeof bad_utf8 / sizeof *bad_utf8; i++) {
        CFGR_EXPECT(cfgr_is_absent(cfgr_parse_bytes(bad_utf8[i], strlen(bad_utf8[i]))));
    }
    const char *utf8 = "\"é 汉 𝄞 \xf4\x8f\xbf\xbf\"";
    CFGR_EXPECT(!cfgr_is_absent(cfgr_parse_bytes(utf8, strlen(utf8))));
}

static void depth_has_a_limit(void) {
    char deep[2 * (CFGR_MAX_DEPTH + 1) + 1];
    for (size_t levels = CFGR_MAX_DEPTH; levels <= CFGR_MAX_DEPTH + 1; levels++) {
        memset(deep, '[', levels);
        memset(deep + levels, ']', levels);
        deep[2 * levels] = '\0';
        CFGR_EXPECT(cfgr_is_absent(cfgr_parse(deep)) == (levels > CFGR_MAX_DEPTH));
    }
    cfgr_json nested = cfgr_null();
    for (size_t i = 0; i < CFGR_MAX_DEPTH; i++) {
        nested = CFGR_ARRAY(nested);
    }
    CFGR_EXPECT(strlen(cfgr_json_text(nested)) == 2 * CFGR_MAX_DEPTH + 4);
}

static void a_built_value_is_serialized_without_whitespace(void) {
    char name[] = "web";
    cfgr_json value = CFGR_OBJECT(
        {"name", cfgr_string(name)},
        {"none", cfgr_get(cfgr_null(), "x")},
        {"null", cfgr_string(NULL)},
        {"list", CFGR_ARRAY(cfgr_integer(-1), cfgr_bool(true), cfgr_get(cfgr_null(), "x"), cfgr_raw("{ }"))},
        {"empty", CFGR_OBJECT()},
        {"nothing", CFGR_ARRAY()});
    strcpy(name, "no");
    CFGR_EXPECT_TEXT(cfgr_json_text(value),
                     "{\"name\":\"web\",\"null\":null,\"list\":[-1,true,null,{ }],\"empty\":{},\"nothing\":[]}");
    CFGR_EXPECT(value.count == 5);
    CFGR_EXPECT_TEXT(cfgr_as_string(cfgr_at(value, "/name")), "web");
    CFGR_EXPECT(cfgr_is_absent(cfgr_raw(NULL)) && cfgr_is_absent(cfgr_get(cfgr_raw("{\"a\":1}"), "a")));
}

static void members_can_be_set_and_sorted(void) {
    cfgr_members members = {0};
    cfgr_members_set(&members, "b", cfgr_integer(1));
    cfgr_members_set(&members, "a", cfgr_integer(2));
    cfgr_members_set(&members, "é", cfgr_integer(3));
    cfgr_members_set(&members, "B", cfgr_integer(4));
    cfgr_members_set(&members, "b", cfgr_integer(5));
    CFGR_EXPECT_TEXT(cfgr_json_text(cfgr_object(&members)), "{\"b\":5,\"a\":2,\"é\":3,\"B\":4}");
    cfgr_members_sort(&members);
    CFGR_EXPECT_TEXT(cfgr_json_text(cfgr_object(&members)), "{\"B\":4,\"a\":2,\"b\":5,\"é\":3}");
    cfgr_members_set(&members, "a", (cfgr_json){0});
    CFGR_EXPECT_TEXT(cfgr_json_text(cfgr_object(&members)), "{\"B\":4,\"b\":5,\"é\":3}");
    cfgr_members none = {0};
    cfgr_members_sort(&none);
    CFGR_EXPECT_TEXT(cfgr_json_text(cfgr_object(&none)), "{}");
}

void test_json(void) {
    a_parsed_document_can_be_queried();
    strings_are_parsed_and_serialized();
    a_parsed_value_is_serialized_verbatim();
    invalid_json_parses_as_absent();
    depth_has_a_limit();
    a_built_value_is_serialized_without_whitespace();
    members_can_be_set_and_sorted();
}
