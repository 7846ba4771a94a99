/* Handlers, and the table by which the host finds them. */
#ifndef CONFIGURATOR_HANDLER_H
#define CONFIGURATOR_HANDLER_H

#include "compiler.h"
#include "error.h"
#include "input.h"
#include "output.h"

/* A handler. It fills the output and returns NULL, or it returns an error. On an error, the output is discarded. */
typedef const cfgr_error *cfgr_handle(const cfgr_input *input, cfgr_output *output);

/* The display style of the handler's progress. In a chain, only `configurator inspect` shows it. */
typedef enum cfgr_view {
    CFGR_VIEW_NONE,
    CFGR_VIEW_CHECK_LIST,
    CFGR_VIEW_OBJECT_DETAIL,
} cfgr_view;

/* Declares whether the handler accepts one object, a batch, or both. */
typedef enum cfgr_accepts {
    CFGR_ACCEPTS_ONE,
    CFGR_ACCEPTS_BATCH,
    CFGR_ACCEPTS_EITHER,
} cfgr_accepts;

/* A function with the name under which a Configurator's phases call it. */
typedef struct cfgr_handler {
    const char *name;
    cfgr_handle *handle;
    /* One sentence for `configurator inspect`. */
    const char *description;
    cfgr_view view;
    cfgr_accepts accepts;
    /*
     * The JSON Schema that the Configurator's `spec.parameters` must meet, or NULL. `configurator inspect` shows it. The host does not
     * validate the parameters against it, so the handler must.
     */
    const char *parameters_schema;
    /*
     * The maximum capabilities that the handler needs, as JSON in the form of the Configurator's `spec.capabilities`, or NULL to declare
     * nothing. The host refuses to run the module if a Configurator grants less.
     */
    const char *capabilities;
} cfgr_handler;

/*
 * Declares the handlers of the module. Use it once, at file scope.
 *
 *     CFGR_MODULE(
 *         {"root", root, .description = "Requests the Node."},
 *         {"write", write, .description = "Writes the changes.", .accepts = CFGR_ACCEPTS_BATCH});
 */
#define CFGR_MODULE(...)                                    \
    const cfgr_handler cfgr_handlers[] = {__VA_ARGS__};     \
    const size_t cfgr_handler_count = sizeof(cfgr_handlers) / sizeof(cfgr_handler)

/* The handlers of this module, in the order of declaration. */
extern const cfgr_handler cfgr_handlers[];
extern const size_t cfgr_handler_count;

/* Calls the handler with this name, as the host does. Fails fatally if the handler is missing or does not accept this input. */
CFGR_MUST_USE const cfgr_error *cfgr_call(const char *handler, const cfgr_input *input, cfgr_output *output);

/* Aborts the program if a handler has no name or a duplicate name. */
void cfgr_check_handlers(void);

#endif
