// Package set turns a manifest into a desired set with Helm's meaning. Its functions are pure.
//
// Hooks are members. Secrets, ConfigMaps, accounts and roles are kept like ordinary objects. Every other hook is an action, which is written
// only at its events. A task is an action that can fail: a Job or a Pod.
//
// Actions and hooks with the policy hook-succeeded are transient entries, which hold back their dependents until the next set releases
// them. All other entries stay the same throughout a revision, so that an undo sees one set.
package set

import (
	"cmp"
	"encoding/json"
	"slices"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// Event is the meaning of a revision for its release.
type Event string

// The events. A takeover runs no hook.
const (
	Install  Event = "install"
	Upgrade  Event = "upgrade"
	Takeover Event = "takeover"
)

// Followed lists the fields of the wanted objects whose change needs another build.
var Followed = []string{".metadata.annotations", ".status.conditions", ".status.phase"}

// Input is a revision of a release, and its state in the cluster.
type Input struct {
	Name, Namespace string
	Objects         []manifest.Object
	Event           Event
	Revision        int
	// Progress is the result of the last build, also that of an earlier revision.
	Progress Progress
	// Live has the wanted objects that exist.
	Live map[manifest.ID]manifest.Object
	// Adopt takes over the objects that Helm has installed for this release.
	Adopt bool
	// Overwritten is true if Helm has written the members since the last build.
	Overwritten bool
	// Renewed has the objects in which the release has renewed a certificate or regenerated a value. A hook among them stays current.
	Renewed []manifest.ID
	Rules   []Rule
	// SkipHooks lists events, names of objects, and ends of the paths of templates.
	SkipHooks []string
	// Resource finds a served kind.
	Resource func(apiVersion, kind string) (kubernetes.Resource, bool)
}

// Result is the next step of a release. The caller stores the progress, then sends the requests, and then returns the set.
type Result struct {
	Set      *configurator.DesiredSet
	Progress Progress
	Requests []configurator.Request
	// Warnings omits those of earlier builds.
	Warnings []Warning
	// Settled is true if no hook is pending.
	Settled bool
}

// Warning is the content of an Event.
type Warning struct{ Reason, Message string }

// Wanted returns the objects that [Build] needs in Live.
func Wanted(in Input) []manifest.ID {
	// Build reports the error.
	release, _ := read(in)
	var wanted []manifest.ID
	seen := map[manifest.ID]bool{}
	want := func(o *object, isWanted bool) {
		if isWanted && !seen[o.ID] {
			seen[o.ID] = true
			wanted = append(wanted, o.ID)
		}
	}
	progress := release.begin()
	for _, o := range release.unclaimed(progress) {
		want(o, true)
	}
	for _, hook := range release.hooks {
		want(hook, hook.isAction() && hook.isOfRevisions())
	}
	for _, phase := range progress.pending() {
		for _, gate := range gatesOf(release.sequence(phase, progress)) {
			want(gate, true)
		}
	}
	return wanted
}

// Build returns the next step of a release. Only another input resolves its errors.
func Build(in Input) (Result, error) {
	release, err := read(in)
	if err != nil {
		return Result{}, err
	}
	if in.Progress.Revision == in.Revision {
		release.warnings = nil
	}
	progress := release.begin()
	if err := release.claim(&progress); err != nil {
		return Result{}, err
	}
	release.advance(&progress)
	release.leavePlaceholders(&progress)
	release.linkNeeds(progress)
	nodes, requests := release.nodes(progress)
	set := arrange(nodes)
	if in.Revision%2 == 0 {
		// An empty group has no effect, but distinguishes two revisions with the same objects. An undo would otherwise skip one.
		set.Orders.Terminate = append(set.Orders.Terminate, []string{})
	}
	before, errBefore := release.deletionHooks(preDelete, transient)
	after, errAfter := release.deletionHooks(postDelete, last)
	set.PreTerminate = append(before, after...)
	return Result{set, progress, requests, release.warnings, len(progress.pending()) == 0}, cmp.Or(errBefore, errAfter)
}

// Working returns the task that the revision waits for, if it has a running Pod.
func Working(in Input) (manifest.ID, bool) {
	// Build reports the error.
	release, _ := read(in)
	for _, hook := range release.hooks {
		live := in.Live[hook.ID]
		ready, _ := live.At("status", "ready").(json.Number)
		hasPod := ready != "" && ready != "0" || live.Text("status", "phase") == "Running"
		if hasPod && release.outcome(hook, in.Progress.Current.Run) == running {
			return hook.ID, true
		}
	}
	return manifest.ID{}, false
}

// Skips reports whether an object is a test or a skipped hook.
func (in Input) Skips(rendered manifest.Object) bool {
	o := objectOf(rendered, in.SkipHooks)
	return o.IsHook() && len(o.events) == 0
}

// Unsupported returns the events that SkipHooks must list for these objects.
func Unsupported(objects []manifest.Object) []string {
	var events []string
	for _, rendered := range objects {
		if hook := objectOf(rendered, nil); hook.isOnlyForRollbacks() {
			events = append(events, hook.events...)
		}
	}
	slices.Sort(events)
	return slices.Compact(events)
}
