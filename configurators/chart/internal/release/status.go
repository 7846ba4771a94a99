package release

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"configurator.dev/chart/internal/record"
	"configurator.dev/sdk/conditions"
)

// gate is the condition that keeps an object from being ready although its set is.
const gate = "configurator.dev/Ready"

// The reasons of the gate.
const (
	reasonHeld      = "Held"
	reasonSuspended = "Suspended"
	reasonHooks     = "HooksPending"
	reasonExpired   = "CertificateExpired"
)

// maxRequeue keeps the wait for a certificate's expiry within the range of any timer.
const maxRequeue = 20 * 24 * time.Hour

const renewalRemedy = "provide a new one in the values, or switch the chart's feature off and on"

const providedWarning = "a Secret's tls.crt that the host did not issue has expired or is past two thirds of its life; " +
	"provide a new one in the values, or switch the chart's feature off and on if Helm generated it"

const dueWarning = "a certificate is past two thirds of its life, and the host cannot renew it; " + renewalRemedy

const uninstalledWarning = "`helm uninstall` has deleted the objects, and the host creates them again; to remove the release, delete this object"

// status is the status of an owner. The host adds observedGeneration and its own conditions.
type status struct {
	record.Chart
	Revision           int                    `json:"revision,omitempty"`
	Notes              string                 `json:"notes,omitempty"`
	CertificatesExpire time.Time              `json:"certificatesExpire,omitzero"`
	Warnings           []string               `json:"warnings,omitzero"`
	ObservedGeneration int64                  `json:"observedGeneration,omitempty"`
	Conditions         []conditions.Condition `json:"conditions,omitzero"`
}

func (s status) condition(name string) conditions.Condition {
	if i := slices.IndexFunc(s.Conditions, func(condition conditions.Condition) bool { return condition.Type == name }); i >= 0 {
		return s.Conditions[i]
	}
	return conditions.Condition{}
}

func (s status) showsDeployed(revision int) bool {
	return s.Revision == revision && s.condition("Ready").Status == "True"
}

func (s status) hasFailed() bool {
	return slices.Contains([]string{"Failed", "Retrying"}, s.condition("Ready").Reason)
}

func statusOf(owner *Owner, next record.Record, served kinds, now time.Time) status {
	shown := status{Chart: next.Chart, Revision: next.Revision, Notes: next.Notes, CertificatesExpire: next.Generated.Expiry.UTC()}
	warn := func(applies bool, text string) {
		if applies {
			shown.Warnings = append(shown.Warnings, text)
		}
	}
	var leftovers []string
	for _, id := range next.Helm.Leftovers {
		leftovers = append(leftovers, fmt.Sprintf("%.400s", id))
	}
	lacking := lackingVersions(next.Defined, served)
	warn(len(next.Objects)+len(next.Shared) == 0, "the chart renders no objects with these values")
	warn(len(lacking) > 0, "the cluster does not serve "+listed(lacking)+"; the host never updates crds/, so apply those files yourself")
	warn(len(leftovers) > 0, "the chart no longer renders these objects of Helm's release, so nothing manages them; "+
		"delete them, or remove their annotation meta.helm.sh/release-name: "+listed(leftovers))
	warn(next.Helm.Revision > 0, "Helm still lists this release, and `helm uninstall` would delete its objects; "+
		"run `kubectl delete secret -n "+owner.Namespace+" -l "+helmSelector(owner.Name)+"`")
	warn(!next.Generated.Renewal.IsZero() && now.After(next.Generated.Renewal), dueWarning)
	warn(!next.Generated.ProvidedRenewal.IsZero() && now.After(next.Generated.ProvidedRenewal), providedWarning)
	warn(len(next.Generated.Replaced) > 0, replacedWarning(next))
	warn(len(next.Generated.Outdated) > 0, outdatedWarning(next))
	warn(len(next.Definitions.Different) > 0, definitionsWarning(next))
	warn(next.Helm.Uninstalled, uninstalledWarning)
	return shown
}

func replacedWarning(next record.Record) string {
	return fmt.Sprintf("revision %d has replaced a generated value in %s, because its function or the text beside it has changed",
		next.Revision, listed(next.Generated.Replaced))
}

func outdatedWarning(next record.Record) string {
	return fmt.Sprintf("the chart asks for another value in %s, or uses that key for another item, and the host keeps the old one; to replace it, add that to the annotation %s",
		listed(next.Generated.Outdated), regenerateAnnotation)
}

func definitionsWarning(next record.Record) string {
	return fmt.Sprintf("the cluster has other versions or fields than crds/ for %s; the host never updates those, "+
		"so run `helm show crds CHART | kubectl apply --server-side --force-conflicts -f -` with the newest chart in use",
		listed(slices.Sorted(maps.Keys(next.Definitions.Different))))
}

// obstacle is the content of the gate. It is empty if only the set decides.
type obstacle struct{ reason, message string }

func obstacleOf(next record.Record, isSettled bool, now time.Time) obstacle {
	switch expiry := next.Generated.Expiry; {
	case next.Progress.Current.Failed:
		return obstacle{reasonHooks, "the hook " + next.Progress.Current.Step + " has failed; to retry, change the annotation " + upgradeAnnotation}
	case !isSettled:
		return obstacle{reasonHooks, fmt.Sprintf("the hooks of revision %d have not finished", next.Revision)}
	case !expiry.IsZero() && !now.Before(expiry):
		return obstacle{reasonExpired, "a certificate has expired; " + renewalRemedy}
	}
	return obstacle{}
}

// statusOnHold names no revision after an undo, because only the host knows which one it has restored.
func statusOnHold(owner *Owner, course course) (status, obstacle) {
	if course == held {
		return status{}, obstacle{reasonHeld, "an undo holds the objects at an earlier revision; change the spec, or run `configurator undo --release --yes`"}
	}
	return owner.Status, obstacle{reasonSuspended, "no revision starts until you remove the annotation " + suspendAnnotation}
}

func (r *run) report(shown status, obstacle obstacle) error {
	shown.ObservedGeneration, shown.Conditions = 0, nil
	if r.owner.Status.condition(gate).Type != "" {
		// The status of a failed attempt only adds to the last one, so it takes an empty list to remove the gate.
		shown.Conditions = []conditions.Condition{}
	}
	if shown.Warnings == nil && r.owner.Status.Warnings != nil {
		// The same holds for warnings, which an earlier Configurator may also still own.
		shown.Warnings = []string{}
	}
	if obstacle.reason != "" {
		closed := conditions.Condition{Type: gate, Status: "False", Reason: obstacle.reason, Message: obstacle.message}
		condition, err := closed.For(r.cluster.Input.ObjectJSON(), r.cluster.Input.Context.Now)
		if err != nil {
			return err
		}
		shown.Conditions = append(shown.Conditions, condition)
	}
	r.output.Status(shown)
	return nil
}
