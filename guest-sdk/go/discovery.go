package configurator

import (
	"strconv"
	"strings"
)

// ServedKind is a kind that the API server serves, in one version.
type ServedKind struct {
	Group      string   `json:"group"`
	Version    string   `json:"version"`
	Plural     string   `json:"plural"`
	Kind       string   `json:"kind"`
	Namespaced bool     `json:"namespaced"`
	Verbs      []string `json:"verbs"`
	// Preferred is true for the version of this kind that the server prefers.
	Preferred bool `json:"preferred"`
	// Unavailable is true for an API whose kinds are unknown, because its server is down. Such an entry has only a group and a version.
	Unavailable bool `json:"unavailable,omitempty"`
}

// ServerVersion is the version of the API server.
type ServerVersion struct {
	// Minor lacks the + that some providers append.
	Major, Minor int
	// GitVersion is the full version, such as v1.34.1.
	GitVersion string
}

// ListKinds reads all served kinds, in each of their versions.
func ListKinds() Operation { return KubernetesOperation{Verb: KubernetesList} }

// GetServerVersion reads the version of the API server.
func GetServerVersion() Operation { return KubernetesOperation{Verb: KubernetesGet, Name: "version"} }

// Kinds returns all served kinds, in each of their versions.
func (c *Cluster) Kinds() ([]ServedKind, error) {
	result, err := c.Read(ListKinds())
	if err != nil {
		return nil, err
	}
	return result.Kinds()
}

// ServerVersion returns the version of the API server.
func (c *Cluster) ServerVersion() (ServerVersion, error) {
	result, err := c.Read(GetServerVersion())
	if err != nil {
		return ServerVersion{}, err
	}
	return result.ServerVersion()
}

// Kinds reads the result of [ListKinds]. It fails like [RequestResult.Objects].
func (r *RequestResult) Kinds() ([]ServedKind, error) {
	documents, err := r.Objects()
	kinds := make([]ServedKind, len(documents))
	for i, document := range documents {
		if err := document.Read(&kinds[i]); err != nil {
			return nil, err
		}
	}
	return kinds, err
}

// ServerVersion reads the result of [GetServerVersion]. It fails like [RequestResult.Object].
func (r *RequestResult) ServerVersion() (ServerVersion, error) {
	document, err := r.ObjectJSON()
	number := func(name string) int {
		text := document.At(name).Text()
		value, _ := strconv.Atoi(strings.TrimSuffix(text, strings.TrimLeft(text, "0123456789")))
		return value
	}
	return ServerVersion{Major: number("major"), Minor: number("minor"), GitVersion: document.At("gitVersion").Text()}, err
}
