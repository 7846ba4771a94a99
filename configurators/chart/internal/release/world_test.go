package release

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"configurator.dev/chart/internal/archive"
	"configurator.dev/chart/internal/archive/archivetest"
	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

type (
	tree  = map[string]any
	files = map[string]string
)

const partOf = "applyset.kubernetes.io/part-of"

var shop = files{
	"Chart.yaml":          "{apiVersion: v2, name: shop, version: 1.0.0}",
	"values.yaml":         "size: 1",
	"templates/NOTES.txt": "{{ .Release.Revision }} install={{ .Release.IsInstall }}{{ with .Values.word }} {{ . }}{{ end }}",
	"templates/extra.yaml": `{{ with .Values.extra }}{{ toJson . }}{{ end }}
{{ if .Values.fail }}{{ fail .Values.word }}{{ end }}`,
	"templates/secret.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {password: "{{ randAlphaNum 16 | b64enc }}"}}`,
	"templates/web.yaml":    `{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: {{ .Values.size }} }}`,
}

// world plays the host for the release team/a.
type world struct {
	*testing.T
	chart *archive.Chart
	owner Owner
	fake  configuratortest.FakeCluster
	// objects has the cluster by "Kind name".
	objects map[string]manifest.Object
	// refusesSets ends each run after the write of the record.
	refusesSets bool
	// forbidden is a kind without a capability.
	forbidden string
}

func newWorld(t *testing.T, changes files) *world {
	w := &world{T: t, objects: map[string]manifest.Object{}}
	w.owner = Owner{APIVersion: "example.org/v1", Kind: "Shop", Metadata: Metadata{Name: "a", Namespace: "team", UID: "1", Annotations: files{}}}
	w.fake = configuratortest.FakeCluster{Input: configuratortest.Input(tree{}), ServerVersion: "v1.34.0", Secrets: tree{}}
	for kind, group := range (files{"Secret": "", "ConfigMap": "", "Deployment": "apps", "Job": "batch", "CustomResourceDefinition": "apiextensions.k8s.io"}) {
		w.serve(group, kind)
	}
	w.publish(changes)
	return w
}

func (w *world) serve(group, kind string) {
	w.fake.Kinds = append(w.fake.Kinds, configurator.ServedKind{
		Group: group, Version: "v1", Kind: kind, Plural: strings.ToLower(kind) + "s", Preferred: true, Namespaced: !strings.Contains(group, "."),
	})
}

func (w *world) publish(changes files) {
	all := maps.Clone(shop)
	maps.Copy(all, changes)
	w.chart = archivetest.Chart(w.T, all)
	w.chart.Packed = w.chart.Digest
}

func (w *world) put(content any) (object manifest.Object) {
	if err := configuratortest.JSON(content).Read(&object.Content); err != nil {
		w.Fatal(err)
	}
	metadata := object.At("metadata").(tree)
	if metadata["namespace"] = "team"; metadata["labels"] == nil {
		metadata["labels"] = tree{}
	}
	w.objects[object.Text("kind")+" "+object.Text("metadata", "name")] = object
	return object
}

func (w *world) cluster() *configurator.Cluster {
	w.fake.Objects = nil
	for _, object := range w.objects {
		w.fake.Objects = append(w.fake.Objects, object.Content)
	}
	cluster := w.fake.Cluster()
	answer := cluster.Fake
	cluster.Fake = func(request configurator.Request) (configurator.RequestResult, error) {
		if read, _ := request.Operation.(configurator.KubernetesOperation); w.forbidden != "" && read.Kind == w.forbidden {
			return configuratortest.Failed(request.Name, configurator.SinkKubernetes, configurator.ResourcePermission, "no rule"), nil
		}
		return answer(request)
	}
	return cluster
}

// run expects these notes, and executes the output. It prunes nothing.
func (w *world) run(notes string) *configurator.Output {
	w.Helper()
	output, err := Release(w.chart, &w.owner, w.cluster())
	if err != nil {
		w.Fatal(err)
	}
	shown := output.Statuses[0].Status.(status)
	w.equal(shown.Notes, notes)
	w.owner.Finalizers = []string{"configurator.dev/" + w.fake.Input.Context.Configurator}
	for _, request := range output.Requests {
		if write, isRecord := request.Operation.(configurator.SecretOperation); isRecord {
			w.fake.Secrets[write.Name] = write.Value
		}
	}
	if w.refusesSets {
		return output
	}
	for _, entry := range output.Desired.Entries {
		content := configuratortest.JSON(entry.Content.(configurator.KubernetesContent).Object)
		live, exists := w.objects[content.At("kind").Text()+" "+content.At("metadata", "name").Text()]
		if exists && !isMember(live) && entry.OnExisting == configurator.OnExistingDefault {
			w.Fatalf("the host refuses %s, which exists", entry.Name)
		}
		w.put(content).At("metadata", "labels").(tree)[partOf] = "set"
	}
	w.owner.Status = shown
	return output
}

func (w *world) fails(want string) string {
	w.Helper()
	_, err := Release(w.chart, &w.owner, w.cluster())
	if err == nil || !strings.Contains(err.Error(), want) {
		w.Fatalf("got the error %v, want %q", err, want)
	}
	return err.Error()
}

func (w *world) equal(got, want any) {
	w.Helper()
	if got != want {
		w.Fatalf("got %v, want %v", got, want)
	}
}

func (w *world) warns(text string) bool {
	return strings.Contains(strings.Join(w.owner.Status.Warnings, "\n"), text)
}

func (w *world) password() string { return w.objects["Secret a"].Text("data", "password") }

func (w *world) orphan() {
	for _, object := range w.objects {
		delete(object.At("metadata", "labels").(tree), partOf)
	}
	w.owner.Finalizers = nil
}

func (w *world) recreateOwner() { w.owner.UID, w.owner.Status, w.owner.Finalizers = "2", status{}, nil }

// handToHelm makes it look as if Helm had installed the objects.
func (w *world) handToHelm(revision int, state string, config tree) {
	w.orphan()
	w.recreateOwner()
	clear(w.fake.Secrets)
	w.helmWrites(revision, state, config)
}

func (w *world) helmWrites(revision int, state string, config tree) {
	delete(w.objects, "Secret helm")
	var text string
	var hooks []tree
	for _, object := range w.objects {
		if object.IsHook() {
			hooks = append(hooks, tree{"kind": object.Text("kind"), "name": object.Text("metadata", "name")})
		}
		text += "\n---\n" + string(configuratortest.JSON(object.Content))
	}
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	w.equal(json.NewEncoder(writer).Encode(tree{"chart": tree{"metadata": tree{"name": "shop", "version": "1.0.0"}}, "config": config, "manifest": text, "hooks": hooks}), nil)
	w.equal(writer.Close(), nil)
	w.put(tree{
		"kind": "Secret", "data": tree{"release": base64.StdEncoding.AppendEncode(nil, packed.Bytes())},
		"metadata": tree{"name": "helm", "labels": tree{"owner": "helm", "name": "a", "status": state, "version": fmt.Sprint(revision)}},
	})
}
