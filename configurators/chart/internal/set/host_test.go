package set

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
	"sigs.k8s.io/yaml"
)

// shorthand is the form of objects in hooks.yaml, with the further fields policy and keep.
type shorthand []map[string]map[string]any

func (s shorthand) objects() []manifest.Object {
	groups := map[string]string{
		"Job": "batch", "Deployment": "apps", "Role": "rbac.authorization.k8s.io", "RoleBinding": "rbac.authorization.k8s.io", "Thing": "example.org",
		"ValidatingWebhookConfiguration": "admissionregistration.k8s.io", "HorizontalPodAutoscaler": "autoscaling",
	}
	annotations := map[string]string{"hook": "hook", "weight": "hook-weight", "policy": "hook-delete-policy", "keep": "resource-policy"}
	var objects []manifest.Object
	for _, item := range s {
		for title, content := range item {
			kind, name, _ := strings.Cut(title, " ")
			content["kind"], content["apiVersion"] = kind, groups[kind]+"/v1"
			for field, annotation := range annotations {
				if content[field] != nil {
					child(child(content, "metadata"), "annotations")["helm.sh/"+annotation] = content[field]
				}
			}
			if content["pod"] != nil {
				child(child(content, "spec"), "template")["spec"] = content["pod"]
			}
			id := manifest.ID{Group: groups[kind], Kind: kind, Namespace: "apps", Name: name}
			objects = append(objects, manifest.Object{ID: id, Source: "shop/templates/" + name + ".yaml", Content: content})
		}
	}
	return objects
}

