/* Requests to the secret store. */
#ifndef CONFIGURATOR_SECRETSTORE_H
#define CONFIGURATOR_SECRETSTORE_H

#include "compiler.h"
#include "json.h"

typedef enum cfgr_secret_verb {
    CFGR_SECRET_GET,
    CFGR_SECRET_CREATE,
    CFGR_SECRET_UPDATE,
    CFGR_SECRET_DELETE,
} cfgr_secret_verb;

/* A request to the secret store. The functions below create it. */
typedef struct cfgr_secret {
    cfgr_secret_verb verb;
    const char *name;
    /* A document, or NULL. */
    const char *value;
    /* The stored version, for CFGR_SECRET_UPDATE. 0 means that the secret is absent. */
    uint64_t version;
} cfgr_secret;

/*
 * Reads the secret: `{"name", "version", "value"}`. Keep the value out of log lines, Events and statuses. The host redacts it there, and in
 * fault messages, as a second line of defense.
 */
cfgr_secret cfgr_secret_get(const char *name);

/* Creates the secret with a value that the host generates. The request also succeeds if it exists. */
cfgr_secret cfgr_secret_create(const char *name);

/*
 * Creates the secret with this value. If the secret exists, the request succeeds and the secret keeps its value. An absent value is a bug
 * in the handler, and aborts the call. cfgr_null() is a valid value.
 */
cfgr_secret cfgr_secret_create_with(const char *name, cfgr_json value);

/*
 * Replaces this version with a value that the host generates. Use version 0 for an absent secret. A different stored version is a conflict.
 */
cfgr_secret cfgr_secret_update(const char *name, uint64_t version);

/*
 * Replaces this version with this value. Use version 0 for an absent secret. A different stored version is a conflict, unless it already
 * has this value. An absent value is a bug, as for cfgr_secret_create_with.
 */
cfgr_secret cfgr_secret_update_with(const char *name, uint64_t version, cfgr_json value);

/* Deletes the secret. The request also succeeds if it is absent. */
cfgr_secret cfgr_secret_delete(const char *name);

#endif
