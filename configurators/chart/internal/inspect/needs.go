package inspect

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

const hookAnnotation, rbacGroup = "helm.sh/hook", "rbac.authorization.k8s.io"

type kind struct {
	Group   string `json:"group"`
	Version string `json:"version"`
	Kind    string `json:"kind"`
	// Plural is empty if neither Kubernetes nor the chart defines the kind. Namespaced is then a guess.
	Plural     string `json:"plural,omitempty"`
	Namespaced bool   `json:"namespaced"`
}

func (k kind) apiVersion() string { return path.Join(k.Group, k.Version) }

// need is one use of a kind.
type need struct {
	kind
	// Access is member, definition (of crds/), get, list, bind or escalate.
	Access string `json:"access"`
	// Name is set for a definition.
	Name string `json:"name,omitempty"`
}

// kinds has the kinds of Kubernetes and of the chart.
type kinds []kind

func (s *survey) knownKinds() kinds {
	known := slices.Clone(s.sample.Kinds)
	for _, object := range slices.AppendSeq(slices.Concat(s.manifests...), maps.Values(s.crds)) {
		if object.ID.Kind == "CustomResourceDefinition" {
			known = append(known, kind{
				Group:      object.Text("spec", "group"),
				Kind:       object.Text("spec", "names", "kind"),
				Plural:     object.Text("spec", "names", "plural"),
				Namespaced: object.Text("spec", "scope") != "Cluster",
			})
		}
	}
	return known
}

func (known kinds) find(apiVersion, name string) kind {
	group, version := path.Split(apiVersion)
	found := kind{Group: strings.TrimSuffix(group, "/"), Kind: name}
	if i := slices.IndexFunc(known, func(k kind) bool { return k.Group == found.Group && k.Kind == name }); i >= 0 {
		found = known[i]
	} else {
		found.Namespaced = !seemsClusterScoped(name)
	}
	found.Version = version
	return found
}

func seemsClusterScoped(name string) bool {
	return strings.HasPrefix(name, "Cluster") && name != "Cluster" || strings.Contains(name, "Clusterwide") ||
		strings.HasSuffix(name, "Class") && name != "SecretProviderClass" || name == "SecurityContextConstraints" || name == "PodSecurityPolicy"
}

// needs returns the uses of kinds in all renders, and the further namespaces.
func (s *survey) needs(known kinds) (needs []need, namespaces []string, err error) {
	add := func(apiVersion, name, access, namespace, object string) {
		next := need{known.find(apiVersion, name), access, object}
		if !slices.Contains(needs, next) {
			needs = append(needs, next)
		}
		if next.Namespaced && namespace != "" && namespace != ownNamespace {
			namespaces = append(namespaces, s.sample.inSample(namespace))
		}
	}
	for _, object := range slices.Concat(s.manifests...) {
		add(object.Text("apiVersion"), object.ID.Kind, "member", object.ID.Namespace, "")
		if role, access := roleAccess(object); access != "" {
			add(rbacGroup+"/v1", role, access, "", "")
		}
	}
	for id, object := range s.crds {
		add(object.Text("apiVersion"), id.Kind, "definition", id.Namespace, id.Name)
	}
	for _, query := range s.lookups {
		switch {
		case query.name != "":
			add(query.apiVersion, query.kind, "get", query.namespace, "")
		case query.namespace == "":
			add(query.apiVersion, query.kind, "list", "*", "")
		default:
			add(query.apiVersion, query.kind, "list", query.namespace, "")
		}
	}
	// A rule would read a * as a pattern.
	plain := regexp.MustCompile(`^[\w.:-]*$`)
	for _, n := range needs {
		if n.Kind == "" || !plain.MatchString(n.Group+n.Version+n.Kind+n.Plural+n.Name) {
			return nil, nil, fmt.Errorf("the kind %q of %q, or its definition, has an invalid name", n.Kind, n.apiVersion())
		}
	}
	return needs, distinct(namespaces), nil
}

// roleAccess returns the permission without which Kubernetes lets nobody grant more than they have.
func roleAccess(object manifest.Object) (role, access string) {
	if object.ID.Group != rbacGroup {
		return "", ""
	}
	if role := object.Text("roleRef", "kind"); role != "" {
		return role, "bind"
	}
	return object.ID.Kind, "escalate"
}
