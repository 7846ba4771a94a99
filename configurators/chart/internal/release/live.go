package release

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/set"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// live reads objects for one call, each at most once in each way.
type live struct {
	cluster *configurator.Cluster
	owner   *Owner
	kinds   kinds
	allows  func(manifest.ID) bool
	// surveyed has answers of the server, which start no run. followed has tracked answers, which may come from the cache.
	surveyed, followed index
	// refused has the host's message for each object that the Configurator may not read.
	refused map[manifest.ID]string
	asked   map[question]bool
	// adopts reports whether a rule takes over an object, and reuses whether one leaves it as it is.
	adopts, reuses func(manifest.ID) bool
	// unrelated has the objects of another release of Helm that has the same name.
	unrelated index
	// helmHooks is the result of hooksOfHelm, or nil.
	helmHooks map[manifest.ID][]string
}

type question struct {
	id         manifest.ID
	isFollowed bool
}

func newLive(cluster *configurator.Cluster, served kinds, owner *Owner, p parameters) *live {
	has := func(option configurator.OnExisting) func(manifest.ID) bool {
		return func(id manifest.ID) bool { return set.OnExisting(p.rules, id) == option }
	}
	return &live{
		cluster: cluster, owner: owner, kinds: served, allows: func(id manifest.ID) bool { return p.allows(owner.Namespace, id) },
		surveyed: index{}, followed: index{}, refused: map[manifest.ID]string{}, asked: map[question]bool{},
		adopts: has(configurator.OnExistingAdopt), reuses: has(configurator.OnExistingCreateOnly),
	}
}

// read takes at most one round. It skips what cannot exist, and what lies outside the release's namespaces.
func (l *live) read(survey []manifest.Object, follow []manifest.ID) error {
	var questions []question
	var requests []configurator.Request
	ask := func(q question, apiVersion string, options ...kubernetes.Option) {
		kind, isServed := l.kinds.preferred(q.id)
		if l.asked[q] || !isServed || !isAddressable(q.id.Name) || !l.allows(q.id) {
			return
		}
		resource, hasVersion := l.kinds.resource(apiVersion, q.id.Kind)
		if !hasVersion {
			resource = kubernetes.ResourceOf(kind)
		}
		l.asked[q], questions = true, append(questions, q)
		requests = append(requests, configurator.Request{Operation: resource.Get(q.id.Namespace, q.id.Name, options...), OnError: configurator.OnErrorCatch})
	}
	for _, object := range survey {
		ask(question{object.ID, false}, object.Text("apiVersion"), kubernetes.Live(), kubernetes.Follow())
	}
	for _, id := range follow {
		ask(question{id, true}, "", kubernetes.Follow(slices.Concat(set.Followed, []string{".metadata.labels"})...))
	}
	results, err := l.cluster.ReadRequests(requests...)
	for i, result := range results {
		if err := l.keep(questions[i], result); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	return l.attribute(questions)
}

func isAddressable(name string) bool {
	return strings.Trim(name, ".") != "" && !strings.ContainsAny(name, "/%") && !strings.ContainsFunc(name, unicode.IsControl)
}

func (l *live) keep(q question, result configurator.RequestResult) error {
	if fault := result.Error; fault != nil && fault.Kind == configurator.ResourcePermission {
		if fault.Status != nil {
			// A new role starts no run.
			return configurator.Retry(fault.Message + "; apply the roles that `configurator rbac --separate -f FILE` prints")
		}
		l.refused[q.id] = fault.Message
		return nil
	}
	document, err := result.Found()
	if document == "" {
		return err
	}
	object := manifest.Object{ID: q.id}
	if err = document.Read(&object.Content); q.isFollowed {
		l.followed[q.id] = object
	} else {
		l.surveyed[q.id] = object
	}
	return err
}

// surveyKind reads all objects with the kind and the namespace of this ID.
func (l *live) surveyKind(id manifest.ID) error {
	kind, isServed := l.kinds.preferred(id)
	if l.asked[question{id: id}] || !isServed || !l.allows(id) {
		return nil
	}
	l.asked[question{id: id}] = true
	list := kubernetes.ResourceOf(kind).List(id.Namespace, kubernetes.Labels("app.kubernetes.io/managed-by=Helm"), kubernetes.Live(), kubernetes.Follow())
	var contents []map[string]any
	err := l.cluster.List(list, &contents)
	for _, content := range contents {
		id.Name = manifest.Object{Content: content}.Text("metadata", "name")
		l.surveyed[id] = manifest.Object{ID: id, Content: content}
	}
	return err
}

// require fails if one of these objects is unreadable, because it would pass for absent. It names all rules with all their verbs.
func (l *live) require(ids []manifest.ID) error {
	rules, refusal := map[string]bool{}, ""
	for _, id := range ids {
		if l.refused[id] == "" {
			continue
		}
		kind, _ := l.kinds.preferred(id)
		namespace := cmp.Or(id.Namespace, "*")
		rules[fmt.Sprintf("{apiGroups: [%q], resources: [%s], namespaces: [%q], verbs: [get, apply, delete, watch]}", id.Group, kind.Plural, namespace)] = true
		if id.Group == "rbac.authorization.k8s.io" {
			rules[fmt.Sprintf("{apiGroups: [%q], resources: [roles, clusterroles], subresources: [bind, escalate], namespaces: [%q], verbs: [create]} "+
				"(with which a spec can grant any permission there)", id.Group, namespace)] = true
		}
		refusal = l.refused[id]
	}
	if len(rules) == 0 {
		return nil
	}
	return fmt.Errorf("the release needs further permissions; add %s to the Configurator's spec.capabilities.kubernetes, and apply the output of `configurator rbac --separate -f FILE` (%s)",
		strings.Join(slices.Sorted(maps.Keys(rules)), ", "), refusal)
}

// ownedBy returns the surveyed objects that belong to the release.
func (l *live) ownedBy(owner *Owner) index {
	owned := maps.Clone(l.surveyed)
	maps.DeleteFunc(owned, func(_ manifest.ID, object manifest.Object) bool { return !l.isOwned(owner, object) })
	return owned
}

// isOwned reports whether Helm's metadata or a rule gives an object to the release.
func (l *live) isOwned(owner *Owner, object manifest.Object) bool {
	if isMember(object) {
		return owner.owns(object)
	}
	return l.unrelated[object.ID].Content == nil && (owner.owns(object) || l.adopts(object.ID))
}
