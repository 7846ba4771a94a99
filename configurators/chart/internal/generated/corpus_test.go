//go:build corpus

package generated_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"text/template"

	"configurator.dev/chart/internal/archive/archivetest"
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
			one = r.apply(plain)
			r.changes("adoption", one, r.adopt(c, nil, true))
			r.changes("upgrade after adoption", one, r.upgrade(c, nil))
		})
	}
	if rendered == 0 {
		t.Fatal("no chart beside CONFIGURATOR_TEST_CHARTS renders; see tests/tiers/README.md")
	}
}
