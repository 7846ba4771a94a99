//go:build corpus

package generated_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/template"

	"configurator.dev/chart/internal/archive/archivetest"
	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/notes"
)

func TestPublicChartsKeepTheirValues(t *testing.T) {
	rendered := 0
	for _, file := range must(filepath.Glob(filepath.Join(os.Getenv("CONFIGURATOR_TEST_CHARTS"), "../*/*/Chart.yaml"))) {
		if strings.Contains(string(must(os.ReadFile(file))), "\ntype: library") {
			continue
		}
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) {
			r, c := newRelease(t), archivetest.Path(t, filepath.Dir(file))
			plain, err := r.pass(c, nil)(template.FuncMap{})
			if err != nil {
				t.Logf("the chart needs values: %.100v", err)
				return
			}
			rendered++
			one := r.upgrade(c, nil)
			installation := r.renders
			var redactor notes.Redactor
			redactor.Add(r.state.Secrets()...)
			redactor.AddObjects(r.live...)
			redactions := strings.Count(redactor.Notes(r.notes), "[redacted]")
			r.changes("upgrade", one, r.upgrade(c, nil))
			t.Logf("renders: %d to install, %d to upgrade; %d redactions", installation, r.renders, redactions)
			one = r.withoutChecksumsOfHooks(r.apply(plain))
			r.changes("adoption", one, r.withoutChecksumsOfHooks(r.adopt(c, nil, true)))
			r.changes("upgrade after adoption", one, r.withoutChecksumsOfHooks(r.upgrade(c, nil)))
		})
	}
	if rendered == 0 {
		t.Fatal("no chart beside CONFIGURATOR_TEST_CHARTS renders; see tests/tiers/README.md")
	}
}

// withoutChecksumsOfHooks omits the checksums in the Pod templates of hooks. An adoption reads no hook that an event creates anew.
func (r *release) withoutChecksumsOfHooks(all fields) fields {
	for _, object := range r.live {
		maps.DeleteFunc(all, func(path, _ string) bool {
			return object.IsHook() && strings.HasPrefix(path, object.ID.Name+"/spec/template/metadata/annotations/checksum/")
		})
	}
	return all
}

// The folder has a folder for each chart, and in it one for each version, in the order of their names.
func TestUpgradesOfPublicChartsLoseNoValue(t *testing.T) {
	upgrades, stalls := 0, 0
	for _, folder := range must(filepath.Glob(filepath.Join(os.Getenv("CONFIGURATOR_TEST_CHART_VERSIONS"), "*"))) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			r, before := newRelease(t), fields(nil)
			for _, version := range must(filepath.Glob(filepath.Join(folder, "*"))) {
				c := archivetest.Path(t, version)
				if _, err := r.pass(c, nil)(template.FuncMap{}); err != nil {
					t.Logf("%s does not render: %.100v", filepath.Base(version), err)
					continue
				}
				options, secrets := generated.Options{State: r.state}, r.state.Secrets()
				conflict := r.conflict(c, nil, options)
				if conflict != nil {
					stalls++
					t.Logf("%s stalls: changed %v, dropped %v, added %v", filepath.Base(version), conflict.Changed, conflict.Dropped, conflict.Added)
					options.Accepted = append(conflict.Changed, conflict.Added...)
				}
				after := r.revision(c, nil, options)
				for path, text := range before {
					if now, exists := after[path]; exists && conflict == nil && now != text && slices.Contains(secrets, text) && !strings.Contains(text, "CERTIFICATE") && !strings.Contains(path, "/metadata/") {
						t.Errorf("%s has changed %s", filepath.Base(version), path)
					}
				}
				if before != nil {
					upgrades++
				}
				before = after
			}
		})
	}
	if t.Logf("%d of %d upgrades stall", stalls, upgrades); upgrades == 0 {
		t.Fatal("CONFIGURATOR_TEST_CHART_VERSIONS has no two versions of a chart; see tests/tiers/README.md")
	}
}
