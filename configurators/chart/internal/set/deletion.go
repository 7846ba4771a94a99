package set

import (
	"fmt"
	"slices"
	"strings"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// last starts the name of a pre-terminate request that the host sends when the members are gone.
const last = "last#"

// deletionHooks returns a chain of requests that runs the hooks of an event, and cleans up after them.
func (r *release) deletionHooks(event, prefix string) ([]configurator.Request, error) {
	var requests, cleanup []configurator.Request
	for _, hook := range r.hooksOf(event) {
		resource, isServed := r.resourceOf(hook)
		if !isServed {
			return nil, fmt.Errorf("%s: the API server does not serve the kind of the %s hook %s; install it, or add %q to the parameter skipHooks",
				hook.Source, event, hook.ID, hook.ID.Name)
		}
		request := func(verb string, operation configurator.Operation) configurator.Request {
			return configurator.Request{Name: nameOf(prefix+event+" "+verb+" ", hook), Operation: operation}
		}
		remove := resource.Delete(hook.ID.Namespace, hook.ID.Name)
		run := request("run", resource.Apply(hook.ID.Namespace, hook.ID.Name, r.content(hook, ""), kubernetes.Force()))
		// A write to a terminating predecessor creates nothing. The host repeats it when that has gone.
		run.ReadyWhen = configurator.When("!has(object.metadata.deletionTimestamp)")
		if hook.isReplaced() {
			requests = append(requests, request("replace", remove))
		}
		if hook.isTask() {
			run.ReadyWhen = configurator.WhenHealthy()
			if hook.is("", "Pod") {
				run.ReadyWhen = configurator.When("object.status.phase == 'Succeeded'")
			}
		}
		requests = append(requests, run)
		// A task goes under any policy, because its Pod would hold up the deletion of its claims.
		if hook.isTransient() {
			cleanup = append(cleanup, request("delete", remove))
		}
	}
	slices.Reverse(cleanup)
	requests = append(requests, cleanup...)
	for i := 1; i < len(requests); i++ {
		requests[i].DependsOn = []string{requests[i-1].Name}
	}
	return requests, nil
}

// resourceOf also finds a kind that the release has yet to define.
func (r *release) resourceOf(hook *object) (kubernetes.Resource, bool) {
	for _, o := range r.ordinary {
		if o.isDefinition() && hook.is(o.Text("spec", "group"), o.Text("spec", "names", "kind")) {
			version := strings.TrimPrefix(hook.Text("apiVersion"), hook.ID.Group+"/")
			return kubernetes.Resource{Group: hook.ID.Group, Version: version, Plural: o.Text("spec", "names", "plural"), Kind: hook.ID.Kind}, true
		}
	}
	return r.Resource(hook.Text("apiVersion"), hook.ID.Kind)
}
