package set

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

const hookAnnotation, deletePolicy, resourcePolicy = "helm.sh/hook", "helm.sh/hook-delete-policy", "helm.sh/resource-policy"

// The events of hooks, apart from tests.
const (
	preInstall, postInstall   = "pre-install", "post-install"
	preUpgrade, postUpgrade   = "pre-upgrade", "post-upgrade"
	preDelete, postDelete     = "pre-delete", "post-delete"
	preRollback, postRollback = "pre-rollback", "post-rollback"
)

// object is a rendered object.
type object struct {
	manifest.Object
	// events omits tests and skipped events.
	events []string
	// placeholders has the paths of the fields that others fill in.
	placeholders []string
	// needs has the objects that rules name in dependsOn.
	needs []*object
	// An early object does not wait for hooks, and hooks do not wait for a late one.
	isEarly, isLate bool
	// isRuled is true if a rule decides when the object is written or deleted.
	isRuled bool
}

func objectOf(rendered manifest.Object, skipped []string) *object {
	o := &object{Object: rendered}
	if slices.ContainsFunc(skipped, func(item string) bool { return item == o.ID.Name || strings.HasSuffix("/"+o.Source, "/"+item) }) {
		return o
	}
	known := []string{preInstall, postInstall, preUpgrade, postUpgrade, preDelete, postDelete, preRollback, postRollback}
	o.events = slices.DeleteFunc(o.list(hookAnnotation), func(event string) bool {
		return !slices.Contains(known, event) || slices.Contains(skipped, event)
	})
	return o
}

// list returns the items of an annotation, as Helm reads them.
func (o *object) list(annotation string) []string {
	items := strings.Split(strings.ToLower(o.Annotation(annotation)), ",")
	for i, item := range items {
		items[i] = strings.TrimSpace(item)
	}
	return items
}

func (o *object) has(events ...string) bool {
	return slices.ContainsFunc(events, func(event string) bool { return slices.Contains(o.events, event) })
}

func (o *object) isOfRevisions() bool { return o.has(preInstall, postInstall, preUpgrade, postUpgrade) }

func (o *object) isOnlyForRollbacks() bool {
	return len(o.events) > 0 && !o.has(preInstall, postInstall, preUpgrade, postUpgrade, preDelete, postDelete)
}

// weight is zero if the annotation is invalid, as in Helm.
func (o *object) weight() int {
	weight, err := strconv.Atoi(o.Annotation("helm.sh/hook-weight"))
	if err != nil {
		return 0
	}
	return weight
}

// goesAfter reports whether a hook has this deletion policy. No policy deletes an object that contains others.
func (o *object) goesAfter(policy string) bool {
	return slices.Contains(o.list(deletePolicy), policy) && !o.isDefinition() && !o.is("", "Namespace")
}

func (o *object) isTask() bool { return o.IsHook() && (o.is("batch", "Job") || o.is("", "Pod")) }

// isTransient reports whether the host deletes a hook when its run is past.
func (o *object) isTransient() bool { return o.isTask() || o.IsHook() && o.goesAfter("hook-succeeded") }

// isAction reports whether a hook is written only at its events. The host updates the others in place, and repairs them.
func (o *object) isAction() bool {
	isSetting := o.is("", "Secret", "ConfigMap", "ServiceAccount") || o.ID.Group == "rbac.authorization.k8s.io"
	return o.IsHook() && !isSetting && (o.isTransient() || !o.isRuled)
}

// isReplaced reports whether an event deletes the hook's earlier object. That is Helm's default, which the host never applies to data.
func (o *object) isReplaced() bool {
	// Helm has deleted a hook that goes after a success, even if a later one has failed.
	isAsked := o.Annotation(deletePolicy) == "" || o.goesAfter("before-hook-creation") || o.isTransient()
	return o.isTask() || o.isAction() && isAsked && !o.holdsData()
}

func (o *object) holdsData() bool {
	return o.isDefinition() || o.is("", "PersistentVolumeClaim", "PersistentVolume", "Namespace")
}

func (o *object) isKept() bool { return slices.Contains(o.list(resourcePolicy), "keep") }

func (o *object) is(group string, kinds ...string) bool {
	return o.ID.Group == group && slices.Contains(kinds, o.ID.Kind)
}

func (o *object) isDefinition() bool { return o.is("apiextensions.k8s.io", "CustomResourceDefinition") }

func (o *object) isClaim() bool { return o.is("", "PersistentVolumeClaim") }

func (o *object) isWorkload() bool {
	return o.ID.Group == "apps" || o.ID.Group == "batch" || o.is("", "Pod", "ReplicationController")
}

// intercepts reports whether the object can make the API server refuse other requests.
func (o *object) intercepts() bool {
	return o.ID.Group == "admissionregistration.k8s.io" || o.ID.Group == "apiregistration.k8s.io"
}

func (o *object) isCustom() bool {
	builtIn := []string{"apiextensions", "certificates", "coordination", "discovery", "flowcontrol.apiserver", "networking", "node",
		"rbac.authorization", "resource", "scheduling", "storage"}
	return strings.Contains(o.ID.Group, ".") && !o.intercepts() && !slices.Contains(builtIn, strings.TrimSuffix(o.ID.Group, ".k8s.io"))
}

// isPassive reports whether the object becomes ready without any Pod, so that others can safely wait for it.
func (o *object) isPassive() bool {
	return !o.isWorkload() && !o.isClaim() && !o.intercepts() && !o.isCustom()
}

// digest relies on fmt, which prints maps in the order of their keys.
func digest(value any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", value))
	return hex.EncodeToString(sum[:8])
}
