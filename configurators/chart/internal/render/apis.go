package render

import (
	"maps"
	"path"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// APIs has the entries of .Capabilities.APIVersions: versions such as apps/v1, and kinds such as apps/v1/Deployment.
type APIs map[string]Scope

// Scope tells how a cluster serves an API. Records store these strings.
type Scope string

// The scopes. Served is that of a version, which can have kinds of both others.
const (
	Absent      Scope = ""
	Served      Scope = "served"
	Namespaced  Scope = "namespaced"
	ClusterWide Scope = "cluster"
)

// Add adds a kind and its version.
func (a APIs) Add(apiVersion, kind string, namespaced bool) {
	a[apiVersion], a[apiVersion+"/"+kind] = Served, ClusterWide
	if namespaced {
		a[apiVersion+"/"+kind] = Namespaced
	}
}

// With returns the APIs after the creation of crds/. A kind that exists gains no version, because its definition is never updated.
func (a APIs) With(defined APIs) APIs {
	groupKind := func(api string) [2]string { return [2]string{groupOf(api), path.Base(api)} }
	exists := map[[2]string]bool{}
	for api := range a {
		exists[groupKind(api)] = true
	}
	all := maps.Clone(a)
	for api, scope := range defined {
		if scope != Served && !exists[groupKind(api)] {
			all.Add(path.Dir(api), path.Base(api), scope == Namespaced)
		}
	}
	return all
}

// DefinedBy returns the APIs of the CustomResourceDefinitions among the objects.
func DefinedBy(objects []manifest.Object) APIs {
	defined := APIs{}
	for _, object := range objects {
		if object.ID.Group != "apiextensions.k8s.io" || object.ID.Kind != "CustomResourceDefinition" {
			continue
		}
		versions, _ := object.At("spec", "versions").([]any)
		for _, version := range versions {
			fields, _ := version.(map[string]any)
			if name, ok := fields["name"].(string); ok && fields["served"] == true {
				defined.Add(object.Text("spec", "group")+"/"+name, object.Text("spec", "names", "kind"), object.Text("spec", "scope") != "Cluster")
			}
		}
	}
	return defined
}

func groupOf(apiVersion string) string {
	return apiVersion[:max(strings.IndexByte(apiVersion, '/'), 0)]
}

func versionsOnly(versions []string) APIs {
	apis := APIs{}
	for _, version := range versions {
		apis[version] = Served
	}
	return apis
}

// guessScope serves a render without a cluster, and a kind that is not installed yet.
func guessScope(id manifest.ID) Scope {
	if id.Group == "admissionregistration.k8s.io" || slices.Contains(clusterKinds[id.Group], id.Kind) {
		return ClusterWide
	}
	return Namespaced
}

var clusterKinds = map[string][]string{
	"":                             {"Namespace", "Node", "PersistentVolume"},
	"apiextensions.k8s.io":         {"CustomResourceDefinition"},
	"apiregistration.k8s.io":       {"APIService"},
	"certificates.k8s.io":          {"CertificateSigningRequest", "ClusterTrustBundle"},
	"flowcontrol.apiserver.k8s.io": {"FlowSchema", "PriorityLevelConfiguration"},
	"networking.k8s.io":            {"IngressClass", "IPAddress", "ServiceCIDR"},
	"node.k8s.io":                  {"RuntimeClass"},
	"policy":                       {"PodSecurityPolicy"},
	"rbac.authorization.k8s.io":    {"ClusterRole", "ClusterRoleBinding"},
	"resource.k8s.io":              {"DeviceClass", "ResourceSlice"},
	"scheduling.k8s.io":            {"PriorityClass"},
	"storage.k8s.io":               {"CSIDriver", "CSINode", "StorageClass", "VolumeAttachment", "VolumeAttributesClass"},
}

var stableVersions = strings.Fields(`v1 admissionregistration.k8s.io/v1 apiextensions.k8s.io/v1 apiregistration.k8s.io/v1 apps/v1
	authentication.k8s.io/v1 authorization.k8s.io/v1 autoscaling/v1 autoscaling/v2 batch/v1 certificates.k8s.io/v1 coordination.k8s.io/v1
	discovery.k8s.io/v1 events.k8s.io/v1 flowcontrol.apiserver.k8s.io/v1 networking.k8s.io/v1 node.k8s.io/v1 policy/v1
	rbac.authorization.k8s.io/v1 resource.k8s.io/v1 scheduling.k8s.io/v1 storage.k8s.io/v1`)
