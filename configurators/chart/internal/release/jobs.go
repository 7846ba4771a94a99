package release

import (
	"maps"
	"slices"
	"strconv"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/set"
)

// onceAnnotation keeps the host from creating a completed Job again, until the value changes.
const onceAnnotation = "configurator.dev/once"

func isPlainJob(object manifest.Object) bool {
	return object.ID.Group == "batch" && object.ID.Kind == "Job" && !object.IsHook()
}

// withJobsOf lets each revision create an absent Job once, as Helm does. In a takeover, the earlier tool has had that turn.
// `previous` has the objects of the last render.
func (r *run) withJobsOf(previous record.Record, isNew bool, objects []manifest.Object) []manifest.Object {
	earlier := indexOf(previous.Objects)
	objects = slices.DeleteFunc(slices.Clone(objects), func(object manifest.Object) bool {
		exists := earlier[object.ID].Content != nil || isNew && r.live.surveyed[object.ID].Content != nil
		return previous.Event == set.Takeover && isPlainJob(object) && !exists && r.live.refused[object.ID] == "" && r.live.allows(object.ID)
	})
	for i, job := range objects {
		turn := strconv.Itoa(previous.Revision)
		if before, isKnown := earlier[job.ID]; isKnown && !isNew {
			// Release 0.4.0 has set none, and a change would run an expired Job again.
			turn = before.Annotation(onceAnnotation)
		}
		if isPlainJob(job) && turn != "" {
			objects[i].Content = with(job.Content, turn, "metadata", "annotations", onceAnnotation)
		}
	}
	return objects
}

// with returns a copy of a tree that has the text below these keys.
func with(tree any, text string, keys ...string) map[string]any {
	old, _ := tree.(map[string]any)
	fields := map[string]any{}
	maps.Copy(fields, old)
	if fields[keys[0]] = text; len(keys) > 1 {
		fields[keys[0]] = with(old[keys[0]], text, keys[1:]...)
	}
	return fields
}
