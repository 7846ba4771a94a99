/*
 * Write configurator handlers in C.
 *
 * A handler is a plain function. It reads an input and fills an output, which contains requests for the host to execute and arguments for
 * the next phase. It calls no server, reads no clock and keeps no state.
 *
 *     #include <configurator_sdk.h>
 *
 *     // Gives every Namespace a ConfigMap that names it.
 *     static const cfgr_error *root(const cfgr_input *input, cfgr_output *output) {
 *         cfgr_json namespace = cfgr_input_object(input);
 *         const char *name;
 *         CFGR_TRY(cfgr_need_string(namespace, "/metadata/name", &name));
 *         cfgr_json about = CFGR_OBJECT(
 *             {"apiVersion", cfgr_string("v1")},
 *             {"kind", cfgr_string("ConfigMap")},
 *             {"metadata", CFGR_OBJECT({"namespace", cfgr_string(name)}, {"name", cfgr_string("about")})},
 *             {"data", CFGR_OBJECT({"namespace", cfgr_string(name)})});
 *         cfgr_output_request(output, "about", cfgr_kubernetes_apply(CFGR_CONFIG_MAP, name, "about", about));
 *         return NULL;
 *     }
 *
 *     CFGR_MODULE({"root", root, .description = "Gives every Namespace a ConfigMap."});
 *
 * Four rules hold everywhere:
 *
 * - Required values are parameters. Options follow by name, as in a struct initializer: `cfgr_output_request(output, "about", apply,
 *   .on_error = CFGR_CATCH_ERROR, .timeout_ms = 1500)`. An omitted option has its default.
 * - The SDK copies its arguments, and its results live until the call ends. You never need to free anything.
 * - A function that can fail returns an error or NULL, and the compiler warns if you ignore it. CFGR_TRY propagates the error.
 * - Strings are in UTF-8 and end with a zero byte. The character U+0000, which JSON can hold, is written "\xC0\x80".
 */
#ifndef CONFIGURATOR_SDK_H
#define CONFIGURATOR_SDK_H

/* The version of this SDK. */
#define CONFIGURATOR_SDK_VERSION "0.6.0"

#include "configurator/error.h"
#include "configurator/handler.h"
#include "configurator/input.h"
#include "configurator/output.h"
#include "configurator/result.h"

#include "configurator/desired.h"
#include "configurator/plan.h"
#include "configurator/request.h"

#include "configurator/configstore.h"
#include "configurator/content.h"
#include "configurator/extension.h"
#include "configurator/http.h"
#include "configurator/kubernetes.h"
#include "configurator/secretstore.h"

#include "configurator/json.h"
#include "configurator/log.h"
#include "configurator/memory.h"
#include "configurator/panic.h"
#include "configurator/text.h"

#endif
