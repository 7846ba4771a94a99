/* Gives every MyKind a Deployment, and a Service when the Deployment is ready. */
#include <configurator_sdk.h>

static const cfgr_error *root(const cfgr_input *input, cfgr_output *output) {
    cfgr_json myobject = cfgr_input_object(input);
    cfgr_json name = cfgr_at(myobject, "/metadata/name");
    cfgr_json metadata = CFGR_OBJECT({"namespace", cfgr_at(myobject, "/metadata/namespace")}, {"name", name});
    cfgr_json labels = CFGR_OBJECT({"app", name});
    cfgr_json container = CFGR_OBJECT({"name", cfgr_string("app")}, {"image", cfgr_at(myobject, "/spec/image")});
    cfgr_json pod = CFGR_OBJECT({"metadata", CFGR_OBJECT({"labels", labels})}, {"spec", CFGR_OBJECT({"containers", CFGR_ARRAY(container)})});
    cfgr_json deployment = CFGR_OBJECT(
        {"apiVersion", cfgr_string("apps/v1")},
        {"kind", cfgr_string("Deployment")},
        {"metadata", metadata},
        {"spec", CFGR_OBJECT({"selector", CFGR_OBJECT({"matchLabels", labels})}, {"template", pod})});
    cfgr_json service = CFGR_OBJECT(
        {"apiVersion", cfgr_string("v1")},
        {"kind", cfgr_string("Service")},
        {"metadata", metadata},
        {"spec", CFGR_OBJECT({"selector", labels}, {"ports", CFGR_ARRAY(CFGR_OBJECT({"port", cfgr_integer(80)}))})});
    cfgr_output_desired_entry(output, "deployment", deployment);
    cfgr_output_desired_entry(output, "service", service, .depends_on = CFGR_NAMES("deployment"));
    return NULL;
}

CFGR_MODULE({"root", root, .description = "Returns the objects of a MyKind."});
