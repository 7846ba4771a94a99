package release

import (
	"errors"
	"maps"
	"slices"
	"text/template"

	"configurator.dev/chart/internal/environment"
	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
)

// retainer keeps the objects that a chart renders only while its lookup misses them. An upgrade would otherwise prune them.
type retainer struct {
	owner    *Owner
	live     *live
	env      *environment.Environment
	previous index
	// trial is a pass whose result serves only for a comparison.
	trial   environment.Pass
	options generated.Options

	retained []manifest.Object
}

// around adds the objects to each pass, so that their generated values count as used, and their certificates are renewed.
func (k *retainer) around(pass environment.Pass) environment.Pass {
	isFirst := true
	return func(funcs template.FuncMap) (manifest.Manifest, error) {
		rendered, err := pass(funcs)
		if isFirst && err == nil {
			found := k.env.Found(idsOf(rendered.Objects))
			maps.DeleteFunc(found, func(_ manifest.ID, live manifest.Object) bool { return live.IsHook() || !k.owner.owns(live) })
			isFirst, k.retained = false, nil
			err = k.retain(found, indexOf(rendered.Objects))
		}
		rendered.Objects = render.Insert(rendered.Objects, k.retained)
		return rendered, err
	}
}

// retain tries the chart without the own objects that it has found and not rendered, and keeps those that return.
func (k *retainer) retain(found, rendered index) error {
	if len(found) == 0 {
		return nil
	}
	ids := sortedIDs(found)
	undo := k.env.Hide(ids)
	without, err := generated.Draft(k.trial, k.options)
	undo()
	switch {
	case errors.Is(err, configurator.ErrSuspended):
		return err
	case err != nil && len(ids) > 1:
		for _, id := range ids {
			if err := k.retain(index{id: found[id]}, rendered); err != nil {
				return err
			}
		}
		return nil
	case err != nil:
		// The chart fails without the object, so it has not dropped it.
		without.Objects = []manifest.Object{outlineOf(found[ids[0]])}
	}
	isFound := func(object manifest.Object) bool { return found[object.ID].Content != nil }
	if !slices.ContainsFunc(without.Objects, isFound) {
		return nil
	}
	// One lookup can guard several objects. Those without data, such as a Job and its role, are meant to go.
	returned := slices.DeleteFunc(without.Objects, func(object manifest.Object) bool {
		hasData := object.ID.Group == "" && slices.Contains([]string{"Secret", "ConfigMap", "PersistentVolumeClaim"}, object.ID.Kind)
		return rendered[object.ID].Content != nil || !isFound(object) && !hasData
	})
	if err := k.live.read(withoutHooks(returned), nil); err != nil {
		return err
	}
	for _, object := range returned {
		stored, live := k.previous[object.ID], k.live.surveyed[object.ID]
		switch {
		case slices.Contains(idsOf(k.retained), object.ID):
		case stored.Text("apiVersion") == object.Text("apiVersion"):
			k.retained = append(k.retained, stored)
		case k.owner.owns(live) && !live.IsHook() && !object.IsHook():
			k.retained = append(k.retained, withLiveValues(object, live))
		}
	}
	return k.live.require(idsOf(withoutHooks(returned)))
}

// outlineOf stands in for the render of a live object.
func outlineOf(live manifest.Object) manifest.Object {
	metadata := map[string]any{"name": live.ID.Name}
	if policy := live.Annotation("helm.sh/resource-policy"); policy != "" {
		metadata["annotations"] = map[string]any{"helm.sh/resource-policy": policy}
	}
	live.Content = maps.Clone(live.Content)
	live.Content["metadata"] = metadata
	return live
}

// withLiveValues returns the content for an object that the record lacks.
func withLiveValues(object, live manifest.Object) manifest.Object {
	content := storedForm(object)
	// An earlier chart may have had further keys. Those of an all-empty object belong to whoever fills it in.
	if data, _ := content["data"].(map[string]any); slices.ContainsFunc(slices.Collect(maps.Values(data)), isFilled) {
		all := map[string]any{}
		theirs, _ := live.At("data").(map[string]any)
		maps.Copy(all, theirs)
		maps.Copy(all, data)
		content["data"] = all
	}
	content["metadata"] = object.At("metadata")
	content = project(content, live.Content)
	content["apiVersion"], object.Content = object.At("apiVersion"), content
	return object
}

func isFilled(value any) bool { return value != nil && value != "" }

// project returns the live values of the rendered fields.
func project(rendered, live map[string]any) map[string]any {
	result := map[string]any{}
	for key, value := range rendered {
		ours, isMap := value.(map[string]any)
		switch theirs, isAlsoMap := live[key].(map[string]any); {
		case live[key] == nil:
		case isMap && isAlsoMap:
			result[key] = project(ours, theirs)
		case isFilled(value):
			result[key] = live[key]
		default:
			result[key] = value
		}
	}
	return result
}
