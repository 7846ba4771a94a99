package release

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/set"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
)

// wishes has the items that the annotations regenerate and keep have gained since a record.
type wishes struct {
	regenerated, kept []generated.Key
	moves             []generated.Move
}

func (w wishes) exist() bool { return len(w.regenerated)+len(w.kept)+len(w.moves) > 0 }

func (o *Owner) wishesSince(previous record.Record) (w wishes) {
	gained := func(annotation, before string) []string {
		items := func(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }
		return slices.DeleteFunc(items(o.Annotations[annotation]), func(item string) bool { return slices.Contains(items(before), item) })
	}
	keyOf := func(item string) (key generated.Key) {
		item, _, _ = strings.Cut(item, "@")
		key.Object, key.Name, _ = strings.Cut(item, "/")
		return key
	}
	for _, item := range gained(regenerateAnnotation, previous.Regenerate) {
		w.regenerated = append(w.regenerated, keyOf(item))
	}
	for _, item := range gained(keepAnnotation, previous.Keep) {
		if to, from, isMove := strings.Cut(item, "="); isMove {
			w.moves = append(w.moves, generated.Move{To: keyOf(to), From: keyOf(from)})
		} else {
			w.kept = append(w.kept, keyOf(item))
		}
	}
	return w
}

// explained adds the ways out to a conflict.
func explained(err error) error {
	conflict, isConflict := errors.AsType[*generated.Conflict](err)
	if !isConflict {
		return err
	}
	names := func(keys []generated.Key) (all []string) {
		for _, key := range keys {
			all = append(all, fmt.Sprintf("%.300s", key))
		}
		return all
	}
	if changed := listedUpTo(16, names(conflict.Changed)); changed != "" {
		return fmt.Errorf("the generated value of %s would change, so the host writes nothing; to keep it, add that to the annotation %s, "+
			"or put the value into the spec; for a new value, add it to %s", changed, keepAnnotation, regenerateAnnotation)
	}
	added, dropped := names(conflict.Added), names(conflict.Dropped)
	annotation, example := regenerateAnnotation, ""
	if len(conflict.Mixed) > 0 {
		// Regeneration would also replace the other values of such a key.
		annotation = keepAnnotation
	}
	if len(added) == 1 && len(dropped) == 1 && added[0] != dropped[0] {
		example = ", as in " + added[0] + "=" + dropped[0]
	}
	return fmt.Errorf("the chart drops a value of %s and generates one for %s, so the host writes nothing; if it is the same secret, "+
		"add NEW=OLD to the annotation %s%s, which needs one old value for each new one; to generate only the new values, add NEW to %s",
		listed(dropped), listedUpTo(16, added), keepAnnotation, example, annotation)
}

var rotation = regexp.MustCompile(`(?i)rotat|regenerat|renew`)

// hasRotationSwitch reports whether a value with such a name is true. It decides only about a warning.
func hasRotationSwitch(values map[string]any) bool {
	for name, value := range values {
		if nested, _ := value.(map[string]any); value == true && rotation.MatchString(name) || hasRotationSwitch(nested) {
			return true
		}
	}
	return false
}

// provides reports whether the values or the chart spell out a text. The render reports a chart that does not load.
func (r *run) provides(text string) bool {
	loaded, err := r.chart.Load()
	return err != nil || strings.Contains(fmt.Sprint(r.values.Merged), text) || spellsOut(loaded, text)
}

func spellsOut(chart *v2.Chart, text string) bool {
	for _, file := range chart.Templates {
		if bytes.Contains(file.Data, []byte(text)) {
			return true
		}
	}
	return strings.Contains(fmt.Sprint(chart.Values), text) || slices.ContainsFunc(chart.Dependencies(), func(sub *v2.Chart) bool { return spellsOut(sub, text) })
}

// checkRegenerated refuses a revision in which one of the keys has no new value, and notes their Secrets.
func (r *run) checkRegenerated(keys []generated.Key, previous record.Record, next *record.Record) error {
	for _, key := range keys {
		id := key.Secret(r.owner.Namespace)
		value := func(of record.Record) string { return secretData(indexOf(of.Objects)[id])[key.Name] }
		isNew := next.Generated.Fills(id, key.Name) && value(previous) != value(*next)
		if !isNew && !next.Generated.Settles(key) {
			return fmt.Errorf("cannot regenerate the key %q of the %s, because it has no random text that the host can replace; "+
				"correct or remove this SECRET/KEY in the annotation %s; for another value, set it in the spec, "+
				"or edit the Secret if the chart looks it up", key.Name, id, regenerateAnnotation)
		} else if isNew && value(previous) != "" && r.isFrozen(id, key.Name) {
			return fmt.Errorf("cannot regenerate the key %q of the %s, because a rule keeps the host from writing it; "+
				"change the rule, or remove this SECRET/KEY from the annotation %s", key.Name, id, regenerateAnnotation)
		} else if !slices.Contains(next.Regenerated, id) {
			next.Regenerated = append(slices.Clip(next.Regenerated), id)
		}
	}
	return nil
}

// isFrozen reports whether a rule keeps the host from writing a key of an existing object.
func (r *run) isFrozen(id manifest.ID, key string) bool {
	return r.live.reuses(id) || set.Ignores(r.parameters.rules, id, key)
}

// checkKept refuses an item that names no generated value. It would start a revision, and count as done.
func (w wishes) checkKept(next generated.State) error {
	keys := slices.Clone(w.kept)
	for _, move := range w.moves {
		keys = append(keys, move.To)
	}
	if i := slices.IndexFunc(keys, func(key generated.Key) bool { return !next.Has(key) }); i >= 0 {
		return fmt.Errorf("cannot keep a value in %.300q, because the chart generates none there; correct or remove this item in the annotation %s",
			strings.TrimSuffix(keys[i].String(), "/"), keepAnnotation)
	}
	return nil
}
