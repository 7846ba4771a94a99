package environment

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

type storedLookup struct {
	Query  query  `json:"query"`
	Digest string `json:"digest"`
	// Own has the release's objects that the query selects, as the revision first saw them.
	Own items `json:"own,omitempty"`
}

// answer is the outcome of a read. Its failure counts only if a template makes the lookup.
type answer struct {
	items   items
	failure error
	cached  bool
}

// lookups reads and keeps the answers of one call.
type lookups struct {
	cluster   *configurator.Cluster
	discovery *discovery
	options   Options
	// revision has the stored lookups, unless a new revision starts.
	revision map[query]storedLookup
	answers  map[query]answer
	used     map[query]bool
	hidden   []manifest.ID
}

func newLookups(cluster *configurator.Cluster, discovery *discovery, options Options) *lookups {
	l := &lookups{cluster, discovery, options, map[query]storedLookup{}, map[query]answer{}, map[query]bool{}, nil}
	if !options.NewRevision {
		for _, stored := range options.Stored.Lookups {
			l.revision[stored.Query] = stored
		}
	}
	return l
}

// check returns the reason why a query can have no answer.
func (l *lookups) check(q query) error {
	switch {
	case l.discovery.unavailable[q.APIVersion]:
		return unavailableError(q.APIVersion)
	case l.discovery.visible[q.APIVersion] == render.Absent:
		return fmt.Errorf("the cluster does not serve %s; install it, or test .Capabilities.APIVersions first", q.APIVersion)
	case !l.canExist(q) || l.discovery.visible[q.api()] == render.ClusterWide || q.Namespace == l.options.Namespace:
		return nil
	}
	for _, pattern := range l.options.Namespaces {
		if matches, _ := path.Match(pattern, q.Namespace); matches && pattern != "" {
			return nil
		}
	}
	if q.Namespace == "" {
		return fmt.Errorf(`the release may not list the kind %s in all namespaces; add "*" to the Configurator's parameter namespaces`, q.Kind)
	}
	return fmt.Errorf("the release may not read the kind %s in the namespace %q; add it to the Configurator's parameter namespaces", q.Kind, q.Namespace)
}

// canExist is false where Helm's request would get a 404 in any case.
func (l *lookups) canExist(q query) bool {
	scope := l.discovery.visible[q.api()]
	return scope == render.ClusterWide || scope == render.Namespaced && (q.Namespace != "" || q.Name == "")
}

// read gets the answers in one round.
func (l *lookups) read(queries []query, live bool) error {
	var options []kubernetes.Option
	if live {
		options = append(options, kubernetes.Live())
	}
	var sent []query
	var requests []configurator.Request
	for _, q := range queries {
		if l.check(q) != nil {
			continue
		}
		own := l.revision[q].Own
		resource, served := l.discovery.resources[q.api()]
		if _, frozen := own[q.key()]; frozen || !served || !l.canExist(q) {
			l.answers[q] = answer{items: own}
			continue
		}
		operation := resource.List(q.Namespace, options...)
		if q.Name != "" {
			operation = resource.Get(q.Namespace, q.Name, options...)
		}
		sent, requests = append(sent, q), append(requests, configurator.Request{Operation: operation, OnError: configurator.OnErrorCatch})
	}
	results, err := l.cluster.ReadRequests(requests...)
	for i, result := range results {
		q := sent[i]
		read := answer{items: itemsOf(q, result.QueryObjects), cached: !live}
		maps.Copy(read.items, l.revision[q].Own)
		if fault := result.Error; fault != nil && fault.Kind != configurator.ResourceNotFound {
			read.failure = readError(q, l.discovery.resources[q.api()], fault)
		}
		l.answers[q] = read
	}
	return err
}

func readError(q query, resource kubernetes.Resource, fault *configurator.RequestError) error {
	// The host's own refusal names the missing capability. The server's is retried, because a new role starts no run.
	if fault.Kind == configurator.ResourcePermission && fault.Status != nil {
		verb := "get"
		if q.Name == "" {
			verb = "list"
		}
		return configurator.Retry(fmt.Sprintf("%s; the account needs the rule {apiGroups: [%q], resources: [%s], verbs: [%s]}, which `configurator rbac` prints",
			fault.Message, resource.Group, resource.Plural, verb))
	}
	return &configurator.HandlerError{Message: fault.Message, Fatal: !fault.Retryable}
}

// forgetUnconfirmed drops the answers that may come from the cache.
func (l *lookups) forgetUnconfirmed() {
	maps.DeleteFunc(l.answers, func(_ query, read answer) bool { return read.cached })
}

// changed reports whether a stored lookup has another answer, or none. An outage of its API is no change.
func (l *lookups) changed() bool {
	for q, stored := range l.revision {
		read, answered := l.answers[q]
		if !l.discovery.unavailable[q.APIVersion] && (!answered || read.failure != nil || read.items.digest() != stored.Digest) {
			return true
		}
	}
	return false
}

func (l *lookups) store(objects []manifest.Object) (stored []storedLookup) {
	for _, q := range slices.SortedFunc(maps.Keys(l.answers), query.compare) {
		read, own := l.answers[q], items{}
		read.items = l.visible(q)
		maps.Copy(own, l.revision[q].Own)
		// A frozen answer stays, because the lookup can return in a later render of the revision.
		if read.failure != nil || !l.used[q] && len(own) == 0 {
			continue
		}
		for _, object := range objects {
			if object.ID.Name != "" && q.selects(object.ID) {
				key := itemKey(object.ID.Namespace, object.ID.Name)
				own[key] = read.items[key]
			}
		}
		stored = append(stored, storedLookup{q, read.items.digest(), own})
	}
	return stored
}
