package release

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
)

// keysToRegenerate returns the items that the annotation has gained since a record. Without one, all count as done.
func (o *Owner) keysToRegenerate(previous record.Record) (keys []generated.Key) {
	items := func(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }
	for _, item := range items(o.Annotations[regenerateAnnotation]) {
		if previous.Revision > 0 && !slices.Contains(items(previous.Regenerate), item) {
			item, _, _ = strings.Cut(item, "@")
			secret, key, _ := strings.Cut(item, "/")
			keys = append(keys, generated.Key{Secret: manifest.ID{Kind: "Secret", Namespace: o.Namespace, Name: secret}, Name: key})
		}
	}
	return keys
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

// checkRegenerated refuses a revision in which one of the keys has no new value.
func checkRegenerated(keys []generated.Key, previous, next record.Record) error {
	for _, key := range keys {
		value := func(of record.Record) string { return secretData(indexOf(of.Objects)[key.Secret])[key.Name] }
		if !next.Generated.Fills(key) || value(previous) == value(next) {
			return fmt.Errorf("cannot regenerate the key %q of the %s, because it has no random text that the host can replace; "+
				"correct or remove this SECRET/KEY in the annotation %s", key.Name, key.Secret, regenerateAnnotation)
		}
	}
	return nil
}
