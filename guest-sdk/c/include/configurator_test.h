/*
 * Test helpers for handlers. They build inputs as the host does, and print outputs in a readable form. They are not part of a module.
 *
 *     int main(void) {
 *         cfgr_input input = cfgr_test_input(cfgr_test_json("{'metadata': {'name': 'shop'}}"));
 *         cfgr_output output = {0};
 *         CFGR_EXPECT(cfgr_call("root", &input, &output) == NULL);
 *         CFGR_EXPECT_TEXT(cfgr_test_lines(&output), "node: kubernetes get nodes worker-1, cached\n");
 *         return cfgr_test_end();
 *     }
 */
#ifndef CONFIGURATOR_TEST_H
#define CONFIGURATOR_TEST_H

#include "configurator_sdk.h"

/* --- Inputs --- */

/* Parses JSON in which `'` stands for `"`. Aborts the test if the JSON is invalid. */
cfgr_json cfgr_test_json(const char *text);

/*
 * Creates an input for this modified object: the root phase, the first entry, the first attempt, at the start of 2026. You can then change
 * its fields.
 */
cfgr_input cfgr_test_input(cfgr_json object);

/* Creates the same input for a batch, from the items of an array. */
cfgr_input cfgr_test_batch(cfgr_json objects);

/* Sets the event of the object, or of each object of the batch. */
void cfgr_test_event(cfgr_input *input, cfgr_watch_event event);

/* Adds a result of the previous phase, under the name of its request. */
void cfgr_test_add_result(cfgr_input *input, cfgr_result result);

/* Adds results of the previous phase that share a `group_by`. */
#define cfgr_test_add_group(input, group_by, ...)                                \
    cfgr_test_add_group_of((input), (group_by), (const cfgr_result[]){__VA_ARGS__}, \
                           sizeof((const cfgr_result[]){__VA_ARGS__}) / sizeof(cfgr_result))

/* Adds an argument from the previous phase under a key. */
void cfgr_test_add_argument(cfgr_input *input, const char *key, cfgr_json value);

/* Adds all arguments that the output of the previous phase passed on. */
void cfgr_test_add_arguments_of(cfgr_input *input, const cfgr_output *previous);

/* Sets the Configurator's `spec.parameters`. */
void cfgr_test_parameters(cfgr_input *input, cfgr_json parameters);

/* Sets the state for the handler's next entry after `previous`: its notes, and these results of its requests. */
#define cfgr_test_after(input, previous, ...)                                    \
    cfgr_test_after_with((input), (previous), (const cfgr_result[]){__VA_ARGS__}, \
                         sizeof((const cfgr_result[]){__VA_ARGS__}) / sizeof(cfgr_result))

/* Adds the output of the step at this path. */
void cfgr_test_add_output(cfgr_input *input, const char *path, cfgr_json output);

/* --- Results --- */

/* Creates the result of a request that succeeded. The objects are the items of an array. */
cfgr_result cfgr_test_answered(const char *request_name, cfgr_sink sink, cfgr_json objects);

/* Creates the result of an HTTP request. */
cfgr_result cfgr_test_responded(const char *request_name, uint16_t status, const char *body);

/* Creates the result of a request that failed and was caught. */
cfgr_result cfgr_test_failed(const char *request_name, cfgr_sink sink, cfgr_error_kind kind, const char *message);

/* --- Outputs --- */

/* Returns one line per request and read, then the set, the names removed from the plan, and the arguments. The format is not stable. */
const char *cfgr_test_lines(const cfgr_output *output);

/* --- Expectations --- */

/* Reports a failure if the condition is false, and continues. */
#define CFGR_EXPECT(condition) cfgr_test_expect((condition), #condition, __FILE__, __LINE__)

/* Reports a failure if the strings differ, and continues. */
#define CFGR_EXPECT_TEXT(actual, expected) cfgr_test_expect_text((actual), (expected), __FILE__, __LINE__)

/* Frees the memory of the tests and returns the exit code, which indicates whether an expectation failed. */
int cfgr_test_end(void);

/* Used by the macros above. */
void cfgr_test_add_group_of(cfgr_input *input, const char *group_by, const cfgr_result *results, size_t count);
void cfgr_test_after_with(cfgr_input *input, const cfgr_output *previous, const cfgr_result *answers, size_t count);
void cfgr_test_expect(bool holds, const char *condition, const char *file, int line);
void cfgr_test_expect_text(const char *actual, const char *expected, const char *file, int line);

#endif
