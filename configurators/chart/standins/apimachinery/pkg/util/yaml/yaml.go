// Package yaml splits a values file into its documents for Helm's loader.
package yaml

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

type YAMLReader struct{ lines *bufio.Reader }

func NewYAMLReader(lines *bufio.Reader) *YAMLReader { return &YAMLReader{lines} }

// Read returns the next document, or io.EOF. As in Kubernetes, the last line gets a
// line break too, which a block scalar at the end of the file keeps.
func (r *YAMLReader) Read() ([]byte, error) {
	var document []byte
	for {
		line, err := r.lines.ReadBytes('\n')
		if err != nil && err != io.EOF {
			return nil, err
		}
		rest, separates := bytes.CutPrefix(line, []byte("---"))
		if rest = bytes.TrimSpace(rest); separates && len(rest) > 0 && rest[0] != '#' {
			return nil, errors.New("only a comment may follow the document separator ---")
		}
		switch {
		case len(document) > 0 && (separates || len(line) == 0):
			return document, nil
		case len(line) == 0:
			return nil, io.EOF
		}
		document = append(append(document, bytes.TrimRight(line, "\r\n")...), '\n')
	}
}
