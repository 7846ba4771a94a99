/* The tests call a handler like any function. */
#include <configurator_test.h>

static void the_service_waits_for_the_deployment(void) {
    cfgr_input input = cfgr_test_input(cfgr_test_json("{'metadata': {'namespace': 'shop', 'name': 'web'}, 'spec': {'image': 'nginx:1'}}"));
    cfgr_output output = {0};
    CFGR_EXPECT(cfgr_call("root", &input, &output) == NULL);
    CFGR_EXPECT(output.desired.entries.count == 2);
    CFGR_EXPECT_TEXT(output.desired.entries.items[1].depends_on.items[0], "deployment");
}

int main(void) {
    the_service_waits_for_the_deployment();
    return cfgr_test_end();
}
