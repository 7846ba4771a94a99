package archive

import (
	"slices"
	"unicode/utf8"
	"unsafe"

	"helm.sh/helm/v4/pkg/chart/common"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
)

// An index is a chart whose YAML is already parsed, and whose files point into the program's contents.
type index struct {
	Metadata              *v2.Metadata
	Lock                  *v2.Lock
	Values                map[string]any
	Schema                *entry
	Raw, Templates, Files []entry
	Subcharts             []index
}

type entry struct {
	Name       string
	Start, End int
	// Binary holds a file that is not UTF-8, because a program must be.
	Binary []byte `json:",omitempty"`
}

func (i index) chart(contents string) *v2.Chart {
	files := func(entries []entry) (files []*common.File) {
		for _, e := range entries {
			files = append(files, &common.File{Name: e.Name, Data: e.data(contents)})
		}
		return files
	}
	chart := &v2.Chart{
		Metadata: i.Metadata, Lock: i.Lock, Values: i.Values,
		Raw: files(i.Raw), Templates: files(i.Templates), Files: files(i.Files),
	}
	if i.Schema != nil {
		chart.Schema = i.Schema.data(contents)
	}
	for _, subchart := range i.Subcharts {
		chart.AddDependency(subchart.chart(contents))
	}
	return chart
}

func (e entry) data(contents string) []byte {
	if e.Binary != nil {
		return e.Binary
	}
	return bytesOf(contents[e.Start:e.End])
}

// Returns the bytes of a text without a copy, because most renders never read a chart's megabytes of CRDs and dashboards.
func bytesOf(text string) []byte {
	if text == "" {
		return []byte{}
	}
	return unsafe.Slice(unsafe.StringData(text), len(text))
}

// A contentWriter collects the contents of a program.
type contentWriter struct {
	parts []string
	size  int
}

func (w *contentWriter) addChart(chart *v2.Chart) index {
	entries := func(files []*common.File) (entries []entry) {
		for _, file := range files {
			entries = append(entries, w.add(file.Name, file.Data))
		}
		return entries
	}
	raw := slices.DeleteFunc(slices.Clone(chart.Raw), func(file *common.File) bool { return file.Name != "values.yaml" })
	result := index{
		Metadata: chart.Metadata, Lock: chart.Lock, Values: chart.Values,
		Raw: entries(raw), Templates: entries(chart.Templates), Files: entries(chart.Files),
	}
	if chart.Schema != nil {
		result.Schema = new(w.add("", chart.Schema))
	}
	for _, subchart := range chart.Dependencies() {
		result.Subcharts = append(result.Subcharts, w.addChart(subchart))
	}
	return result
}

func (w *contentWriter) add(name string, data []byte) entry {
	if !utf8.Valid(data) {
		return entry{Name: name, Binary: data}
	}
	w.parts = append(w.parts, unsafe.String(unsafe.SliceData(data), len(data)))
	w.size += len(data)
	return entry{Name: name, Start: w.size - len(data), End: w.size}
}
