package inspect

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"
	"time"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/render"
	"configurator.dev/chart/internal/set"
)

const (
	// ownNamespace differs from every namespace that a chart may spell out, such as default.
	ownNamespace = "own-ns-x7"
	// maxClusters limits the renders for a chart that asks for one API after another.
	maxClusters = 4
)

// survey collects the results of several renders.
type survey struct {
	chart  *archive.Chart
	sample request
	// assumed has the answers without which the chart does not render.
	assumed map[lookup]node

	manifests           [][]manifest.Object
	crds                map[manifest.ID]manifest.Object
	lookups             []lookup
	skipHooks, warnings []string
}

type lookup struct{ apiVersion, kind, namespace, name string }

// try installs and upgrades the chart on a plain cluster, and then on one with the add-ons that the chart asks about. It returns the
// objects of the first installation that succeeds.
func (s *survey) try(values map[string]any) (first []manifest.Object, failure error) {
	apis := render.APIs{}
	for _, served := range s.sample.Kinds {
		apis.Add(served.apiVersion(), served.Kind, served.Namespaced)
	}
	succeeded := false
	for range maxClusters {
		installed, asked, err := s.render(values, apis, 1, nil)
		if !succeeded {
			first, failure, succeeded = installed, err, err == nil
		}
		if err == nil {
			upgraded, more, err := s.render(values, apis.With(render.DefinedBy(installed)), 2, installed)
			if asked = append(asked, more...); err != nil {
				s.warnings = append(s.warnings, "an upgrade of the sample does not render, so it may need more values and rules: "+err.Error())
			} else {
				s.listRenamed(installed, upgraded)
			}
		}
		known := len(apis)
		for _, api := range asked {
			if s.isAddOn(api) {
				apis[api] = render.Served
			}
		}
		if len(apis) == known {
			break
		}
	}
	return first, failure
}

// listRenamed adds the lists by which a release without a record finds objects with generated names.
func (s *survey) listRenamed(installed, upgraded []manifest.Object) {
	for _, old := range installed {
		stays := slices.ContainsFunc(upgraded, func(o manifest.Object) bool { return o.ID == old.ID })
		if !stays && slices.ContainsFunc(upgraded, func(o manifest.Object) bool { return o.Source == old.Source && o.ID.Kind == old.ID.Kind }) {
			s.lookups = append(s.lookups, lookup{old.Text("apiVersion"), old.ID.Kind, old.ID.Namespace, ""})
		}
	}
}

// isAddOn excludes the removed versions of built-in groups, and OpenShift, for which charts render privileged objects unasked.
func (s *survey) isAddOn(api string) bool {
	group, _, _ := strings.Cut(api, "/")
	return strings.Contains(group, ".") && !strings.HasSuffix(group, ".openshift.io") &&
		!slices.ContainsFunc(s.sample.Kinds, func(served kind) bool { return served.Group == group })
}

// render records one revision. It returns the APIs that the chart has asked about even after an error.
func (s *survey) render(values map[string]any, apis render.APIs, revision int, live []manifest.Object) ([]manifest.Object, []string, error) {
	renderer, err := render.New(s.chart, render.Options{
		Values:       values,
		Release:      render.Release{Name: s.sample.Name, Namespace: ownNamespace, Revision: revision, IsUpgrade: revision > 1},
		Capabilities: render.Capabilities{KubeVersion: s.sample.KubeVersion, APIs: apis},
	})
	if err != nil {
		return nil, nil, err
	}
	funcs := withoutCryptography()
	funcs[render.MissingPasswords] = func([]string) []string { return nil }
	funcs["now"] = func() time.Time { return time.Unix(int64(revision)*1e9, 0) }
	funcs["lookup"] = func(apiVersion, kind, namespace, name string) node {
		query := lookup{apiVersion, kind, namespace, name}
		s.lookups = append(s.lookups, query)
		if answer, isAssumed := s.assumed[query]; isAssumed {
			return answer
		}
		return query.answer(live)
	}
	rendered, err := renderer.Render(funcs)
	asked, _ := renderer.Asked()
	if err != nil {
		return nil, asked, err
	}
	for _, crd := range renderer.CRDs() {
		if _, seen := s.crds[crd.ID]; !seen {
			object, err := crd.Object()
			if err != nil {
				return nil, asked, err
			}
			s.crds[crd.ID] = object
		}
	}
	s.skipHooks = append(s.skipHooks, set.Unsupported(rendered.Objects)...)
	objects := slices.DeleteFunc(rendered.Objects, neverRuns)
	s.manifests = append(s.manifests, objects)
	return objects, asked, nil
}

// neverRuns reports whether an object is a hook only for tests and rollbacks.
func neverRuns(object manifest.Object) bool {
	events := strings.ToLower(object.Annotation(hookAnnotation))
	return events != "" && !strings.Contains(events, "-install") && !strings.Contains(events, "-upgrade") && !strings.Contains(events, "-delete")
}

// answer returns what a cluster would that has only these objects and the usual Namespaces.
func (l lookup) answer(live []manifest.Object) node {
	if l.kind == "Namespace" && slices.Contains([]string{ownNamespace, "default", "kube-system"}, l.name) {
		return node{"metadata": node{"name": l.name, "uid": "uid", "labels": node{}}}
	}
	items := []any{}
	for _, object := range live {
		id := object.ID
		if object.Text("apiVersion") == l.apiVersion && id.Kind == l.kind && (l.namespace == "" || id.Namespace == "" || id.Namespace == l.namespace) {
			if l.name != "" && id.Name == l.name {
				return asStored(object)
			}
			items = append(items, asStored(object))
		}
	}
	if l.name == "" {
		return node{"items": items}
	}
	return node{}
}

func asStored(object manifest.Object) node {
	stored := maps.Clone(object.Content)
	if texts, ok := stored["stringData"].(node); ok {
		data := node{}
		encoded, _ := stored["data"].(node)
		maps.Copy(data, encoded)
		for key, text := range texts {
			data[key] = base64.StdEncoding.EncodeToString(fmt.Append(nil, text))
		}
		stored["data"] = data
	}
	return stored
}

// withoutCryptography replaces the functions that take seconds, and whose results decide nothing about kinds.
func withoutCryptography() template.FuncMap {
	type certificate struct{ Cert, Key string }
	funcs := template.FuncMap{}
	for name := range strings.FieldsSeq("buildCustomCert genCA genCAWithKey genSelfSignedCert genSelfSignedCertWithKey genSignedCert genSignedCertWithKey") {
		funcs[name] = func(...any) certificate { return certificate{"certificate", "key"} }
	}
	for name := range strings.FieldsSeq("bcrypt derivePassword genPrivateKey htpasswd") {
		funcs[name] = func(...any) string { return "generated:value" }
	}
	return funcs
}
