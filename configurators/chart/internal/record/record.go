// Package record keeps the state of a release in one secret of the host's secret store.
package record

import (
	"time"

	"configurator.dev/chart/internal/environment"
	"configurator.dev/chart/internal/generated"
	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/set"
)

// Record has all that a run needs to return the release's set without the chart.
type Record struct {
	// Owner is the uid of the object, and Configurator is the name of the writer.
	Owner        string `json:"owner"`
	Configurator string `json:"configurator"`

	Revision int       `json:"revision"`
	Event    set.Event `json:"event"`
	// Digest covers the chart, the values and the annotation that asks for an upgrade.
	Digest string `json:"digest"`
	Chart  Chart  `json:"chart"`
	// Upgrade, Regenerate and Keep are the annotations of these names that the record accounts for.
	Upgrade    string `json:"upgrade,omitempty"`
	Regenerate string `json:"regenerate,omitempty"`
	Keep       string `json:"keep,omitempty"`

	Objects []manifest.Object `json:"objects,omitempty"`
	// Notes is the text of NOTES.txt, without secrets.
	Notes string `json:"notes,omitempty"`
	// Shared has the objects of crds/, and Defined their kinds, as in example.org/v1/Widget.
	Shared      []manifest.ID `json:"shared,omitempty"`
	Defined     []string      `json:"defined,omitempty"`
	Definitions Definitions   `json:"definitions,omitzero"`
	// Renewed is the time of the last render that found a certificate due.
	Renewed time.Time `json:"renewed,omitzero"`
	// Regenerated has the Secrets in which a person has replaced a value.
	Regenerated []manifest.ID `json:"regenerated,omitempty"`
	// Replacing has the digests of the texts that the revision replaces in Secrets which the set has yet to take. They are no edits.
	Replacing []string `json:"replacing,omitempty"`
	// Adoption is the message of the Event that follows when the set has all its objects.
	Adoption string `json:"adoption,omitempty"`

	Generated   generated.State   `json:"generated"`
	Environment environment.State `json:"environment"`
	Progress    set.Progress      `json:"progress"`
	Undo        Undo              `json:"undo"`
	Helm        Helm              `json:"helm,omitzero"`

	// Secrets is stored uncompressed, so that the host hides these texts in plans, logs and recordings.
	Secrets []string `json:"-"`
}

// Chart names the chart of a revision.
type Chart struct {
	Name       string `json:"chart,omitempty"`
	Version    string `json:"version,omitempty"`
	AppVersion string `json:"appVersion,omitempty"`
}

// Definitions is the result of comparing crds/ with the cluster.
type Definitions struct {
	// Inputs is a digest of the chart and the generations that were compared.
	Inputs string `json:"inputs"`
	// Different has the generation of each CustomResourceDefinition that differs, by its name.
	Different map[string]int64 `json:"different,omitempty"`
}

// Undo tells whether the annotation of `configurator undo` still holds the set. The annotation outlasts its hold.
type Undo struct {
	// Inputs is a digest of the spec, the parameters and the chart. The host ends a hold when these change.
	Inputs string `json:"inputs"`
	// Spent is the annotation as it was at the last such change.
	Spent string `json:"spent,omitempty"`
}

// Helm describes Helm's release of the same name.
type Helm struct {
	// Revision is the latest one that the record accounts for. It is 0 once Helm's Secrets are gone.
	Revision int `json:"revision,omitempty"`
	// Leftovers has the objects that Helm installed and the chart no longer renders.
	Leftovers []manifest.ID `json:"leftovers,omitempty"`
	// Uninstalled is true until the next revision if objects vanished together with Helm's Secrets.
	Uninstalled bool `json:"uninstalled,omitempty"`
}
