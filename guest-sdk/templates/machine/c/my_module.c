/* Stages a MyKind, waits for its approval, and publishes it. */
#include <configurator_sdk.h>

/* Writes the version to the ConfigMap of an environment. */
static const cfgr_error *deploy(cfgr_json myobject, const char *environment, cfgr_output *output) {
    const char *namespace, *name;
    CFGR_TRY(cfgr_need_string(myobject, "/metadata/namespace", &namespace));
    CFGR_TRY(cfgr_need_string(myobject, "/metadata/name", &name));
    name = cfgr_concat(name, "-", environment);
    cfgr_json body = CFGR_OBJECT(
        {"apiVersion", cfgr_string("v1")},
        {"kind", cfgr_string("ConfigMap")},
        {"metadata", CFGR_OBJECT({"namespace", cfgr_string(namespace)}, {"name", cfgr_string(name)})},
        {"data", CFGR_OBJECT({"version", cfgr_at(myobject, "/spec/version")})});
    cfgr_output_request(output, "deploy", cfgr_kubernetes_apply(CFGR_CONFIG_MAP, namespace, name, body));
    return NULL;
}

static const cfgr_error *stage(const cfgr_input *input, cfgr_output *output) {
    return deploy(cfgr_input_object(input), "staging", output);
}

static const cfgr_error *approve(const cfgr_input *input, cfgr_output *output) {
    /* The host calls this handler again when the signal arrives. */
    if (input->context.cause.kind != CFGR_CAUSE_SIGNAL) {
        cfgr_output_wait(output, .signals = CFGR_NAMES("approved"));
    }
    return NULL;
}

static const cfgr_error *publish(const cfgr_input *input, cfgr_output *output) {
    return deploy(cfgr_input_object(input), "live", output);
}

CFGR_MODULE(
    {"stage", stage, .description = "Deploys the version to staging."},
    {"approve", approve, .description = "Waits for an approval."},
    {"publish", publish, .description = "Makes the version live."});
