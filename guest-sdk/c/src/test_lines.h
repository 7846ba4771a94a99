/* Parts of the lines of an output, for tests. */
#ifndef CONFIGURATOR_TEST_LINES_H
#define CONFIGURATOR_TEST_LINES_H

#include "configurator/configstore.h"
#include "configurator/desired.h"
#include "internal.h"

/* Writes the text between two other strings, or nothing if it is NULL. */
void cfgr_line_text(cfgr_buffer *line, const char *before, const char *text, const char *after);

/* Writes each name, with a prefix. */
void cfgr_line_names(cfgr_buffer *line, const char *before, cfgr_names names);

/* Writes the readiness condition, if it is set. */
void cfgr_line_readiness(cfgr_buffer *line, cfgr_readiness ready_when);

/* Writes the timeout, unless it is 0. */
void cfgr_line_timeout(cfgr_buffer *line, uint64_t timeout_ms);

/* Keys of the config store. */
void cfgr_line_entry(cfgr_buffer *line, const cfgr_entry *entry);
void cfgr_line_app_conf(cfgr_buffer *line, const cfgr_app_conf *key);
void cfgr_line_basic(cfgr_buffer *line, const char *key);
void cfgr_line_two_layers(cfgr_buffer *line, const cfgr_two_layers *leaf);

/* Writes a request and ends its line. */
void cfgr_line_request(cfgr_buffer *line, const cfgr_request *request);

/* Writes one line per entry, one for the options of the set if it has any, and one per pre-terminate request. */
void cfgr_lines_desired(cfgr_buffer *lines, const cfgr_desired_set *set);

#endif
