// Package environment gives templates their view of the cluster, and tells when that view has changed.
//
// Within a revision, templates do not see what the release itself does. Otherwise a checksum over a
// looked-up Secret would roll Pods right after the installation, and `if not (lookup …)` would flap.
package environment

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"text/template"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// maxAttempts limits a chain of lookups in which each depends on the answer to the last.
const maxAttempts = 20

// Options describes a release.
type Options struct {
	Namespace string
	// Namespaces has patterns of path.Match for the further namespaces that lookups may name.
	Namespaces []string
	// Stored and Previous are the results of the last render, even if that belongs to an earlier revision.
	Stored      State
	Previous    []manifest.Object
	NewRevision bool
	// MustRender is true if the revision needs another render, whatever the cluster has.
	MustRender bool
}

// State is what a render has used of the cluster. It can contain Secrets.
type State struct {
	Discovery storedDiscovery `json:"discovery,omitzero"`
	Lookups   []storedLookup  `json:"lookups,omitempty"`
}

// Environment is the cluster as one call of the handler sees it.
type Environment struct {
	options   Options
	discovery *discovery
	lookups   *lookups
	changed   bool
}

// Open reads the version, the kinds and the stored lookups. It needs no chart, so its suspensions are cheap.
func Open(cluster *configurator.Cluster, options Options) (*Environment, error) {
	discovery, err := discover(cluster, options.Stored.Discovery, options.NewRevision)
	if err != nil {
		return nil, err
	}
	e := &Environment{options: options, discovery: discovery, lookups: newLookups(cluster, discovery, options)}
	var queries []query
	for _, stored := range options.Stored.Lookups {
		queries = append(queries, stored.Query)
	}
	mustRender := options.NewRevision || options.MustRender || discovery.changed()
	if !mustRender {
		if err := e.lookups.read(queries, false); err != nil {
			return nil, err
		}
		if !e.lookups.changed() {
			return e, nil
		}
	}
	// A render gets only the server's answers. If a stale cache hid a Secret, the chart would generate a second password.
	if err := e.lookups.read(queries, true); err != nil {
		return nil, err
	}
	e.changed = mustRender || e.lookups.changed()
	return e, nil
}

// Changed reports whether a render could differ from the stored one.
func (e *Environment) Changed() bool { return e.changed }

// Capabilities returns the source of .Capabilities.
func (e *Environment) Capabilities() render.Capabilities { return e.discovery.capabilities }

// Resource returns the resource of a kind, if the server serves it now.
func (e *Environment) Resource(apiVersion, kind string) (kubernetes.Resource, bool) {
	resource, served := e.discovery.resources[apiVersion+"/"+kind]
	return resource, served
}

// Pass renders once, with these functions and with lookup.
type Pass = func(template.FuncMap) (manifest.Manifest, error)

var errWrongGuess = errors.New("a lookup has another answer than the render assumed")

// Render returns the manifest that `produce` makes from any number of passes, and the state to store with it.
//
// A pass assumes that new lookups find nothing, and reads them together at its end. If that was wrong,
// the pass fails, and `produce` starts again. It should therefore do nothing expensive in its first pass.
func (e *Environment) Render(renderer *render.Renderer, produce func(Pass) (manifest.Manifest, error)) (manifest.Manifest, State, error) {
	e.discovery.define(renderer.Defined())
	e.lookups.forgetUnconfirmed()
	for range maxAttempts {
		clear(e.lookups.used)
		e.lookups.hidden = nil
		// An interruption ends the attempt, even if `produce` tolerates a failed pass.
		var interruption error
		rendered, err := produce(func(funcs template.FuncMap) (manifest.Manifest, error) {
			if interruption != nil {
				return manifest.Manifest{}, interruption
			}
			pass := lookupPass{lookups: e.lookups}
			all := template.FuncMap{}
			maps.Copy(all, funcs)
			all["lookup"] = pass.lookup
			rendered, err := renderer.Render(all)
			if interruption = pass.confirm(); interruption != nil {
				return manifest.Manifest{}, interruption
			}
			if failure, ok := errors.AsType[*configurator.HandlerError](pass.failure); ok && err != nil {
				// Helm adds the file and the line, but drops the error's type.
				err = &configurator.HandlerError{Message: err.Error(), Fatal: failure.Fatal}
			}
			return rendered, err
		})
		if interruption == errWrongGuess {
			continue
		}
		asked, all := renderer.Asked()
		if err := cmp.Or(interruption, e.discovery.checkKnown(asked), err); err != nil {
			return manifest.Manifest{}, State{}, err
		}
		for query := range e.lookups.used {
			asked = append(asked, query.APIVersion, query.api())
		}
		// Pruning an object is an effect of the release too.
		own := slices.Concat(e.options.Previous, rendered.Objects)
		return rendered, State{e.discovery.store(asked, all, own), e.lookups.store(own)}, nil
	}
	return manifest.Manifest{}, State{}, fmt.Errorf("more than %d lookups depend on each other in turn; look up a list instead", maxAttempts-1)
}
