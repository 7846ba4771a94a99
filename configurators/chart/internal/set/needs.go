package set

import (
	"fmt"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// linkNeeds finds what each object needs, and the ordinary objects that therefore leave their place between the hooks. It considers the
// hooks that are over too, so that the other entries stay the same throughout a revision.
func (r *release) linkNeeds(p Progress) {
	all := slices.Concat(r.ordinary, r.hooks)
	for _, rule := range r.Rules {
		needed := filter(all, func(o *object) bool {
			return slices.ContainsFunc(rule.DependsOn, func(s Selector) bool { return s.matches(o.ID) })
		})
		for _, o := range all {
			if rule.Match.matches(o.ID) {
				o.needs = append(o.needs, filter(needed, func(other *object) bool { return other.ID != o.ID })...)
			}
		}
	}
	var before, after []*object
	for _, phase := range p.Phases {
		if isPre(phase) {
			before = r.sequence(phase, p)
		} else {
			after = append(after, r.sequence(phase, p)...)
		}
	}
	r.markEarly(before)
	r.markLate(after)
}

// markEarly marks the objects that these hooks need. A workload takes all claims and passive objects along.
func (r *release) markEarly(hooks []*object) {
	// The host makes an object wait for its Namespace and its definition.
	providers := map[manifest.ID][]*object{}
	for _, o := range r.ordinary {
		if o.isDefinition() {
			providers[manifest.ID{Group: o.Text("spec", "group"), Kind: o.Text("spec", "names", "kind")}] = []*object{o}
		} else if o.is("", "Namespace") {
			providers[manifest.ID{Namespace: o.ID.Name}] = []*object{o}
		}
	}
	basics := filter(r.ordinary, func(o *object) bool { return len(o.needs) == 0 && (o.isPassive() || o.isClaim()) })
	visit(slices.Concat(hooks, filter(r.ordinary, func(o *object) bool { return o.isEarly })), func(o *object) []*object {
		o.isEarly = true
		next := slices.Concat(o.needs, providers[manifest.ID{Group: o.ID.Group, Kind: o.ID.Kind}], providers[manifest.ID{Namespace: o.ID.Namespace}])
		if !o.IsHook() && o.isWorkload() {
			next, basics = append(next, basics...), nil
		}
		return next
	})
}

// markLate marks the objects that become ready only after these hooks.
func (r *release) markLate(hooks []*object) {
	dependents := map[*object][]*object{}
	for _, o := range r.ordinary {
		for _, needed := range o.needs {
			dependents[needed] = append(dependents[needed], o)
		}
	}
	visit(slices.Concat(hooks, filter(r.ordinary, func(o *object) bool { return o.awaitsAny(hooks) })), func(o *object) []*object {
		o.isLate = true
		return dependents[o]
	})
}

// awaitsAny recognizes a workload that mounts one of these hooks, or whose init containers wait for one. A false match is harmless: the
// hook then starts as it does without --wait.
func (o *object) awaitsAny(hooks []*object) bool {
	pod, _ := o.At("spec", "template", "spec").(map[string]any)
	if pod == nil || len(hooks) == 0 {
		return false
	}
	whole, initial := fmt.Sprint(pod), fmt.Sprint(pod["initContainers"])
	return slices.ContainsFunc(hooks, func(hook *object) bool {
		name := hook.ID.Name
		if hook.isTask() {
			return strings.Contains(initial, name) || strings.Contains(name, "migrat") && strings.Contains(initial, "migrat")
		}
		isMountable := hook.is("", "ConfigMap", "Secret", "ServiceAccount", "PersistentVolumeClaim")
		return isMountable && !hook.isTransient() && !hook.isEarly && strings.Contains(whole, ":"+name)
	})
}

// visit calls next once for each object that it reaches.
func visit(pending []*object, next func(*object) []*object) {
	seen := map[*object]bool{}
	for i := 0; i < len(pending); i++ {
		if o := pending[i]; !seen[o] {
			seen[o] = true
			pending = append(pending, next(o)...)
		}
	}
}

func filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

func isPre(phase string) bool { return strings.HasPrefix(phase, "pre-") }
