// Package conditions reads and builds the conditions in the status of an object.
//
// An object is any value that [configurator.JSONOf] can serialize.
package conditions

import (
	"cmp"
	"strings"

	configurator "configurator.dev/sdk"
)

// Condition describes one aspect of the state of an object.
type Condition struct {
	// Type is the name of the condition, such as Available.
	Type string `json:"type"`
	// Status is True, False or Unknown.
	// +kubebuilder:validation:Enum=True;False;Unknown
	Status string `json:"status"`
	// Reason is the cause of the status, as one word in CamelCase.
	Reason string `json:"reason"`
	// Message has the details, for people.
	Message string `json:"message"`
	// LastTransitionTime is the time at which the status last changed.
	// +kubebuilder:validation:Format=date-time
	LastTransitionTime string `json:"lastTransitionTime,omitempty"`
	// ObservedGeneration is the generation of the object that the condition describes.
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
}

// Status returns "True" or "False".
func Status(holds bool) string {
	if holds {
		return "True"
	}
	return "False"
}

// For returns the condition with the object's generation and the time of the transition. The time is now, unless the object already has
// this status. It fails if JSON cannot represent the object.
func (c Condition) For(object any, now configurator.Timestamp) (Condition, error) {
	document, err := configurator.JSONOf(object)
	if err != nil {
		return c, err
	}
	c.ObservedGeneration = document.At("metadata", "generation").Int()
	c.LastTransitionTime = string(now)
	// Typed clients drop fractions of a second, which would count as a change.
	if seconds, _, hasFraction := strings.Cut(string(now), "."); hasFraction {
		c.LastTransitionTime = seconds + "Z"
	}
	if earlier := Find(document, c.Type); earlier != nil && earlier.Status == c.Status {
		c.LastTransitionTime = cmp.Or(earlier.LastTransitionTime, c.LastTransitionTime)
	}
	return c, nil
}

// Find returns the object's condition of this type, or nil if it is absent or malformed.
func Find(object any, conditionType string) *Condition {
	document, _ := configurator.JSONOf(object)
	for item := range document.At("status", "conditions").Items() {
		var condition Condition
		if item.At("type").Text() == conditionType && item.Read(&condition) == nil {
			return &condition
		}
	}
	return nil
}

// IsTrue reports whether the condition is True. It does not count if it, or else the status, has observed only an earlier generation.
func IsTrue(object any, conditionType string) bool {
	document, _ := configurator.JSONOf(object)
	condition := Find(document, conditionType)
	if condition == nil || condition.Status != "True" {
		return false
	}
	generation := document.At("metadata", "generation").Int()
	return cmp.Or(condition.ObservedGeneration, document.At("status", "observedGeneration").Int(), generation) >= generation
}
