/*
 * Desired sets: all the members that should exist for an owner. The owner is the object of the run.
 *
 *     cfgr_output_desired_entry(output, "password", cfgr_secret_content("shop-db"), .on_delete = CFGR_ON_DELETE_RETAIN);
 *     cfgr_output_desired_entry(output, "database", stateful_set, .depends_on = CFGR_NAMES("password"));
 *     cfgr_output_desired(output, .termination_policy_at = ".spec.terminationPolicy");
 *
 * The host deletes the members of an earlier set that this set omits.
 */
#ifndef CONFIGURATOR_DESIRED_H
#define CONFIGURATOR_DESIRED_H

#include "compiler.h"
#include "content.h"
#include "request.h"

/* The policy for a member that exists and belongs to no set. */
typedef enum cfgr_on_existing {
    /* Same as CFGR_ON_EXISTING_REFUSE. */
    CFGR_ON_EXISTING_UNSET,
    /* The entry fails. */
    CFGR_ON_EXISTING_REFUSE,
    /* The set adopts the member. */
    CFGR_ON_EXISTING_ADOPT,
    /* The set creates the member if it is absent, and never changes it afterwards, regardless of who created it. */
    CFGR_ON_EXISTING_CREATE_ONLY,
} cfgr_on_existing;

/* The policy for a field that another field manager owns, and that the entry sets to another value. */
typedef enum cfgr_on_conflict {
    /* Same as CFGR_ON_CONFLICT_FAIL. */
    CFGR_ON_CONFLICT_UNSET,
    /* The entry fails. */
    CFGR_ON_CONFLICT_FAIL,
    /* The set takes ownership of the field. */
    CFGR_ON_CONFLICT_FORCE,
} cfgr_on_conflict;

/* The policy for a change that the server refuses because a field is immutable. */
typedef enum cfgr_on_immutable {
    /* Same as CFGR_ON_IMMUTABLE_FAIL. */
    CFGR_ON_IMMUTABLE_UNSET,
    /* The entry fails. */
    CFGR_ON_IMMUTABLE_FAIL,
    /* The host deletes the member and creates it again. */
    CFGR_ON_IMMUTABLE_RECREATE,
} cfgr_on_immutable;

/* The policy for a member whose owner is deleted, or that a later set omits. */
typedef enum cfgr_on_delete {
    /* Same as CFGR_ON_DELETE_WITH_OWNER. */
    CFGR_ON_DELETE_UNSET,
    /* The member is deleted. */
    CFGR_ON_DELETE_WITH_OWNER,
    /* The member is kept, and no longer belongs to a set. */
    CFGR_ON_DELETE_RETAIN,
    /* The member is deleted under CFGR_TERMINATION_WIPE_OUT, and kept otherwise. */
    CFGR_ON_DELETE_ONLY_UNDER_WIPE_OUT,
} cfgr_on_delete;

/* Describes one member of a desired set. Add it to an output with cfgr_output_desired_entry. */
typedef struct cfgr_desired_entry {
    /* Names the entry in `depends_on`, in orders and in results. The name must be unique among the entries and requests of an output. */
    const char *name;
    cfgr_content content;
    /* Names of entries that must be ready first. */
    cfgr_names depends_on;
    /* The condition under which the entry is ready. Default: healthy for a Kubernetes object, exists for anything else. */
    cfgr_readiness ready_when;
    /* A CEL expression over `object`, or NULL. The entry has failed while it is true. */
    const char *failed_when;
    /* The time that the entry may take to become ready, counted from its write or from the last time it was ready. 0 means no limit. */
    uint64_t timeout_ms;
    cfgr_on_existing on_existing;
    cfgr_on_conflict on_conflict;
    cfgr_on_immutable on_immutable;
    /*
     * Paths of fields, such as `.spec.replicas`, that the host does not set or correct once the object exists. Only for Kubernetes objects.
     */
    cfgr_names ignored_paths;
    cfgr_on_delete on_delete;
} cfgr_desired_entry;

/* A list of entries. */
typedef struct cfgr_desired_entries {
    cfgr_desired_entry *items;
    size_t count, capacity;
} cfgr_desired_entries;

/* The policy for the members when the owner is deleted. */
typedef enum cfgr_termination_policy {
    /* Same as CFGR_TERMINATION_DELETE. */
    CFGR_TERMINATION_UNSET,
    /* Owner and members are kept. */
    CFGR_TERMINATION_DO_NOT_TERMINATE,
    /* Deletes all members except volumes, volume claims and volume snapshots. */
    CFGR_TERMINATION_KEEP_VOLUMES,
    /* Deletes all members that `on_delete` does not keep. */
    CFGR_TERMINATION_DELETE,
    /* Like CFGR_TERMINATION_DELETE, but also deletes the members that every other policy keeps. */
    CFGR_TERMINATION_WIPE_OUT,
} cfgr_termination_policy;

/* Groups of names, which the host processes in sequence. */
typedef struct cfgr_groups {
    const cfgr_names *items;
    size_t count;
} cfgr_groups;

/* Groups for an order: `.provision = CFGR_GROUPS(CFGR_NAMES("a"), CFGR_NAMES("b", "c"))`. */
#define CFGR_GROUPS(...) \
    ((cfgr_groups){(const cfgr_names[]){__VA_ARGS__}, sizeof((const cfgr_names[]){__VA_ARGS__}) / sizeof(cfgr_names)})

/* Options of a set. An order replaces the dependencies between the entries that it names. An empty order changes nothing. */
typedef struct cfgr_desired_options {
    /* Deletes all members if the set is empty. Without this flag, a set without entries is an error. */
    bool allow_empty;
    cfgr_termination_policy termination_policy;
    /*
     * A path into the owner, such as `.spec.terminationPolicy`, or NULL. The field holds `DoNotTerminate`, `KeepVolumes`, `Delete` or
     * `WipeOut`. The host reads it when the owner is deleted, without calling the handler. It replaces `termination_policy`.
     */
    const char *termination_policy_at;
    /* The order of creation. */
    cfgr_groups provision;
    /* The order of updates. */
    cfgr_groups update;
    /* The order of deletion: the first group is deleted first. */
    cfgr_groups terminate;
} cfgr_desired_options;

/* All the members that should exist for the owner. */
typedef struct cfgr_desired_set {
    /* False if no handler has returned a set. */
    bool is_set;
    /* The entries, in any order. `depends_on` and the orders determine the order of execution. */
    cfgr_desired_entries entries;
    cfgr_desired_options options;
    /*
     * Requests that the host executes when the owner is being deleted, before it deletes any member. Each request waits for its
     * dependencies in `depends_on`. The host stores the requests encrypted, and executes those of the newest set that was ready.
     */
    cfgr_requests pre_terminate;
} cfgr_desired_set;

#endif
