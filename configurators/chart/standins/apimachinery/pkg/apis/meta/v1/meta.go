// Package v1 declares what Helm's own lookup, which never runs, needs to compile.
package v1

type GetOptions struct{}

type ListOptions struct{}

type APIResource struct {
	Name, Kind, Group, Version string
	Namespaced                 bool
}

type APIResourceList struct{ APIResources []APIResource }