func decode[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func encode(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// host applies sets by the rules of the protocol.
type host struct {
	*testing.T
	in   Input
	last Result
	live map[manifest.ID]manifest.Object
	// names and applied have the entry and the content of each member.
	names, applied map[manifest.ID]string
	// states has the condition of each object that does not succeed.
	states map[string]string
}

func newHost(t *testing.T, objects string) *host {
	resource := func(_, kind string) (kubernetes.Resource, bool) {
		return kubernetes.Resource{Kind: kind}, kind != "Thing"
	}
	return &host{
		T: t, live: map[manifest.ID]manifest.Object{}, names: map[manifest.ID]string{}, applied: map[manifest.ID]string{}, states: map[string]string{},
		in: Input{Name: "shop", Namespace: "apps", Objects: decode[shorthand](t, objects).objects(), Event: Install, Revision: 1, Resource: resource},
	}
}

func (h *host) upgrade() *host {
	h.in.Event = Upgrade
	h.in.Revision++
	return h
}

func (h *host) try() (Result, error) {
	h.in.Live = map[manifest.ID]manifest.Object{}
	for _, id := range Wanted(h.in) {
		if live, exists := h.live[id]; exists {
			h.in.Live[id] = live
		}
	}
	before := digest(h.in)
	result, err := Build(h.in)
	h.equal(digest(h.in), before)
	return result, err
}

func (h *host) build() Result {
	h.Helper()
	result, err := h.try()
	if err != nil {
		h.Fatal(err)
	}
	h.last, h.in.Progress = result, decode[Progress](h.T, encode(h.T, result.Progress))
	return result
}

func (h *host) refuses(message string) {
	h.Helper()
	if _, err := h.try(); err == nil || !strings.Contains(err.Error(), message) {
		h.Errorf("got %v, want %q", err, message)
	}
}

func (h *host) equal(got, want any) {
	h.Helper()
	if got, want := encode(h.T, got), encode(h.T, want); got != want {
		h.Errorf("got  %s\nwant %s", got, want)
	}
}

func (h *host) objectOf(entry configurator.DesiredEntry) *object {
	o := manifest.Object{Content: entry.Content.(configurator.KubernetesContent).Object.(map[string]any)}
	o.ID = manifest.ID{Group: strings.TrimSuffix(o.Text("apiVersion"), "/v1"), Kind: o.Text("kind"), Namespace: "apps", Name: o.Text("metadata", "name")}
	return &object{Object: o}
}

func (h *host) remove(name string) {
	maps.DeleteFunc(h.live, func(id manifest.ID, _ manifest.Object) bool { return id.Name == name })
}

func (h *host) end(name, condition string) {
	for id, live := range h.live {
		if id.Name == name {
			live.Content["status"] = decode[any](h.T, "conditions: [{status: 'True', type: "+condition+"}]")
		}
	}
}

func (h *host) has(want string) {
	h.Helper()
	var names []string
	for id := range h.live {
		names = append(names, id.Name)
	}
	slices.Sort(names)
	h.equal(strings.Join(names, " "), want)
}

// writes runs until nothing changes, and checks the waves of hooks and Deployments. The set that an undo sees must stay the same.
func (h *host) writes(want string) {
	h.Helper()
	var waves []string
	first := lasting(h.build().Set)
	for range 100 {
		due := h.due()
		h.equal(lasting(h.last.Set), first)
		if len(due) == 0 {
			break
		}
		hidden := filter(due, func(entry configurator.DesiredEntry) bool {
			o := h.objectOf(entry)
			return !o.is("apps", "Deployment") && (!o.IsHook() || entry.OnExisting == configurator.OnExistingCreateOnly)
		})
		if len(hidden) > 0 {
			h.write(hidden)
		} else {
			waves = append(waves, h.write(due))
		}
		h.build()
	}
	h.equal(strings.Join(waves, " | "), want)
}

func (h *host) write(entries []configurator.DesiredEntry) string {
	var names []string
	for _, entry := range entries {
		o := h.objectOf(entry)
		h.live[o.ID], h.names[o.ID], h.applied[o.ID] = o.Object, entry.Name, digest(o.Content)
		child(child(o.Content, "metadata"), "labels")["applyset.kubernetes.io/part-of"] = "set"
		h.end(o.ID.Name, cmp.Or(h.states[o.ID.Name], "Complete"))
		names = append(names, o.ID.Name)
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// due deletes the members of past steps, and returns the entries that the host may write now.
func (h *host) due() []configurator.DesiredEntry {
	set := h.last.Set
	for id, name := range h.names {
		if isStep(name) && !slices.ContainsFunc(set.Entries, func(entry configurator.DesiredEntry) bool { return entry.Name == name }) {
			delete(h.live, id)
		}
	}
	ready := map[string]bool{}
	outdated := filter(set.Entries, func(entry configurator.DesiredEntry) bool {
		o := h.objectOf(entry)
		live, exists := h.live[o.ID]
		isCurrent := exists && h.applied[o.ID] == digest(o.Content) ||
			entry.OnExisting == configurator.OnExistingCreateOnly && (exists || isStep(entry.Name))
		ready[entry.Name] = isCurrent && (entry.ReadyWhen == configurator.WhenExists() && entry.FailedWhen != "true" ||
			!isStep(entry.Name) && hasCondition(live, "Complete"))
		return !isCurrent
	})
	return filter(outdated, func(entry configurator.DesiredEntry) bool {
		needed := entry.DependsOn
		if i := slices.IndexFunc(set.Orders.Update, func(group []string) bool { return slices.Contains(group, entry.Name) }); i > 0 {
			needed = slices.Concat(needed, set.Orders.Update[i-1])
		}
		return !slices.ContainsFunc(needed, func(name string) bool { return !ready[name] })
	})
}

func isStep(name string) bool { return strings.HasPrefix(name, transient) }

func lasting(set *configurator.DesiredSet) string {
	orders := *set.Orders
	orders.Terminate = filter(orders.Terminate, func(group []string) bool { return !slices.ContainsFunc(group, isStep) })
	rest := configurator.DesiredSet{Orders: &orders}
	for _, entry := range set.Entries {
		if !isStep(entry.Name) {
			entry.DependsOn = slices.DeleteFunc(slices.Clone(entry.DependsOn), isStep)
			rest.Entry(entry)
		}
	}
	return rest.String()
}
