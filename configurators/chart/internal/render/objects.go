package render

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
)

const notesFile, hookAnnotation = "NOTES.txt", "helm.sh/hook"

type parsedFile struct {
	text    string
	objects []manifest.Object
}

// objects turns the outputs of the templates into the objects of a manifest.
func (r *Renderer) objects(files map[string]string) ([]manifest.Object, error) {
	all, err := r.parseFiles(files)
	if err != nil {
		return nil, err
	}
	r.skipped = nil
	defined := DefinedBy(all)
	var ordinary, hooks []manifest.Object
	positions := map[manifest.ID]int{}
	for _, object := range all {
		if isHook(object) && !knownEvents(object.Annotation(hookAnnotation)) {
			r.skip(object, "its annotation "+hookAnnotation+" has an unknown event")
			continue
		}
		if err := r.identify(&object, defined); err != nil {
			return nil, err
		}
		if isHook(object) {
			hooks = append(hooks, object)
		} else if position, repeated := positions[object.ID]; repeated {
			// Helm applies both with one field manager, so the last one remains.
			r.skip(ordinary[position], object.Source+" repeats its name")
			ordinary[position] = object
		} else {
			positions[object.ID] = len(ordinary)
			ordinary = append(ordinary, object)
		}
	}
	slices.SortStableFunc(ordinary, byInstallOrder)
	slices.SortStableFunc(hooks, byInstallOrder)
	return append(ordinary, hooks...), nil
}

func (r *Renderer) skip(object manifest.Object, cause string) {
	r.skipped = append(r.skipped, fmt.Sprintf("the %s in %s is skipped, because %s", object.ID.Kind, object.Source, cause))
}

// Skipped describes the documents that the last render has dropped, as Helm does.
func (r *Renderer) Skipped() []string { return r.skipped }

// Insert adds copies of ordinary objects to those of a render, in the order of installation.
func Insert(objects, further []manifest.Object) []manifest.Object {
	for _, object := range further {
		at := slices.IndexFunc(objects, func(other manifest.Object) bool {
			return isHook(other) || cmp.Or(byInstallOrder(other, object), cmp.Compare(other.Source, object.Source)) > 0
		})
		if at < 0 {
			at = len(objects)
		}
		object.Content = copier{}.table(object.Content)
		objects = slices.Insert(objects, at, object)
	}
	return objects
}

func (r *Renderer) parseFiles(files map[string]string) (all []manifest.Object, err error) {
	for _, source := range slices.Sorted(maps.Keys(files)) {
		if strings.HasSuffix(source, notesFile) {
			continue
		}
		if r.parsed[source].text != files[source] {
			file := parsedFile{text: files[source]}
			for _, document := range documents(file.text) {
				objects, err := parse(source, document)
				if err != nil {
					return nil, err
				}
				file.objects = append(file.objects, objects...)
			}
			r.parsed[source] = file
		}
		for _, object := range r.parsed[source].objects {
			object.Content = copier{}.table(object.Content)
			all = append(all, object)
		}
	}
	return all, nil
}

// identify checks the name, and sets the namespace in the ID and in the content.
func (r *Renderer) identify(object *manifest.Object, defined APIs) error {
	metadata, _ := object.At("metadata").(map[string]any)
	namespace, isText := metadata["namespace"].(string)
	prefix := object.Text("metadata", "generateName")
	switch {
	case object.ID.Name == "" && prefix != "" && !isHook(*object):
		return fmt.Errorf("%s: metadata.generateName is supported only for hooks; give the %s a name", object.Source, object.ID.Kind)
	case object.ID.Name == "" && prefix == "":
		return fmt.Errorf("%s: the %s needs a string in metadata.name", object.Source, object.ID.Kind)
	case !isText && metadata["namespace"] != nil:
		return fmt.Errorf("%s: metadata.namespace of the %s is not a string; quote it", object.Source, object.ID.Kind)
	}
	api := object.Text("apiVersion") + "/" + object.ID.Kind
	r.asked[api] = true
	scope := cmp.Or(r.apis[api], defined[api], r.defined[api], Served)
	if scope == Served {
		scope = guessScope(object.ID)
	}
	delete(metadata, "namespace")
	if scope == Namespaced {
		object.ID.Namespace = cmp.Or(namespace, r.options.Release.Namespace)
		metadata["namespace"] = object.ID.Namespace
	}
	return nil
}

func isHook(object manifest.Object) bool {
	return object.At("metadata", "annotations", hookAnnotation) != nil
}

// knownEvents is false for a hook that Helm drops, such as crd-install.
func knownEvents(annotation string) bool {
	for event := range strings.SplitSeq(annotation, ",") {
		switch strings.ToLower(strings.TrimSpace(event)) {
		case "pre-install", "post-install", "pre-upgrade", "post-upgrade", "pre-delete", "post-delete":
		case "pre-rollback", "post-rollback", "test", "test-success":
		default:
			return false
		}
	}
	return true
}

func byInstallOrder(a, b manifest.Object) int {
	rank := func(kind string) int {
		if position := slices.Index(releaseutil.InstallOrder, kind); position >= 0 {
			return position
		}
		return len(releaseutil.InstallOrder)
	}
	return cmp.Or(rank(a.ID.Kind)-rank(b.ID.Kind), cmp.Compare(a.ID.Kind, b.ID.Kind))
}
