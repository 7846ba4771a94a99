// Package archivetest compiles charts for tests.
package archivetest

import (
	"archive/tar"
	"bytes"
	"io/fs"
	"os"
	"testing"

	"configurator.dev/chart/internal/archive"
)

// Chart compiles files, given by their paths in the chart.
func Chart(t testing.TB, files map[string]string) *archive.Chart {
	t.Helper()
	return Open(t, Tar(t, files))
}

// Path compiles a chart's folder or archive.
func Path(t testing.TB, path string) *archive.Chart {
	t.Helper()
	if packed, err := os.ReadFile(path); err == nil {
		return Open(t, packed)
	}
	folder, files := os.DirFS(path), map[string]string{}
	must(t, fs.WalkDir(folder, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(folder, name)
		files[name] = string(data)
		return err
	}))
	return Chart(t, files)
}

// Open compiles an archive.
func Open(t testing.TB, packed []byte) *archive.Chart {
	t.Helper()
	program, err := archive.Compile(packed)
	must(t, err)
	chart, err := archive.Open(program)
	must(t, err)
	return chart
}

// Tar packs files as the host packs a folder, but in any order.
func Tar(t testing.TB, files map[string]string) []byte {
	t.Helper()
	var packed bytes.Buffer
	writer := tar.NewWriter(&packed)
	for name, text := range files {
		must(t, writer.WriteHeader(&tar.Header{Name: "chart/" + name, Size: int64(len(text))}))
		_, err := writer.Write([]byte(text))
		must(t, err)
	}
	must(t, writer.Close())
	return packed.Bytes()
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
