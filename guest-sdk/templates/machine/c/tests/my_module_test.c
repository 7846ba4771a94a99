/* The tests call a handler like any function. */
#include <configurator_test.h>

static void a_myobject_waits_for_its_approval(void) {
    cfgr_input input = cfgr_test_input(cfgr_test_json("{}"));
    cfgr_output output = {0};
    CFGR_EXPECT(cfgr_call("approve", &input, &output) == NULL);
    CFGR_EXPECT(output.outcome.kind == CFGR_WAIT);
}

static void an_approval_completes_the_step(void) {
    cfgr_input input = cfgr_test_input(cfgr_test_json("{}"));
    input.context.cause = (cfgr_cause){.kind = CFGR_CAUSE_SIGNAL, .signal = "approved"};
    cfgr_output output = {0};
    CFGR_EXPECT(cfgr_call("approve", &input, &output) == NULL);
    CFGR_EXPECT(output.outcome.kind == CFGR_DONE);
}

int main(void) {
    a_myobject_waits_for_its_approval();
    an_approval_completes_the_step();
    return cfgr_test_end();
}
