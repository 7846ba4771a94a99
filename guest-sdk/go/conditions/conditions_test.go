package conditions

import (
	"testing"

	configurator "configurator.dev/sdk"
)

func app(generation string) configurator.JSON {
	return configurator.JSON(`{"metadata": {"generation": ` + generation + `}, "status": {"observedGeneration": 2, "conditions": [
		{"type": "Available", "status": "True", "lastTransitionTime": "earlier"},
		{"type": "Old", "status": "True", "observedGeneration": 1},
		{"type": "Failed", "status": "False"}]}}`)
}

func TestTheTimeChangesOnlyWithTheStatus(t *testing.T) {
	for holds, time := range map[bool]string{true: "earlier", false: "2026-01-01T00:00:00Z"} {
		got, err := Condition{Type: "Available", Status: Status(holds)}.For(app("3"), "2026-01-01T00:00:00.250Z")
		if err != nil || got.LastTransitionTime != time || got.ObservedGeneration != 3 {
			t.Error(got, err)
		}
	}
}

func TestAStaleOrAbsentConditionIsNotTrue(t *testing.T) {
	for _, name := range []string{"Available", "Old", "Failed", "Absent"} {
		if IsTrue(app("2"), name) != (name == "Available") || IsTrue(app("3"), name) || IsTrue(nil, name) {
			t.Error(name)
		}
	}
}
