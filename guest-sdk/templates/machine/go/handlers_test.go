package handlers

import (
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

func TestTheStepWaitsForAnApproval(t *testing.T) {
	output, err := configurator.Call("approve", configuratortest.Input(object{}))
	if err != nil {
		t.Fatal(err)
	}
	if _, waits := output.Outcome.(configurator.Wait); !waits {
		t.Errorf("got %#v, want a wait", output.Outcome)
	}
}

func TestAnApprovalCompletesTheStep(t *testing.T) {
	input := configuratortest.Input(object{})
	input.Context.Cause = configurator.Cause{Kind: configurator.CauseSignal, Signal: configurator.Signal{Name: "approved"}}
	output, err := configurator.Call("approve", input)
	if err != nil {
		t.Fatal(err)
	}
	if _, done := output.Outcome.(configurator.Done); !done {
		t.Errorf("got %#v, want done", output.Outcome)
	}
}
