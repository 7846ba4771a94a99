package release

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"

	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
)

// edit is a text that a person has put in place of a generated one.
type edit struct {
	secret    manifest.ID
	key, text string
}

func (e edit) digest() string { return digestOf(e.secret.String(), e.key, []byte(e.text)) }

// generatedKeys returns the keys of a Secret that have or had a generated value.
func generatedKeys(state generated.State, secret manifest.Object) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(secretData(secret))), func(key string) bool {
		return !state.Knows(secret.ID, key) && !state.Has(generated.Key{Object: secret.ID.Name, Name: key})
	})
}

// readEdits compares the live Secrets with the record. It returns the edits that the chart may look up, and the new ones outside the set.
func (r *run) readEdits(stored record.Record) (lookedUp, outside []edit, err error) {
	secrets := slices.DeleteFunc(slices.Clone(stored.Objects), func(object manifest.Object) bool { return len(generatedKeys(stored.Generated, object)) == 0 })
	if err := r.live.read(secrets, nil); err != nil {
		return nil, nil, err
	}
	found := stored.Environment.OwnSecrets()
	for _, e := range r.editsOf(stored) {
		if slices.Contains(stored.Replacing, e.digest()) {
			continue
		}
		r.redactor.Add(e.text)
		// A text that the revision found at its start only awaits the set's write.
		if first, isLookedUp := found[e.secret]; isLookedUp && stored.Generated.Knows(e.secret, e.key) && e.text != secretData(first)[e.key] {
			lookedUp = append(lookedUp, e)
		}
		if r.isOutside(e) {
			outside = append(outside, e)
		}
	}
	return lookedUp, outside, nil
}

// editsOf returns the texts in which the surveyed Secrets of the release differ from a record's generated ones.
func (r *run) editsOf(of record.Record) (edits []edit) {
	for _, object := range of.Objects {
		ours, live := secretData(object), r.live.surveyed[object.ID]
		for _, key := range generatedKeys(of.Generated, object) {
			if text := secretData(live)[key]; text != "" && text != ours[key] && r.live.isOwned(r.owner, live) {
				edits = append(edits, edit{object.ID, key, text})
			}
		}
	}
	return edits
}

// isOutside reports whether an edit is in a Secret that the set has yet to take, and in a key that it then writes.
func (r *run) isOutside(e edit) bool {
	return !isMember(r.live.surveyed[e.secret]) && !r.isFrozen(e.secret, e.key)
}

// replacing returns the value for record.Record.Replacing.
func (r *run) replacing(next record.Record) (digests []string) {
	for _, e := range r.editsOf(next) {
		if r.isOutside(e) {
			digests = append(digests, e.digest())
		}
	}
	return digests
}

// refuseToOverwrite fails if these objects would replace an edit. Outside the set an edit is no drift, and may be a password's only copy.
func (r *run) refuseToOverwrite(outside []edit, objects []manifest.Object) error {
	var keys []string
	for _, e := range outside {
		if object, isRendered := indexOf(objects)[e.secret]; isRendered && secretData(object)[e.key] != e.text {
			keys = append(keys, generated.Key{Object: e.secret.Name, Name: e.key}.String())
		}
	}
	if len(keys) == 0 {
		return nil
	}
	keep := "put it into the values"
	if !r.asksForRebuild() {
		keep += fmt.Sprintf(", or set the annotation %s=%d", rebuildAnnotation, r.stored.Version)
	}
	return fmt.Errorf("the generated value in %s was changed while its Secret was outside the release; to keep the new value, %s; "+
		"to return to the old one, remove the key from the Secret, and run `configurator retry`", listed(keys), keep)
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
