package archive

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"unicode/utf8"
)

// The limits of a chart with all its subcharts. Helm's own reader starts anew in each nested archive, and counts no headers.
const (
	maxSize    = 32 << 20
	maxEntries = 20_000
	maxName    = 1024
)

const tarBlock = 512

var errTooLarge = fmt.Errorf("the unpacked chart is larger than %d MiB; list the files that it does not need in .helmignore", maxSize>>20)

// A folder has the contents of files by their paths.
type folder map[string][]byte

// A tarReader reads archives that share the limits.
type tarReader struct {
	stream  io.LimitedReader
	entries int
}

func newTarReader() *tarReader { return &tarReader{stream: io.LimitedReader{N: maxSize + 1}} }

func isGzip(archive []byte) bool { return bytes.HasPrefix(archive, []byte{0x1f, 0x8b}) }

// Returns the files below the archive's top folder.
func (r *tarReader) read(archive []byte) (folder, error) {
	r.stream.R = bytes.NewReader(archive)
	if isGzip(archive) {
		inflated, err := gzip.NewReader(r.stream.R)
		if err != nil {
			return nil, r.unreadable(err)
		}
		r.stream.R = inflated
	}
	files, entries := folder{}, tar.NewReader(&r.stream)
	for {
		before := r.stream.N
		header, err := entries.Next()
		if err == io.EOF {
			// A release would prune the objects of the templates that a truncated archive lacks.
			if !isGzip(archive) && before-r.stream.N < tarBlock {
				return nil, r.unreadable(io.ErrUnexpectedEOF)
			}
			break
		}
		if err != nil {
			return nil, r.unreadable(err)
		}
		if err := r.add(files, header, entries); err != nil {
			return nil, err
		}
	}
	// gzip verifies its checksum at the end. Padding may follow it.
	if _, err := io.Copy(io.Discard, &r.stream); r.stream.N <= 0 || err != nil && !errors.Is(err, gzip.ErrHeader) {
		return nil, r.unreadable(err)
	}
	return files, nil
}

func (r *tarReader) add(files folder, header *tar.Header, content io.Reader) error {
	if r.entries++; r.entries > maxEntries {
		return fmt.Errorf("the chart has more than %d files; list those that it does not need in .helmignore", maxEntries)
	}
	if header.FileInfo().IsDir() || header.Typeflag == tar.TypeXGlobalHeader {
		return nil
	}
	name, err := nameInChart(header.Name)
	if err != nil {
		return err
	}
	if header.Typeflag != tar.TypeReg {
		return fmt.Errorf("%q is a link or a special file; create the archive with `helm package`, which copies the target of a link", name)
	}
	left := r.stream.N - header.Size
	if left <= 0 {
		return errTooLarge
	}
	data := make([]byte, header.Size)
	if _, err := io.ReadFull(content, data); err != nil {
		return r.unreadable(err)
	}
	// The holes of a sparse file count too.
	r.stream.N = left
	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	// `helm package` writes a subchart twice if charts/ has both its folder and its archive.
	if earlier, exists := files[name]; exists && !bytes.Equal(earlier, data) {
		return fmt.Errorf("the archive has two different files named %q; remove one, and package the chart again", name)
	}
	files[name] = data
	return nil
}

func (r *tarReader) unreadable(err error) error {
	if r.stream.N <= 0 {
		return errTooLarge
	}
	return fmt.Errorf("cannot unpack the archive: %w; download it again, or create it with `helm package`", err)
}

// Returns a path without its top folder. Archives from Windows may have backslashes.
func nameInChart(name string) (string, error) {
	if len(name) > maxName || !utf8.ValidString(name) {
		return "", fmt.Errorf("the path %.80q is longer than %d bytes or is not UTF-8; rename the file", name, maxName)
	}
	parts := strings.Split(strings.ReplaceAll(name, `\`, "/"), "/")
	inner := path.Clean(strings.Join(parts[1:], "/"))
	if parts[0] == "" || slices.Contains(parts, "..") || inner == "." || path.IsAbs(inner) {
		return "", fmt.Errorf("%q is outside the chart's folder; create the archive with `helm package`", name)
	}
	return inner, nil
}
