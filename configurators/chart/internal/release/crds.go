package release

import (
	"fmt"
	"path"
	"slices"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
)

// sharedOf returns the objects of crds/, and the kinds that they define.
func sharedOf(renderer *render.Renderer) (ids []manifest.ID, defined []string) {
	for _, crd := range renderer.CRDs() {
		ids = append(ids, crd.ID)
	}
	for api, scope := range renderer.Defined() {
		if scope != render.Served {
			defined = append(defined, api)
		}
	}
	slices.Sort(defined)
	return ids, defined
}

// absentShared returns the objects of crds/ that the cluster lacks. A served kind needs no request, and so no permission.
func (r *run) absentShared(ids []manifest.ID) ([]manifest.ID, error) {
	if err := r.live.read(nil, slices.DeleteFunc(slices.Clone(ids), isDefinition)); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id manifest.ID) bool {
		return isDefinition(id) && r.live.kinds.defines(id.Name) || r.live.followed[id].Content != nil
	}), nil
}

// createShared adds the requests for absent objects of crds/. A creation also succeeds if another release was faster.
func (r *run) createShared(ids []manifest.ID) error {
	absent, err := r.absentShared(ids)
	for _, crd := range r.crds {
		if !slices.Contains(absent, crd.ID) {
			continue
		}
		resource, isServed := r.live.kinds.resource(crd.APIVersion, crd.ID.Kind)
		if !isServed {
			return fmt.Errorf("%s: the cluster does not serve %s in %s; use another version of the chart", crd.Source, crd.ID.Kind, crd.APIVersion)
		}
		object, err := crd.Object()
		if err == nil {
			err = r.parameters.confine(r.owner.Namespace, object)
		}
		if err != nil {
			return err
		}
		r.output.Strategy = configurator.Graph
		r.output.Request(configurator.Request{
			Name:      fmt.Sprintf("crds/ %.240s", crd.ID),
			Operation: resource.Create(crd.ID.Namespace, crd.ID.Name, object.Content),
			ReadyWhen: configurator.WhenHealthy(),
		})
	}
	return err
}

// lackingVersions returns the kinds of crds/ that the cluster serves only in other versions.
func lackingVersions(defined []string, served kinds) []string {
	return slices.DeleteFunc(slices.Clone(defined), func(api string) bool {
		apiVersion, kind := path.Dir(api), path.Base(api)
		_, hasKind := served.preferred(manifest.ID{Group: path.Dir(apiVersion), Kind: kind})
		_, hasVersion := served.resource(apiVersion, kind)
		return !hasKind || hasVersion
	})
}
