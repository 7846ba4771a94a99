package release

import (
	"encoding/base64"
	"maps"
	"slices"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
)

// edit is a text that a person has put in place of a generated one, in a Secret that the chart looks up.
type edit struct {
	secret    manifest.ID
	key, text string
}

// readEdits compares the live Secrets with the record. A text that the revision found at its start only awaits the set's write.
func (r *run) readEdits(stored record.Record) (edits []edit, err error) {
	found := stored.Environment.OwnSecrets()
	knows := stored.Generated.Knows
	secrets := slices.DeleteFunc(slices.Clone(stored.Objects), func(object manifest.Object) bool {
		_, isLookedUp := found[object.ID]
		return !isLookedUp || !slices.ContainsFunc(slices.Collect(maps.Keys(secretData(object))), func(key string) bool { return knows(object.ID, key) })
	})
	err = r.live.read(secrets, nil)
	for _, object := range secrets {
		ours, first, live := secretData(object), secretData(found[object.ID]), r.live.surveyed[object.ID]
		for _, key := range slices.Sorted(maps.Keys(ours)) {
			if text := secretData(live)[key]; isMember(live) && r.owner.owns(live) && knows(object.ID, key) && !slices.Contains([]string{"", ours[key], first[key]}, text) {
				edits = append(edits, edit{object.ID, key, text})
				r.redactor.Add(text)
			}
		}
	}
	return edits, err
}

// edited returns the objects with the edits.
func edited(objects []manifest.Object, edits []edit) index {
	all := indexOf(objects)
	for _, e := range edits {
		object, exists := all[e.secret]
		if !exists {
			continue
		}
		data, _ := storedForm(object)["data"].(map[string]any)
		data = maps.Clone(data)
		data[e.key] = base64.StdEncoding.EncodeToString([]byte(e.text))
		object.Content = maps.Clone(object.Content)
		object.Content["data"] = data
		delete(object.Content, "stringData")
		all[e.secret] = object
	}
	return all
}

// accepted returns the edits that a render has taken over.
func accepted(edits []edit, objects []manifest.Object) []edit {
	return slices.DeleteFunc(slices.Clone(edits), func(e edit) bool { return secretData(indexOf(objects)[e.secret])[e.key] != e.text })
}
