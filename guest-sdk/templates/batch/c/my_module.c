/* Labels Pods with the zone of their Node, in batches. */
#include <configurator_sdk.h>

static const cfgr_error *read_nodes(const cfgr_input *input, cfgr_output *output) {
    cfgr_members names = {0};
    for (size_t i = 0; i < input->object_count; i++) {
        const char *name;
        CFGR_TRY(cfgr_need_string(cfgr_watched_object(&input->objects[i]), "/spec/nodeName", &name));
        cfgr_members_set(&names, name, cfgr_null());
    }
    for (size_t i = 0; i < names.count; i++) {
        const char *name = names.members[i].key;
        cfgr_output_request(output, name, cfgr_kubernetes_get(CFGR_NODE, NULL, name), .group_by = "nodes");
    }
    return NULL;
}

static const cfgr_error *label_pods(const cfgr_input *input, cfgr_output *output) {
    cfgr_results results;
    CFGR_TRY(cfgr_input_group(input, "nodes", &results));
    cfgr_members zones = {0};
    for (size_t i = 0; i < results.count; i++) {
        cfgr_json node;
        CFGR_TRY(cfgr_result_found(&results.items[i], &node));
        cfgr_json zone = cfgr_get(cfgr_at(node, "/metadata/labels"), "topology.kubernetes.io/zone");
        cfgr_members_add(&zones, results.items[i].request_name, zone);
    }
    for (size_t i = 0; i < input->object_count; i++) {
        cfgr_json pod = cfgr_watched_object(&input->objects[i]);
        const char *namespace, *name, *node_name;
        CFGR_TRY(cfgr_need_string(pod, "/metadata/namespace", &namespace));
        CFGR_TRY(cfgr_need_string(pod, "/metadata/name", &name));
        CFGR_TRY(cfgr_need_string(pod, "/spec/nodeName", &node_name));
        cfgr_json zone = cfgr_get(cfgr_object(&zones), node_name);
        if (cfgr_is_absent(zone)) {
            continue;
        }
        cfgr_json patch = CFGR_OBJECT({"metadata", CFGR_OBJECT({"labels", CFGR_OBJECT({"example.org/zone", zone})})});
        /* With `of`, a failure affects only this Pod. */
        cfgr_output_request(output, cfgr_concat(namespace, "/", name), cfgr_kubernetes_patch(CFGR_POD, namespace, name, patch),
                            .of = {namespace, name});
    }
    return NULL;
}

CFGR_MODULE(
    {"read-nodes", read_nodes, .accepts = CFGR_ACCEPTS_BATCH, .description = "Reads each Node once."},
    {"label-pods", label_pods, .accepts = CFGR_ACCEPTS_BATCH, .description = "Labels each Pod."});
