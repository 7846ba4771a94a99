package archive

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"maps"
	"path"
	"slices"
	"strings"

	helmarchive "helm.sh/helm/v4/pkg/chart/loader/archive"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/ignore"
)

// The maximum number of levels of subcharts.
const maxDepth = 16

// Returns the chart of an archive, and its digest.
func unpack(archive []byte) (*v2.Chart, string, error) {
	u := unpacker{newTarReader(), sha256.New()}
	files, err := u.tar.read(archive)
	if err == nil && !isGzip(archive) {
		err = dropIgnored(files)
	}
	if err != nil {
		return nil, "", err
	}
	chart, err := u.load(files, 0)
	return chart, fmt.Sprintf("sha256:%x", u.digest.Sum(nil)), err
}

// Applies the top .helmignore, as Helm does for a folder but not for an archive.
func dropIgnored(files folder) error {
	rules, err := ignore.Parse(bytes.NewReader(files[ignore.HelmIgnore]))
	if err != nil {
		return fmt.Errorf("%s: %w", ignore.HelmIgnore, err)
	}
	rules.AddDefaults()
	maps.DeleteFunc(files, func(name string, _ []byte) bool {
		for kind := byte(tar.TypeReg); name != "."; name, kind = path.Dir(name), tar.TypeDir {
			if rules.Ignore(name, (&tar.Header{Name: name, Typeflag: kind}).FileInfo()) {
				return true
			}
		}
		return false
	})
	return nil
}

type unpacker struct {
	tar    *tarReader
	digest hash.Hash
}

// Passes each chart to Helm's loader separately, which would otherwise unpack subcharts without a shared limit, and in a random order.
func (u unpacker) load(files folder, depth int) (*v2.Chart, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("subcharts are nested more than %d levels deep; check whether a chart contains itself", maxDepth)
	}
	if _, exists := files["Chart.yaml"]; !exists {
		return nil, errors.New("Chart.yaml is missing; it belongs in the top folder of a chart, and .helmignore must not list it")
	}
	own, subcharts := splitSubcharts(files)
	fmt.Fprintf(u.digest, "chart %d\n", depth)
	for _, file := range own {
		fmt.Fprintf(u.digest, "file %d %d\n%s", len(file.Name), len(file.Data), file.Name)
		u.digest.Write(file.Data)
	}
	chart, err := loader.LoadFiles(own)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(subcharts)) {
		subchart, err := u.loadSubchart(name, subcharts[name], depth+1)
		if err != nil {
			return nil, fmt.Errorf("charts/%s: %w", name, err)
		}
		chart.AddDependency(subchart)
	}
	return chart, nil
}

func (u unpacker) loadSubchart(name string, files folder, depth int) (_ *v2.Chart, err error) {
	if archive, isFile := files[""]; isFile {
		if path.Ext(name) != ".tgz" {
			return nil, errors.New("a subchart must be a folder or a .tgz archive; remove the file, or list it in .helmignore")
		}
		if files, err = u.tar.read(archive); err != nil {
			return nil, err
		}
	}
	return u.load(files, depth)
}

// Returns a chart's own files in order, and the entries of charts/. An entry that is a file has its content at the empty path.
func splitSubcharts(files folder) (own []*helmarchive.BufferedFile, subcharts map[string]folder) {
	subcharts = map[string]folder{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		below, isBelow := strings.CutPrefix(name, "charts/")
		if !isBelow || path.Ext(name) == ".prov" {
			own = append(own, &helmarchive.BufferedFile{Name: name, Data: files[name]})
		} else if strings.IndexAny(below, "_.") != 0 {
			subchart, inner, _ := strings.Cut(below, "/")
			if subcharts[subchart] == nil {
				subcharts[subchart] = folder{}
			}
			subcharts[subchart][inner] = files[name]
		}
	}
	return own, subcharts
}
