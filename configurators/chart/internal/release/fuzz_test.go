package release

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"reflect"
	"testing"

	configurator "configurator.dev/sdk"
)

// A Secret of Helm yields nothing, or objects whose IDs agree with their content. The input serves as the record and as its manifest.
func FuzzHelmSecret(f *testing.F) {
	f.Add(`{"chart":{"metadata":{"name":"a","version":"1.0.0"}},"config":{"b":1},"manifest":""}`)
	f.Add("---\n# Source: a\napiVersion: apps/v1\nkind: Deployment\nmetadata: {name: a}\n---\n")
	f.Add("apiVersion: v1\nkind: PodList\nmetadata: {annotations: {helm.sh/hook: test}}\nitems: [{metadata: {name: a}}, null]\n")
	f.Fuzz(func(t *testing.T, text string) {
		checkHelmRecord(t, []byte(text))
		plain, _ := json.Marshal(helmRelease{Manifest: text})
		checkHelmRecord(t, plain)
	})
}

func checkHelmRecord(t *testing.T, plain []byte) {
	var packed bytes.Buffer
	writer, _ := gzip.NewWriterLevel(&packed, gzip.NoCompression)
	writer.Write(plain)
	writer.Close()
	encode := base64.StdEncoding.EncodeToString
	decode := func(data []byte) (helmRelease, bool) {
		return decodeHelm(configurator.JSON(`{"data":{"release":"`+encode([]byte(encode(data)))+`"}}`), nil)
	}
	if _, ok := decode(packed.Bytes()[:packed.Len()-1]); ok {
		t.Error("accepted a truncated record")
	}
	got, ok := decode(packed.Bytes())
	if !ok && !reflect.DeepEqual(got, helmRelease{}) {
		t.Errorf("a refused record left %+v", got)
	}
	for _, object := range got.objects {
		if id := object.ID; id.Kind == "" || id.Kind != object.Text("kind") || id.Name != object.Text("metadata", "name") {
			t.Errorf("got the ID %v for %v", id, object.Content)
		}
	}
}
