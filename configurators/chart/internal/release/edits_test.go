package release

import (
	"strings"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/conditions"
)

const rotated = "cm90YXRlZCBieSBoYW5k"

// departures has the ways in which the objects leave the set, while the record stays.
var departures = map[string]func(*world){
	"deleted Configurator": (*world).orphan,
	"recreated owner":      func(w *world) { w.orphan(); w.recreateOwner() },
	"abandoned set": func(w *world) {
		w.orphan()
		w.owner.Finalizers, w.owner.Status.Conditions = []string{"configurator.dev/test"}, []conditions.Condition{{Type: "Ready", Reason: "Failed"}}
	},
}

func rotatedOutside(t *testing.T, changes files, depart func(*world)) (w *world, old string) {
	w = newWorld(t, changes)
	w.run(installed)
	old = w.password()
	depart(w)
	w.objects["Secret a"].At("data").(tree)["password"] = rotated
	return w, old
}

func TestAnEditOutsideTheSetWinsWhereTheChartLooksItUp(t *testing.T) {
	lookedUp := files{"templates/secret.yaml": `{{ $p := dig "data" "password" (randAlphaNum 16 | b64enc) (lookup "v1" "Secret" "team" "a") }}` +
		`{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: "{{ $p }}"}}`}
	for name, depart := range departures {
		t.Run(name, func(t *testing.T) {
			w, _ := rotatedOutside(t, lookedUp, depart)
			output := w.run(installed)
			w.equal(w.password(), rotated)
			w.equal(hasEvent(output, "EditAccepted"), true)
			w.owner.Spec = `{"size": 2}`
			w.run(second)
			w.equal(w.password(), rotated)
		})
	}
}

func TestAnyOtherEditOutsideTheSetStallsTheRelease(t *testing.T) {
	for name, depart := range departures {
		t.Run(name+" and a rebuild", func(t *testing.T) {
			w, _ := rotatedOutside(t, nil, depart)
			message := w.fails(rebuildAnnotation + "=1")
			w.equal(strings.Contains(message, "a/password") && !strings.Contains(message, "by hand"), true)
			// Neither the finalizer nor a new revision ends the stall.
			w.owner.Finalizers, w.owner.Spec = []string{"configurator.dev/test"}, `{"size": 2}`
			w.fails(rebuildAnnotation + "=1")
			w.owner.Annotations[rebuildAnnotation] = "1"
			w.run(second)
			w.equal(w.password(), rotated)
			w.equal(len(w.run(second).Requests), 0)
			w.owner.Spec = `{"size": 3}`
			w.run(third)
			w.equal(w.password(), rotated)
		})
		t.Run(name+" and a removed key", func(t *testing.T) {
			w, old := rotatedOutside(t, nil, depart)
			w.fails("a/password")
			delete(w.objects["Secret a"].At("data").(tree), "password")
			w.run(installed)
			w.equal(w.password(), old)
		})
	}
}

func TestAnEditThatTheHostDoesNotOverwriteStallsNothing(t *testing.T) {
	for _, option := range []string{`"onExisting": "CreateOnly"`, `"ignoredPaths": [".data.password"]`} {
		w, _ := rotatedOutside(t, nil, (*world).orphan)
		w.fake.Input.Context.Parameters = `{"rules": [{"match": {"kind": "Secret"}, ` + configurator.JSON(option) + `}]}`
		w.run(installed)
	}
}

func TestATextThatAwaitsTheSetsWriteIsNoEdit(t *testing.T) {
	composite := files{"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {conf: "password={{ randAlphaNum 16 }}\nsize={{ .Values.size }}"}}`}
	for name, depart := range map[string]func(*world){
		"return":   (*world).orphan,
		"adoption": func(w *world) { w.handToHelm(1, "deployed", nil); w.owner.Annotations[adoptAnnotation] = "1" },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, composite)
			w.run(installed)
			depart(w)
			w.owner.Spec, w.refusesSets = `{"size": 2}`, true
			w.run(second)
			w.refusesSets = false
			w.run(second)
		})
	}
}
