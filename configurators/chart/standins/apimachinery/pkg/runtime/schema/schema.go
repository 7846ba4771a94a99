// Package schema declares what Helm's own lookup, which never runs, needs to compile.
package schema

import "fmt"

type GroupVersionKind struct{ Group, Version, Kind string }

type GroupVersionResource struct{ Group, Version, Resource string }

func FromAPIVersionAndKind(_, kind string) GroupVersionKind { return GroupVersionKind{Kind: kind} }

func (k GroupVersionKind) String() string             { return k.Kind }
func (k GroupVersionKind) GroupVersion() fmt.Stringer { return k }
