package release

import (
	"fmt"
	"slices"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/set"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// checkOwnership refuses the whole revision if it needs the name of a foreign object, as Helm does.
func (r *run) checkOwnership(objects []manifest.Object, built set.Result) error {
	known := indexOf(r.stored.Record.Objects)
	for _, object := range withoutHooks(objects) {
		live, exists := r.live.surveyed[object.ID]
		at := slices.IndexFunc(built.Set.Entries, func(entry configurator.DesiredEntry) bool { return entry.Name == object.ID.String() })
		if !exists || at < 0 || isMember(live) && known[object.ID].Content != nil || built.Set.Entries[at].OnExisting == configurator.OnExistingCreateOnly {
			continue
		}
		obstacle := r.obstacleTo(live)
		if obstacle == "" {
			continue
		}
		// This read starts a run when the object changes.
		kind, _ := r.live.kinds.preferred(object.ID)
		followed := kubernetes.Follow(".metadata.labels", ".metadata.annotations", ".metadata.ownerReferences")
		live.Content = nil
		exists, err := r.cluster.Get(kubernetes.ResourceOf(kind).Get(object.ID.Namespace, object.ID.Name, followed), &live.Content)
		if err != nil {
			return err
		}
		return &configurator.HandlerError{Fatal: exists && r.obstacleTo(live) != "", Message: fmt.Sprintf("%s: the %s %s", object.Source, object.ID, obstacle)}
	}
	return nil
}

// obstacleTo says why the set cannot take a live object, and how to go on. It returns nothing if the set can.
func (r *run) obstacleTo(live manifest.Object) string {
	const rename = "give the release's object another name"
	switch controller := controllerOf(live); {
	case r.owner.owns(live) && isMember(live):
		return ""
	case isMember(live):
		return "exists and does not belong to the release, but to another set; " + rename
	case r.live.unrelated[live.ID].Content != nil && r.owner.isInHelmRelease():
		return fmt.Sprintf("belongs to Helm's release %s, which also contains this %s; %s", r.owner.Name, r.owner.Kind, rename)
	case r.live.unrelated[live.ID].Content != nil:
		return fmt.Sprintf("belongs to Helm's release %s of another chart; %s, or, if this chart replaces that one, %s", r.owner.Name, rename, r.namesake.remedy())
	case !r.live.isOwned(r.owner, live):
		return fmt.Sprintf("exists and does not belong to the release; %s, or take it over with a rule that has `onExisting: Adopt`, or with the label "+
			"app.kubernetes.io/managed-by=Helm and the annotations meta.helm.sh/release-name=%s and meta.helm.sh/release-namespace=%s",
			rename, r.owner.Name, r.owner.Namespace)
	case controller.Content != nil && controller.Text("uid") != r.owner.UID:
		return fmt.Sprintf("has the %.64s %.253s as its controller; stop that controller, and remove the owner reference, or deleting that object deletes this one",
			controller.Text("kind"), controller.Text("name"))
	}
	return ""
}

// controllerOf returns the owner reference to an object's controller, if any.
func controllerOf(live manifest.Object) manifest.Object {
	references, _ := live.At("metadata", "ownerReferences").([]any)
	for _, reference := range references {
		if fields, _ := reference.(map[string]any); fields["controller"] == true {
			return manifest.Object{Content: fields}
		}
	}
	return manifest.Object{}
}
