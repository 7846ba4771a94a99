package set

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
)

// release is an input whose objects are sorted into ordinary ones and hooks.
type release struct {
	Input
	ordinary []*object
	// hooks are in the order of their execution.
	hooks    []*object
	warnings []Warning
}

// read also returns a release with an error.
func read(in Input) (*release, error) {
	r := &release{Input: in}
	if err := checkRules(in.Rules); err != nil {
		return r, err
	}
	ordinary := map[manifest.ID]*object{}
	generated := map[string]int{}
	for _, rendered := range in.Objects {
		o := objectOf(rendered, in.SkipHooks)
		if o.IsHook() && !o.isTransient() {
			entry, isReplaced := r.options(o), o.isReplaced()
			o.isRuled = entry.OnExisting == configurator.OnExistingCreateOnly || entry.OnDelete != configurator.OnDeleteRetain
			if o.isRuled && isReplaced && o.has(preUpgrade, postUpgrade) {
				r.warn("HookSkipped", "an upgrade does not create the hook %s again, because a rule sets its onExisting or onDelete", o.ID)
			}
		}
		if prefix := o.Text("metadata", "generateName"); o.ID.Name == "" && prefix != "" {
			generated[prefix]++
			o.ID.Name = prefix[:min(len(prefix), 58)] + digest([]any{in.Namespace, in.Name, prefix, generated[prefix]})[:5]
		}
		switch {
		case o.is("", "Namespace") && o.ID.Name == in.Namespace:
			r.warn("ObjectSkipped", "%s in %s is skipped, because a release cannot own its namespace", o.ID, o.Source)
		case !o.IsHook():
			if err := o.checkPorts(); err != nil {
				return r, err
			}
			ordinary[o.ID] = o
			r.ordinary = append(r.ordinary, o)
		case o.isOnlyForRollbacks():
			return r, fmt.Errorf("%s: the %s hook %s is unsupported, because an undo runs no hooks; to omit it, add %q to the parameter skipHooks",
				o.Source, o.events[0], o.ID, o.events[0])
		case len(o.events) > 0:
			r.hooks = append(r.hooks, o)
		}
	}
	var rollbacks []string
	for _, hook := range r.hooks {
		if hook.has(preRollback, postRollback) {
			rollbacks = append(rollbacks, hook.ID.String())
		}
		twin := ordinary[hook.ID]
		if twin == nil {
			continue
		}
		if hook.isTask() {
			return r, fmt.Errorf("%s is a hook in %s and an ordinary object in %s; rename one, or add %q to the parameter skipHooks",
				hook.ID, hook.Source, twin.Source, hook.ID.Name)
		}
		// Charts repeat an object as a hook, so that it exists in time. The ordinary one serves both purposes.
		twin.isEarly = twin.isEarly || hook.has(preInstall, preUpgrade)
		hook.events = slices.DeleteFunc(hook.events, func(event string) bool { return event != postDelete })
	}
	if len(rollbacks) > 0 {
		r.warn("HookSkipped", "an undo runs no rollback hooks; to accept that, add pre-rollback and post-rollback to the parameter skipHooks: %s",
			strings.Join(rollbacks, ", "))
	}
	slices.SortStableFunc(r.hooks, func(a, b *object) int {
		return cmp.Or(cmp.Compare(a.weight(), b.weight()), cmp.Compare(a.ID.Name, b.ID.Name))
	})
	return r, nil
}

// hooksOf returns the hooks of an event. Of those with the same ID, the first counts.
func (r *release) hooksOf(event string) []*object {
	var hooks []*object
	seen := map[manifest.ID]bool{}
	for _, hook := range r.hooks {
		if hook.has(event) && !seen[hook.ID] {
			seen[hook.ID] = true
			hooks = append(hooks, hook)
		}
	}
	return hooks
}

func (r *release) warn(reason, format string, arguments ...any) {
	r.warnings = append(r.warnings, Warning{reason, fmt.Sprintf(format, arguments...)})
}
