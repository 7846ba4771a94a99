package release

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"configurator.dev/chart/internal/manifest"
	"configurator.dev/chart/internal/record"
	"configurator.dev/chart/internal/render"
	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/kubernetes"
)

// helmHead has the labels of the latest Secret of Helm's release. It is empty if Helm has no such release.
type helmHead struct {
	secret, status string
	revision       int
}

func helmSelector(name string) string { return "owner=helm,name=" + name }

// listHelm is part of every run, because Helm's rule of ownership lets even `helm install` take the objects.
func listHelm(owner *Owner) configurator.Operation {
	return kubernetes.Secret.List(owner.Namespace,
		kubernetes.Labels(helmSelector(owner.Name)), kubernetes.MetadataOnly(), kubernetes.Follow(".metadata.labels"))
}

func helmHeadOf(secrets []configurator.JSON) (head helmHead) {
	for _, secret := range secrets {
		labels := secret.At("metadata", "labels")
		if revision, err := strconv.ParseInt(labels.At("version").Text(), 10, 32); err == nil && int(revision) > head.revision {
			head = helmHead{secret.At("metadata", "name").Text(), labels.At("status").Text(), int(revision)}
		}
	}
	if head.status == "uninstalled" {
		return helmHead{}
	}
	return head
}

func (h helmHead) isPending() bool {
	return strings.HasPrefix(h.status, "pending") || h.status == "uninstalling"
}

func (h helmHead) remedy() string {
	return fmt.Sprintf("set the annotation %s=%d to upgrade to this chart and spec", adoptAnnotation, h.revision)
}

// helmRelease is a record of Helm 3 or 4. Anyone in the namespace can write one, so it serves only for comparisons.
type helmRelease struct {
	Chart struct {
		Metadata struct{ Name, Version string }
	}
	Config   map[string]any
	Manifest string
	Hooks    []struct{ Kind, Name string }

	objects []manifest.Object
}

// unpackHelm reads a Secret of Helm. It gives no cause for a failure, because parsers quote their input.
func unpackHelm(secret configurator.JSON) (release helmRelease, ok bool) {
	text, err := base64.StdEncoding.DecodeString(secret.At("data", "release").Text())
	if err != nil {
		return helmRelease{}, false
	}
	plain, err := record.Unpack(string(text))
	if err != nil || json.Unmarshal(plain, &release) != nil {
		return helmRelease{}, false
	}
	return release, true
}

// decodeHelm also parses the manifest.
func decodeHelm(secret configurator.JSON, served kinds) (helmRelease, bool) {
	release, ok := unpackHelm(secret)
	objects, err := render.Parse(release.Manifest)
	if !ok || err != nil {
		return helmRelease{}, false
	}
	release.objects = objects
	for i, object := range release.objects {
		if kind, _ := served.preferred(object.ID); kind.Namespaced {
			release.objects[i].ID.Namespace = cmp.Or(object.Text("metadata", "namespace"), secret.At("metadata", "namespace").Text())
		}
	}
	return release, true
}
