// Package scheme gives Helm's default capabilities no API versions. A release gets the cluster's.
package scheme

import "fmt"

type empty struct{}

var Scheme empty

func (empty) PrioritizedVersionsAllGroups() []fmt.Stringer { return nil }
