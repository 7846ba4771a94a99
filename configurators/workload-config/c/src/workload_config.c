/*
 * Configures Deployments in batches, like the Rust module that the README describes.
 *
 * Every handler is idempotent. A Deployment whose entry is up to date costs one read and no write.
 */
#include "workload_config.h"

CFGR_MODULE(
    {"root", root, .accepts = CFGR_ACCEPTS_BATCH, .description = "Requests the Namespaces and stored configuration of Deployments."},
    {"write", write_entries, .accepts = CFGR_ACCEPTS_BATCH, .description = "Writes the changed configuration of Deployments."},
    {"cleanup", cleanup, .accepts = CFGR_ACCEPTS_BATCH, .description = "Deletes the configuration of deleted Deployments."});
