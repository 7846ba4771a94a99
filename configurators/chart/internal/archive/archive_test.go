package archive_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/archive/archivetest"
	"helm.sh/helm/v4/pkg/chart/common"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
)

type files = map[string]string

const metadata = "apiVersion: v2\nname: app\nversion: 1.2.3\n"

func folder(t *testing.T, more files) []byte {
	all := files{"Chart.yaml": metadata}
	maps.Copy(all, more)
	return archivetest.Tar(t, all)
}

func zipped(data []byte) []byte {
	var packed bytes.Buffer
	writer, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	writer.Write(data)
	writer.Close()
	return packed.Bytes()
}

// Returns a chart with further entries, which have no content, in front.
func withHeader(t *testing.T, header tar.Header, times int) []byte {
	var packed bytes.Buffer
	if err := tar.NewWriter(&packed).WriteHeader(&header); err != nil {
		t.Fatal(err)
	}
	return append(bytes.Repeat(packed.Bytes(), times), folder(t, nil)...)
}

func load(t *testing.T, chart *archive.Chart) *v2.Chart {
	loaded, err := chart.Load()
	if err != nil {
		t.Fatal(err)
	}
	return loaded
}

// Describes a chart with its subcharts, without times and order.
func describe(t *testing.T, chart *v2.Chart) string {
	chart.ModTime, chart.SchemaModTime = time.Time{}, time.Time{}
	for _, list := range [][]*common.File{chart.Files, chart.Templates} {
		slices.SortFunc(list, func(a, b *common.File) int { return strings.Compare(a.Name, b.Name) })
		for _, file := range list {
			file.ModTime = time.Time{}
		}
	}
	text, err := json.Marshal(chart)
	if err != nil {
		t.Fatal(err)
	}
	lines := []string{chart.ChartFullPath() + string(text)}
	for _, subchart := range chart.Dependencies() {
		lines = append(lines, describe(t, subchart))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func TestEachLoadEqualsHelmsLoader(t *testing.T) {
	packed := zipped(folder(t, files{
		"Chart.yaml":                   metadata + "dependencies: [{name: old, alias: db, import-values: [{child: a, parent: b}]}]",
		"values.yaml":                  "\ufeffa: {b: null, c: 12345678901}\r\n--- # more\na: {d: []}\ne: |\n  last",
		"values.schema.json":           "{}",
		".helmignore":                  "*.png",
		"logo.png":                     "\x89PNG\xff",
		"empty":                        "",
		"templates/ü.yaml":             "{{ range .Values.a }}{{ include `x` . }}{{ break }}{{ end }}",
		"charts/_off/a":                "",
		"charts/a.tgz.prov":            "signed",
		"charts/a.tgz":                 string(zipped(folder(t, files{"templates/disabled.yaml": "{{"}))),
		"charts/old/Chart.yaml":        "name: old\nversion: 0.1.0",
		"charts/old/requirements.yaml": "dependencies: [{name: absent}]",
	}))
	if program, err := archive.Compile(packed); err != nil || !utf8.ValidString(program) {
		t.Fatalf("the program is not text: %v", err)
	}
	helms, err := loader.LoadArchive(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	chart := archivetest.Open(t, packed)
	for range 2 {
		ours := load(t, chart)
		if got, want := describe(t, ours), describe(t, helms); got != want || ours.Values["e"] != "last\n" {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
		clear(ours.Values)
		ours.Metadata.Dependencies[0].Name, ours.Templates[0].Data = "changed", nil
	}
}

func TestTheDigestFollowsOnlyTheContent(t *testing.T) {
	const digest = "sha256:786d6834af4c96a20101deb6eb2c7e6f6a0008507097e2220d24aeecd2c02e8f"
	with := func(name, text string) []byte {
		return folder(t, files{".helmignore": "*.bak\ndocs/", "a": "1", "charts/b.tgz": string(zipped(folder(t, nil))), name: text})
	}
	same := with("a", "1")
	for name, test := range map[string]struct {
		archive []byte
		isSame  bool
	}{
		"folder":                            {same, true},
		"padded archive":                    {append(zipped(same), make([]byte, 512)...), true},
		"equal duplicates":                  {slices.Concat(same[:len(same)-1024], same), true},
		"ignored file":                      {with("templates/a.bak", "{{"), true},
		"ignored folder":                    {with("docs/a/b", ""), true},
		"hidden template":                   {with("templates/.a.swp", "{{"), true},
		"repacked subchart":                 {with("charts/b.tgz", string(zipped(withHeader(t, tar.Header{Name: "chart/"}, 1)))), true},
		"file named like an ignored folder": {with("docs", ""), false},
		"edit":                              {with("a", "2"), false},
		"edited subchart":                   {with("charts/b.tgz", string(zipped(folder(t, files{"a": ""})))), false},
	} {
		if got := archivetest.Open(t, test.archive).Digest; (got == digest) != test.isSame {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestBadArchivesAreRefused(t *testing.T) {
	plain := folder(t, nil)
	corrupt, nested := zipped(plain), plain
	corrupt[len(corrupt)-5]++
	for range 17 {
		nested = folder(t, files{"charts/a.tgz": string(zipped(nested))})
	}
	half := string(zipped(append(folder(t, nil), make([]byte, 16<<20)...)))
	for _, test := range []struct {
		archive []byte
		want    string
	}{
		{plain[:1024], "unexpected EOF"},
		{zipped(plain)[:40], "unexpected EOF"},
		{corrupt, "invalid checksum"},
		{nested, "more than 16 levels"},
		{archivetest.Tar(t, nil), "Chart.yaml is missing"},
		{folder(t, files{"charts/a.tgz": half, "charts/b.tgz": half}), "charts/b.tgz: the unpacked chart is larger than 32 MiB"},
		{withHeader(t, tar.Header{Name: "chart/a", Size: 1 << 40}, 1), "larger than 32 MiB"},
		{withHeader(t, tar.Header{Name: "chart/a/"}, 20_000), "more than 20000 files"},
		{withHeader(t, tar.Header{Name: "chart/Chart.yaml"}, 1), `two different files named "Chart.yaml"`},
		{withHeader(t, tar.Header{Name: "chart/a", Typeflag: tar.TypeSymlink, Linkname: "b"}, 1), `"a" is a link`},
		{withHeader(t, tar.Header{Name: "/chart/a"}, 1), "outside the chart's folder"},
		{withHeader(t, tar.Header{Name: "Chart.yaml"}, 1), "outside the chart's folder"},
		{folder(t, files{`..\a`: ""}), "outside the chart's folder"},
		{folder(t, files{strings.Repeat("a/", 600) + "a": ""}), "longer than 1024 bytes"},
		{folder(t, files{"charts/README.md": ""}), "charts/README.md: a subchart must be"},
		{folder(t, files{".helmignore": "**/a"}), ".helmignore: "},
		{folder(t, files{"values.yaml": "a: ["}), "values.yaml"},
		{folder(t, files{"Chart.yaml": metadata + "type: library"}), "app is a library chart"},
		{folder(t, files{"Chart.yaml": strings.Replace(metadata, "v2", "v3", 1)}), `apiVersion "v3" is unsupported`},
		{folder(t, files{"Chart.yaml": metadata + "dependencies: [{name: db}]"}), "db; run `helm dependency build`"},
		{folder(t, files{"templates/a.yaml": "a: 1\n{{ end }}"}), "app/templates/a.yaml:2: unexpected {{end}}"},
	} {
		if _, err := archive.Compile(test.archive); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %s", err, test.want)
		}
	}
}
