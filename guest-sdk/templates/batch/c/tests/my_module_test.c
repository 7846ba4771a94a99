/* The tests call a handler like any function. */
#include <configurator_test.h>

static void pods_on_one_node_share_a_read(void) {
    cfgr_json pod = cfgr_test_json("{'spec': {'nodeName': 'worker-1'}}");
    cfgr_input input = cfgr_test_batch(CFGR_ARRAY(pod, pod));
    cfgr_output output = {0};
    CFGR_EXPECT(cfgr_call("read-nodes", &input, &output) == NULL);
    CFGR_EXPECT(output.requests.count == 1);
    CFGR_EXPECT_TEXT(output.requests.items[0].group_by, "nodes");
}

int main(void) {
    pods_on_one_node_share_a_read();
    return cfgr_test_end();
}
