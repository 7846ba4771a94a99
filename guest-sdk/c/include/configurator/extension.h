/*
 * Requests to extensions: sinks that you add when you embed the host.
 *
 *     cfgr_extension_request("dns", "delete", "example.org/www")
 *     cfgr_extension_request_with("dns", "upsert", "example.org/www", CFGR_OBJECT({"a", cfgr_string("192.0.2.1")}))
 */
#ifndef CONFIGURATOR_EXTENSION_H
#define CONFIGURATOR_EXTENSION_H

#include "compiler.h"
#include "json.h"

/* A request to an extension. The functions below create it. */
typedef struct cfgr_extension {
    /* The name of the extension. */
    const char *extension;
    /* An action that the extension defines. */
    const char *verb;
    /* The address within the extension that the verb applies to. */
    const char *target;
    /* A document, or NULL. */
    const char *body;
} cfgr_extension;

/* Applies a verb of the extension to this target. A host without the extension refuses the request with `UnsupportedResourceOperation`. */
cfgr_extension cfgr_extension_request(const char *extension, const char *verb, const char *target);

/* Like cfgr_extension_request, but adds a body. An absent body is omitted. */
cfgr_extension cfgr_extension_request_with(const char *extension, const char *verb, const char *target, cfgr_json body);

#endif
