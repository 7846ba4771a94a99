// Package archive unpacks and checks a chart once, so that each call can load it cheaply.
//
// The result is a program: text that the host passes to each new instance. It has a line of JSON with the [Chart], a line of JSON
// with the index, and then the contents of all files. The host reads the first line too. Nothing stores a program.
package archive

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	v2 "helm.sh/helm/v4/pkg/chart/v2"
)

// Chart is a compiled chart.
type Chart struct {
	// Digest covers the names and contents of the files, but not their order, times or compression, or ignored files.
	// A new digest starts a revision of every release, so its definition must not change.
	Digest     string `json:"digest"`
	Name       string `json:"name"`
	Version    string `json:"version"`
	AppVersion string `json:"appVersion"`
	// Packed covers the bytes of the archive, so it changes exactly when the host sees a new module.
	Packed string `json:"packed"`

	body string
}

// Compile returns the program of a chart's archive: a gzipped tar, or the plain tar of a folder.
func Compile(archive []byte) (program string, err error) {
	chart, digest, err := unpack(archive)
	if err != nil {
		return "", err
	}
	if err := check(chart); err != nil {
		return "", err
	}
	packed := fmt.Sprintf("%x", sha256.Sum256(archive))
	head, err := json.Marshal(Chart{Packed: packed, Digest: digest, Name: chart.Name(), Version: chart.Metadata.Version, AppVersion: chart.AppVersion()})
	if err != nil {
		return "", err
	}
	var contents contentWriter
	index, err := json.Marshal(contents.addChart(chart))
	if err != nil {
		return "", err
	}
	return strings.Join(append([]string{string(head), "\n", string(index), "\n"}, contents.parts...), ""), nil
}

// Open reads the first line of a program.
func Open(program string) (*Chart, error) {
	head, body, _ := strings.Cut(program, "\n")
	chart := &Chart{body: body}
	if err := json.Unmarshal([]byte(head), chart); err != nil {
		return nil, fmt.Errorf("cannot open the compiled chart: %w", err)
	}
	return chart, nil
}

// Load returns a fresh copy of the chart. Copies share the bytes of their files, so never write into those. Raw holds only values.yaml.
func (c *Chart) Load() (*v2.Chart, error) {
	line, contents, _ := strings.Cut(c.body, "\n")
	var root index
	if err := json.Unmarshal(bytesOf(line), &root); err != nil {
		return nil, fmt.Errorf("cannot load the compiled chart: %w", err)
	}
	return root.chart(contents), nil
}
