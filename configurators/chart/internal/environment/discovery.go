package environment

import (
	"maps"
	"path"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

type storedDiscovery struct {
	Version string `json:"version,omitempty"`
	// Answers has the APIs that the render depends on, also the absent ones. With All, it depends on the absence of all others.
	Answers render.APIs `json:"answers,omitempty"`
	All     bool        `json:"all,omitempty"`
	// Defined has the APIs of crds/.
	Defined render.APIs `json:"defined,omitempty"`
	// Own has the APIs that templates add to the cluster. VERSION/* stands for the kinds of an APIService.
	Own []string `json:"own,omitempty"`
}

func (s storedDiscovery) knows(api string) bool {
	_, asked := s.Answers[api]
	return asked || s.All
}

func (s storedDiscovery) owns(api string) bool {
	return slices.Contains(s.Own, api) || slices.Contains(s.Own, path.Dir(api)+"/*")
}

// discovery has the version and the kinds of the cluster.
type discovery struct {
	stored       storedDiscovery
	newRevision  bool
	capabilities render.Capabilities
	// visible has the APIs of the capabilities, and those that crds/ has defined.
	visible, defined render.APIs
	// resources has the kinds that the server serves now.
	resources map[string]kubernetes.Resource
	// unavailable has the versions whose kinds are unknown, because their server is down.
	unavailable map[string]bool
}

func discover(cluster *configurator.Cluster, stored storedDiscovery, newRevision bool) (*discovery, error) {
	results, err := cluster.ReadAll(configurator.GetServerVersion(), configurator.ListKinds())
	if err != nil {
		return nil, err
	}
	version, err := results[0].ObjectJSON()
	if err != nil {
		return nil, err
	}
	kinds, err := results[1].Kinds()
	if err != nil {
		return nil, err
	}
	d := &discovery{stored: stored, newRevision: newRevision, resources: map[string]kubernetes.Resource{}, unavailable: map[string]bool{}}
	apis := render.APIs{}
	for _, kind := range kinds {
		resource := kubernetes.ResourceOf(kind)
		if apiVersion := resource.APIVersion(); kind.Unavailable {
			apis[apiVersion], d.unavailable[apiVersion] = render.Served, true
		} else {
			apis.Add(apiVersion, kind.Kind, kind.Namespaced)
			d.resources[apiVersion+"/"+kind.Kind] = resource
		}
	}
	for _, api := range slices.AppendSeq(slices.Collect(maps.Keys(apis)), maps.Keys(stored.Answers)) {
		if stored.knows(api) && (d.unavailable[path.Dir(api)] || !newRevision && stored.owns(api)) {
			if apis[api] = stored.Answers[api]; apis[api] == render.Absent {
				delete(apis, api)
			}
		}
	}
	d.capabilities = render.Capabilities{KubeVersion: version.At("gitVersion").Text(), Minor: version.At("minor").Text(), APIs: apis}
	d.define(stored.Defined)
	return d, nil
}

func (d *discovery) define(defined render.APIs) {
	d.defined, d.visible = defined, d.capabilities.APIs.With(defined)
}

func (d *discovery) changed() bool {
	answers := d.answers(slices.Collect(maps.Keys(d.stored.Answers)), d.stored.All)
	return d.stored.Version != d.capabilities.KubeVersion || !maps.Equal(answers, d.stored.Answers)
}

func (d *discovery) answers(asked []string, all bool) render.APIs {
	answers := render.APIs{}
	if all {
		maps.Copy(answers, d.visible)
	}
	for _, api := range asked {
		answers[api] = d.visible[api]
	}
	return answers
}

// checkKnown fails if nobody can tell whether one of these kinds exists, because a guess could prune objects.
// The release that runs the broken server goes on, so that an upgrade can repair it.
func (d *discovery) checkKnown(asked []string) error {
	for _, api := range asked {
		if d.unavailable[path.Dir(api)] && !d.stored.knows(api) && !d.stored.owns(api) {
			return unavailableError(path.Dir(api))
		}
	}
	return nil
}

func unavailableError(apiVersion string) error {
	return configurator.Retry("the chart depends on the kinds of " + apiVersion + ", whose server is unavailable; repair or delete its APIService")
}

func (d *discovery) store(asked []string, all bool, objects []manifest.Object) storedDiscovery {
	own := slices.Collect(maps.Keys(render.DefinedBy(objects)))
	for _, object := range objects {
		if object.ID.Group == "apiregistration.k8s.io" {
			version, group, _ := strings.Cut(object.ID.Name, ".")
			own = append(own, group+"/"+version, group+"/"+version+"/*")
		}
	}
	if !d.newRevision {
		own = append(own, d.stored.Own...)
		// A question can return in a later render of the revision.
		for api := range d.stored.Answers {
			if d.stored.owns(api) {
				asked = append(asked, api)
			}
		}
	}
	slices.Sort(own)
	return storedDiscovery{d.capabilities.KubeVersion, d.answers(asked, all), all, d.defined, slices.Compact(own)}
}
