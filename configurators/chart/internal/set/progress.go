package set

import (
	"fmt"
	"maps"
	"slices"

	"configurator.dev/chart/internal/manifest"
)

// runAnnotation names the run that has created a hook, such as "3 pre-upgrade".
const runAnnotation = "chart.configurator.dev/hook"

// Progress is the stored state of a release's hooks.
type Progress struct {
	Revision int `json:"revision,omitempty"`
	// Phases lists the events that the revision runs, and Finished counts those that are over.
	Phases   []string `json:"phases,omitempty"`
	Finished int      `json:"finished,omitempty"`
	// Done has the steps of unfinished phases that have succeeded.
	Done map[string]bool `json:"done,omitempty"`
	// Current is the step that the release waits for.
	Current attempt `json:"current,omitzero"`
	// Inherited is a task of the installation that an earlier revision has started.
	Inherited attempt `json:"inherited,omitzero"`
	// Filled has the keys of Secrets to which the release has given a value.
	Filled map[string]bool `json:"filled,omitempty"`
	// Claimed has the objects that the set may adopt.
	Claimed map[string]bool `json:"claimed,omitempty"`
	// Readopted is the last revision that has taken the members back from Helm.
	Readopted int `json:"readopted,omitempty"`
}

type attempt struct {
	Step string `json:"step"`
	Run  string `json:"run"`
	// Spec is the digest of the hook's spec.
	Spec   string `json:"spec"`
	Failed bool   `json:"failed,omitempty"`
}

// Installing reports whether the ordinary objects still wait for the pre-install hooks. The next revision is then an installation too.
func (p Progress) Installing() bool { return slices.Contains(p.pending(), preInstall) }

func (p Progress) pending() []string { return p.Phases[min(max(p.Finished, 0), len(p.Phases)):] }

func stepOf(phase string, hook *object) string { return phase + " " + hook.ID.String() }

func (p Progress) runOf(phase string, hook *object) string {
	if p.Inherited.Step == stepOf(phase, hook) {
		return p.Inherited.Run
	}
	return fmt.Sprint(p.Revision, " ", phase)
}

// begin returns a copy of the progress, for the revision of the input.
func (r *release) begin() Progress {
	before := r.Progress
	if before.Revision == r.Revision {
		before.Done, before.Claimed = maps.Clone(before.Done), maps.Clone(before.Claimed)
		return before
	}
	p := Progress{Revision: r.Revision, Done: map[string]bool{}, Claimed: map[string]bool{}, Readopted: before.Readopted}
	if r.Overwritten {
		p.Readopted = r.Revision
	}
	switch {
	case r.Event == Takeover:
	case r.Event == Install || before.Installing():
		p.Phases = []string{preInstall, postInstall}
	case slices.Contains(before.pending(), postInstall):
		p.Phases = []string{preUpgrade, postInstall, postUpgrade}
	default:
		p.Phases = []string{preUpgrade, postUpgrade}
	}
	for _, o := range slices.Concat(r.ordinary, r.hooks) {
		if before.Claimed[o.ID.String()] {
			p.Claimed[o.ID.String()] = true
		}
		// A task of the installation alone runs once in the life of a release.
		if !o.isTask() || o.has(preUpgrade, postUpgrade) {
			continue
		}
		for _, phase := range o.events {
			step, run := stepOf(phase, o), before.runOf(phase, o)
			outcome, same := r.outcome(o, run), attempt{Step: step, Run: run, Spec: digest(o.At("spec"))}
			if before.Done[step] || outcome == succeeded {
				p.Done[step] = true
			} else if outcome == running && (before.Current == same || before.Inherited == same) {
				p.Inherited = same
			}
		}
	}
	return p
}

// sequence returns the hooks of a phase. An upgrade that completes an installation runs a task of both only once.
func (r *release) sequence(phase string, p Progress) []*object {
	return slices.DeleteFunc(r.hooksOf(phase), func(hook *object) bool {
		return phase == postInstall && p.Phases[0] == preUpgrade && hook.isTask() && hook.has(preUpgrade, postUpgrade)
	})
}

// gatesOf returns the hooks whose outcome the handler must see: the actions, and the last one that the end of the phase deletes.
func gatesOf(sequence []*object) []*object {
	var gates []*object
	for _, hook := range slices.Backward(sequence) {
		if hook.isAction() || hook.isTransient() && len(gates) == 0 {
			gates = append(gates, hook)
		}
	}
	slices.Reverse(gates)
	return gates
}

// advance records the steps that have succeeded, up to the first that has not.
func (r *release) advance(p *Progress) {
	if p.Done == nil {
		p.Done = map[string]bool{}
	}
	for _, phase := range p.pending() {
		for _, hook := range gatesOf(r.sequence(phase, *p)) {
			step, run := stepOf(phase, hook), p.runOf(phase, hook)
			outcome := r.outcome(hook, run)
			if p.Done[step] || outcome == succeeded {
				p.Done[step] = true
				continue
			}
			hadFailed := p.Current.Step == step && p.Current.Failed
			p.Current = attempt{step, run, digest(hook.At("spec")), outcome == failed || hadFailed && hook.goesAfter("hook-failed")}
			if p.Current.Failed && !hadFailed {
				r.warn("HookFailed", "the %s hook %s of revision %d has failed; to retry, change the annotation chart.configurator.dev/upgrade",
					phase, hook.ID, p.Revision)
			}
			return
		}
		p.Finished++
	}
	p.Done, p.Current, p.Inherited = nil, attempt{}, attempt{}
}

type outcome int

const (
	absent outcome = iota
	running
	succeeded
	failed
)

// outcome returns the state of one run of a hook. The object of any other run counts as absent.
func (r *release) outcome(hook *object, run string) outcome {
	live := r.Live[hook.ID]
	switch {
	case run == "" || live.Annotation(runAnnotation) != run || !isMember(live) || !r.owns(hook, live):
		return absent
	case hook.is("", "Pod") && live.At("metadata", "deletionTimestamp") != nil:
		// A container that is told to stop may exit with any code.
		return absent
	case !hook.isTask() || live.Text("status", "phase") == "Succeeded" || hasCondition(live, "Complete"):
		return succeeded
	case live.Text("status", "phase") == "Failed" || hasCondition(live, "Failed"):
		return failed
	}
	return running
}

func hasCondition(live manifest.Object, name string) bool {
	conditions, _ := live.At("status", "conditions").([]any)
	return slices.ContainsFunc(conditions, func(item any) bool {
		condition, _ := item.(map[string]any)
		return condition["type"] == name && condition["status"] == "True"
	})
}
