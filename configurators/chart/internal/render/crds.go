package render

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// CRD is an object in crds/. Only its head is parsed, because schemas can have megabytes.
type CRD struct {
	ID                 manifest.ID
	Source, APIVersion string

	renderer *Renderer
	document string
}

// CRDs returns the objects in crds/ of the chart and its enabled subcharts. Of two with one ID, the first counts.
func (r *Renderer) CRDs() []CRD { return r.crds }

// Defined returns the APIs of crds/.
func (r *Renderer) Defined() APIs { return r.defined }

// Object parses the whole object.
func (c CRD) Object() (manifest.Object, error) {
	objects, err := parse(c.Source, c.document)
	if err != nil {
		return manifest.Object{}, err
	}
	for _, object := range objects {
		if err := c.renderer.identify(&object, nil); err != nil || object.ID == c.ID {
			return object, err
		}
	}
	return manifest.Object{}, fmt.Errorf("%s: cannot read %s; check the indentation of its schema", c.Source, c.ID)
}

func (r *Renderer) findCRDs() error {
	r.defined = APIs{}
	for _, file := range r.chart.CRDObjects() {
		for _, document := range plainDocuments(string(file.File.Data)) {
			heads, err := parse(file.Filename, withoutSchemas(document))
			if err != nil {
				// The rest may use an anchor in a schema.
				if heads, err = parse(file.Filename, document); err != nil {
					return err
				}
			}
			for _, head := range heads {
				if err := r.identify(&head, nil); err != nil {
					return err
				}
				if !slices.ContainsFunc(r.crds, func(crd CRD) bool { return crd.ID == head.ID }) {
					r.crds = append(r.crds, CRD{head.ID, head.Source, head.Text("apiVersion"), r, document})
					maps.Copy(r.defined, DefinedBy([]manifest.Object{head}))
				}
			}
		}
	}
	return nil
}

// plainDocuments splits a file that is no template, and which Helm therefore does not trim.
func plainDocuments(text string) []string {
	parts := strings.Split(strings.TrimSuffix(text, "\n"), "\n---")
	for i := range parts {
		parts[i] += "\n"
	}
	return parts
}

// withoutSchemas drops the lines that are indented below openAPIV3Schema.
func withoutSchemas(document string) string {
	var head strings.Builder
	schemaIndent := -1
	for line := range strings.Lines(document) {
		rest := strings.TrimLeft(line, " ")
		indent := len(line) - len(rest)
		rest = strings.TrimSpace(rest)
		if schemaIndent >= 0 && (indent > schemaIndent || rest == "" || rest[0] == '#') {
			continue
		}
		if schemaIndent = -1; rest == "openAPIV3Schema:" {
			schemaIndent = indent
		}
		head.WriteString(line)
	}
	return head.String()
}
