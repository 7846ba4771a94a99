package archive_test

import (
	"archive/tar"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/archive/archivetest"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
)

func FuzzArchive(f *testing.F) {
	inner := zipped(archivetest.Tar(f, files{"Chart.yaml": metadata}))
	f.Add(inner)
	f.Add(archivetest.Tar(f, files{"Chart.yaml": metadata, "values.yaml": "a: [1]", "templates/a.yaml": "{{ .Values.a }}", "charts/a.tgz": string(inner)}))
	f.Fuzz(checkArchive)
}

// The checksum of a header keeps FuzzArchive from changing names.
func FuzzEntry(f *testing.F) {
	for _, name := range []string{"chart/templates/a.yaml", "chart/charts/a/Chart.yaml", `chart\a\..\..\b`, "chart//a", "chart/values.yaml"} {
		f.Add(name, []byte(metadata))
	}
	f.Fuzz(func(t *testing.T, name string, content []byte) {
		var entry bytes.Buffer
		writer := tar.NewWriter(&entry)
		if writer.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))}) != nil {
			return
		}
		if _, err := writer.Write(content); err == nil && writer.Flush() == nil {
			checkArchive(t, append(entry.Bytes(), folder(t, nil)...))
		}
	})
}

// An accepted archive loads, has a stable digest, and has no path that leaves its chart.
func checkArchive(t *testing.T, packed []byte) {
	program, err := archive.Compile(packed)
	if err != nil {
		return
	}
	chart, err := archive.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	if again := archivetest.Open(t, packed); again.Digest != chart.Digest {
		t.Errorf("got the digests %s and %s", chart.Digest, again.Digest)
	}
	for _, name := range pathsIn(load(t, chart)) {
		if !fs.ValidPath(name) || strings.Contains(name, `\`) {
			t.Errorf("got the path %q", name)
		}
	}
}

// Rules leave the same files in a packed folder as Helm leaves in a real one.
func FuzzHelmignore(f *testing.F) {
	f.Add("# comment\n*.key\nci/\n")
	f.Add("/files/[^b]*\r\n")
	f.Add("!*.yaml\n")
	f.Fuzz(func(t *testing.T, rules string) {
		// The unpacker and Helm's parser each drop one byte order mark.
		rules = strings.TrimLeft(rules, "\ufeff")
		all := files{"Chart.yaml": metadata, ".helmignore": rules, "ci/a": "", "files/ci": "", "files/a.key": "", "templates/a.yaml": "", "templates/.b": ""}
		root := t.TempDir()
		for name, text := range all {
			file := filepath.Join(root, name)
			if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		want, refusal := loader.LoadDir(root)
		if refusal != nil {
			if _, err := archive.Compile(archivetest.Tar(t, all)); err == nil {
				t.Errorf("only Helm refuses the chart: %v", refusal)
			}
		} else if got := pathsIn(load(t, archivetest.Chart(t, all))); !slices.Equal(got, pathsIn(want)) {
			t.Errorf("got %q, want %q", got, pathsIn(want))
		}
	})
}

func pathsIn(chart *v2.Chart) (paths []string) {
	for _, file := range slices.Concat(chart.Files, chart.Templates) {
		paths = append(paths, file.Name)
	}
	for _, subchart := range chart.Dependencies() {
		paths = append(paths, pathsIn(subchart)...)
	}
	slices.Sort(paths)
	return paths
}
