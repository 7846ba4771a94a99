package release

import (
	"maps"
	"slices"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// attribute finds the releases of the hooks that belong to no set, and corrects their annotations in memory.
func (l *live) attribute(questions []question) error {
	var hooks []manifest.Object
	for _, q := range questions {
		hook := l.surveyed[q.id]
		if q.isFollowed {
			hook = l.followed[q.id]
		}
		if hook.IsHook() && !isMember(hook) {
			hooks = append(hooks, hook)
		}
	}
	// Another run of a task replaces it, as in Helm.
	unmarked := slices.DeleteFunc(slices.Clone(hooks), func(hook manifest.Object) bool {
		return hook.Annotation(releaseName) != "" || hook.ID.Kind == "Job" || hook.ID.Kind == "Pod"
	})
	inherited, err := l.inherit(hooks)
	if err != nil {
		return err
	}
	return l.leaveToHelm(append(unmarked, inherited...))
}

// inherit gives the release the hooks that a deleted release has left, and returns them.
// Only a deletion removes a record. A Secret stays with the namespace of its release.
func (l *live) inherit(hooks []manifest.Object) (inherited []manifest.Object, err error) {
	var foreign []manifest.Object
	var requests []configurator.Request
	for _, hook := range hooks {
		other := *l.owner
		other.Name, other.Namespace = hook.Annotation(releaseName), hook.Annotation(releaseNamespace)
		isAllowed := other.Namespace == l.owner.Namespace || hook.ID.Kind != "Secret" && isAddressable(other.Namespace)
		if !l.owner.owns(hook) && isAddressable(other.Name) && isAllowed {
			foreign = append(foreign, hook)
			requests = append(requests, configurator.Request{Operation: other.recordName().Get(), OnError: configurator.OnErrorCatch})
		}
	}
	results, err := l.cluster.ReadRequests(requests...)
	for i, result := range results {
		if fault := result.Error; fault != nil && fault.Kind == configurator.ResourcePermission {
			continue
		}
		if record, err := result.Found(); err != nil {
			return nil, err
		} else if record == "" {
			l.assign(foreign[i], l.owner.Name)
			inherited = append(inherited, foreign[i])
		}
	}
	return inherited, err
}

// leaveToHelm gives a hook to another release of Helm in the namespace that lists it, unless Helm lists it for this release too.
// Helm does not mark its hooks.
func (l *live) leaveToHelm(hooks []manifest.Object) error {
	if len(hooks) == 0 {
		return nil
	}
	listed, err := l.hooksOfHelm()
	for _, hook := range hooks {
		names := listed[manifest.ID{Kind: hook.ID.Kind, Name: hook.ID.Name}]
		if len(names) > 0 && !slices.Contains(names, l.owner.Name) {
			l.assign(hook, names[0])
		}
	}
	return err
}

// hooksOfHelm returns the names of Helm's releases by the kinds and names of their hooks.
func (l *live) hooksOfHelm() (map[manifest.ID][]string, error) {
	if l.helmHooks != nil {
		return l.helmHooks, nil
	}
	var secrets []configurator.JSON
	list := kubernetes.Secret.List(l.owner.Namespace, kubernetes.Labels("owner=helm"), kubernetes.MetadataOnly(), kubernetes.Follow(".metadata.labels"))
	if err := l.cluster.List(list, &secrets); err != nil {
		return nil, err
	}
	releases := map[string][]configurator.JSON{}
	for _, secret := range secrets {
		name := secret.At("metadata", "labels", "name").Text()
		releases[name] = append(releases[name], secret)
	}
	var names []string
	var requests []configurator.Request
	for _, name := range slices.Sorted(maps.Keys(releases)) {
		if head := helmHeadOf(releases[name]); head.revision > 0 {
			get := kubernetes.Secret.Get(l.owner.Namespace, head.secret, kubernetes.Live(), kubernetes.Follow())
			names, requests = append(names, name), append(requests, configurator.Request{Operation: get, OnError: configurator.OnErrorCatch})
		}
	}
	results, err := l.cluster.ReadRequests(requests...)
	if err != nil {
		return nil, err
	}
	listed := map[manifest.ID][]string{}
	for i, result := range results {
		secret, err := result.Found()
		if err != nil {
			return nil, err
		}
		release, _ := unpackHelm(secret)
		for _, hook := range release.Hooks {
			id := manifest.ID{Kind: hook.Kind, Name: hook.Name}
			listed[id] = append(listed[id], names[i])
		}
	}
	l.helmHooks = listed
	return listed, nil
}

// assign names the release of a hook, which lies in the owner's namespace.
func (l *live) assign(hook manifest.Object, release string) {
	annotations, _ := hook.At("metadata", "annotations").(map[string]any)
	annotations[releaseName], annotations[releaseNamespace] = release, l.owner.Namespace
}
