package values

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/configuratortest"
)

func read(parameter, spec configurator.JSON) (Values, error) {
	metadata := map[string]any{"namespace": "shop", "name": "x"}
	fake := configuratortest.FakeCluster{Objects: []any{
		map[string]any{"kind": "ConfigMap", "metadata": metadata, "binaryData": map[string][]byte{"binary": []byte("b: 9")},
			"data": map[string]string{"values.yaml": "a: {y2: 2, z: 2}", "windows": "\ufeffa: 1\r\n---\r\nb: 2\r\n", "empty": ""}},
		map[string]any{"kind": "Secret", "metadata": metadata, "data": map[string][]byte{
			"values.yaml": []byte("pin: 12345678\nusers: [{word: hunter22}]"), "plain": []byte("1,b={hunter22}"), "broken": []byte("a: 1\nb: *hunter22")}},
	}}
	return Read(fake.Cluster(), "shop", parameter, spec)
}

func from(source configurator.JSON) configurator.JSON { return `{"valuesFrom":[{` + source + `}]}` }

func TestLayers(t *testing.T) {
	for _, c := range []struct{ parameter, spec, want configurator.JSON }{
		{``, ``, `{}`},
		{`null`, `{"valuesFrom":null}`, `{}`},
		{`{"a":{"x":1,"y2":1,"z":1}}`, `{"a":{"z":3},"valuesFrom":[{"kind":"ConfigMap","name":"x"}]}`, `{"a":{"x":1,"y2":2,"z":3}}`},
		{`{"a":{"x":1},"b":[1,2],"c":null}`, `{"a":null,"b":[3]}`, `{"a":null,"b":[3],"c":null}`},
		{`"a: 1"`, `{}`, `{"a":1}`},
		{``, from(`"kind":"Secret","name":"x","key":"plain","targetPath":"a.b\\.c"`), `{"a":{"b.c":"1,b={hunter22}"}}`},
		{``, from(`"kind":"ConfigMap","name":"x","key":"binary"`), `{"b":9}`},
		{``, from(`"kind":"ConfigMap","name":"x","key":"windows"`), `{"a":1,"b":2}`},
		{``, from(`"kind":"ConfigMap","name":"x","key":"empty"`), `{}`},
		{``, from(`"kind":"Secret","name":"other","optional":true`), `{}`},
	} {
		values, err := read(c.parameter, c.spec)
		if got, _ := json.Marshal(values.Merged); err != nil || string(got) != string(c.want) {
			t.Errorf("%s over %s: got %s, %v", c.spec, c.parameter, got, err)
		}
	}
}

func TestBadSourcesFailWithoutTheirContent(t *testing.T) {
	for source, want := range map[configurator.JSON]string{
		`"kind":"Secret","name":"other"`:                            "the Secret shop/other: it does not exist",
		`"kind":"Secret","name":"x","key":"k"`:                      `lacks the key "k"`,
		`"kind":"Secret","name":"x","key":"broken","optional":true`: "not a YAML map",
		`"kind":"Secret","name":"x","key":"plain"`:                  "has no `targetPath`",
		`"kind":"Secret","name":"x","targetPath":"a[0]"`:            "no index",
		`"kind":"Secret","name":"x","namespace":"other"`:            `unknown field "namespace"`,
		`"kind":"Pod","name":"x"`:                                   "Secret or ConfigMap",
	} {
		if _, err := read("", from(source)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter22") {
			t.Errorf("%s: got %v", source, err)
		}
	}
}

func TestLeavesOfSecretsAreSecret(t *testing.T) {
	values, _ := read(`"token: from-a-parameter"`, from(`"kind":"Secret","name":"x"`))
	for _, want := range []string{"hunter22", "12345678", "1.2345678e+07", "from-a-parameter"} {
		if !slices.Contains(values.Secrets, want) {
			t.Errorf("%q is missing from %q", want, values.Secrets)
		}
	}
}
