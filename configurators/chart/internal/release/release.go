// Package release has the handlers that keep one release of a chart for each watched object.
//
// A run reads the record, renders only if an input has changed, and returns the write of the record together with the set. The host
// applies the set only after that conditional write. So after a crash, or beside another host, no object has a value that the record lacks.
package release

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/notes"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/render"
	"configurator.dev/chart/internal/values"
	configurator "configurator.dev/sdk"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
)

// run is one call of [Release].
type run struct {
	facts
	chart      *archive.Chart
	cluster    *configurator.Cluster
	now        time.Time
	parameters parameters
	values     values.Values
	live       *live
	redactor   notes.Redactor
	output     configurator.Output
	// crds is empty unless the call has loaded the chart.
	crds []render.CRD
	// hasRendered is true if a further round would repeat a render.
	hasRendered bool
	// hasSorted is true if Helm may render the same chart in another order.
	hasSorted bool
	// wishes counts only for a new revision.
	wishes wishes
	edits  []edit
	// mustRender is true if a revision needs another render, although its inputs and lookups are the same.
	mustRender bool
	// namesake is Helm's release of the same name, if it is none of the host's business.
	namesake helmHead
	// skipped describes the documents that the render has dropped.
	skipped []string
	// applied has the manifest of Helm during its takeover.
	applied index
}

// Release returns the objects and the status of an owner's release.
func Release(chart *archive.Chart, owner *Owner, cluster *configurator.Cluster) (*configurator.Output, error) {
	if owner.isAbandoned() {
		// The host abandons the set once it gets any, and that must work even if the chart or the record does not.
		return &configurator.Output{Desired: &configurator.DesiredSet{AllowEmpty: true}}, nil
	}
	r := &run{facts: facts{owner: owner}, chart: chart, cluster: cluster}
	return r.end(r.release())
}

// Uninstall removes the record. The host then runs the hooks that the last set has left with it, and deletes the members.
func Uninstall(owner *Owner, _ *configurator.Cluster) (*configurator.Output, error) {
	// An object that has only stopped matching spec.watch keeps its release.
	if owner.DeletionTimestamp == "" {
		return configurator.NewOutput(), nil
	}
	return configurator.NewOutput(configurator.Request{Name: "record", Operation: owner.recordName().Delete()}), nil
}

func (r *run) release() error {
	if err := r.gather(); err != nil {
		return err
	}
	course, err := r.course()
	if err != nil {
		return err
	}
	if course == held || course == suspended {
		return r.hold(statusOnHold(r.owner, course))
	}
	if r.values, err = values.Read(r.cluster, r.owner.Namespace, r.parameters.values, r.owner.Spec); err != nil {
		return err
	}
	for _, secret := range r.values.Secrets {
		r.redactor.AddValues(secret)
	}
	if hook, isWorking, err := r.hookInTheWay(course); err != nil {
		return err
	} else if isWorking {
		return r.hold(r.owner.Status, obstacle{reasonHooks,
			fmt.Sprintf("the next revision waits for the hook %s; to stop the hook, change the annotation %s", hook, upgradeAnnotation)})
	}
	next, err := r.nextRecord(course)
	if err != nil {
		return err
	}
	next.Owner, next.Configurator = r.owner.UID, r.configurator
	next.Upgrade, next.Regenerate = r.owner.Annotations[upgradeAnnotation], r.owner.Annotations[regenerateAnnotation]
	next.Keep = r.owner.Annotations[keepAnnotation]
	if next.Undo.Inputs != r.inputs {
		next.Undo = record.Undo{Inputs: r.inputs, Spent: r.owner.Annotations[undoAnnotation]}
	}
	if next.Helm, err = r.followHelm(next); err != nil {
		return err
	}
	return r.deliver(next)
}

func (r *run) gather() (err error) {
	context := r.cluster.Input.Context
	switch {
	case r.owner.Namespace == "":
		return fmt.Errorf("a release needs a namespace; give the kind %s the scope Namespaced", r.owner.Kind)
	case chartutil.ValidateReleaseName(r.owner.Name) != nil:
		return fmt.Errorf("%q cannot name a release; use a DNS name of at most 53 characters", r.owner.Name)
	}
	if r.parameters, err = parseParameters(context.Parameters); err != nil {
		return err
	}
	if r.now, err = context.Now.Time(); err != nil {
		return err
	}
	results, err := r.cluster.ReadAll(r.owner.recordName().Get(), listHelm(r.owner), configurator.ListKinds())
	if err != nil {
		return err
	}
	secret, errRecord := results[0].Found()
	helm, errHelm := results[1].Objects()
	served, errKinds := results[2].Kinds()
	r.configurator, r.stored, r.helm = context.Configurator, record.Decode(secret), helmHeadOf(helm)
	r.inputs = digestOf(r.chart.Packed, sorted(r.owner.Spec), sorted(context.Parameters))
	r.live = newLive(r.cluster, served, r.owner, r.parameters)
	if err := errors.Join(errRecord, errHelm, errKinds); err != nil {
		return err
	}
	return r.identifyHelm()
}

// end removes the secrets from an error. An error is permanent unless it says otherwise, because a change of any input starts a run.
func (r *run) end(err error) (*configurator.Output, error) {
	if err == nil {
		return &r.output, nil
	}
	if errors.Is(err, configurator.ErrSuspended) {
		return nil, err
	}
	r.redactor.Add(r.stored.Record.Secrets...)
	r.redactor.AddObjects(r.stored.Record.Objects...)
	failure, isTyped := errors.AsType[*configurator.HandlerError](err)
	return nil, &configurator.HandlerError{Message: r.redactor.Message(err.Error()), Fatal: !isTyped || failure.Fatal}
}

// digestOf takes decoded JSON, which always encodes again.
func digestOf(parts ...any) string {
	text, _ := json.Marshal(parts)
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// sorted decodes a document, so that the order of its keys does not count. An absent one is nil.
func sorted(document configurator.JSON) (value any) {
	_ = document.Read(&value)
	return value
}
