package inspect

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"configurator.dev/chart/internal/render"
)

func converted(t *testing.T, text string) node {
	t.Helper()
	schema, err := render.CompileSchema([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return specSchema(schema)
}

// short returns JSON without quotes, with ? for nullable and * for preserved fields.
func short(value any) string {
	text, _ := json.Marshal(value)
	return strings.NewReplacer(`"nullable":true`, "?", `"`+preserveUnknown+`":true`, "*", `"`, "").Replace(string(text))
}

func TestTheSchemaRefusesNothingThatHelmAccepts(t *testing.T) {
	for _, c := range [][2]string{
		{`true`, `{?,*}`},
		{`{"type":"string","default":"a","format":"uri","pattern":"^a","minLength":1}`, `{minLength:1,?,pattern:^a,type:string}`},
		{`{"type":"string","pattern":"^\\pL{1,253}$"}`, `{?,type:string}`},
		{`{"enum":["a",null]}`, `{allOf:[{enum:[a]}],?,type:string}`},
		{`{"enum":["a",true]}`, `{?,*}`},
		{`{"type":"integer","minimum":1,"exclusiveMaximum":1.5,"multipleOf":0.1}`, `{minimum:1,?,type:integer}`},
		{`{"type":["string","null","integer"]}`, `{?,x-kubernetes-int-or-string:true}`},
		{`{"type":["object","string"],"properties":{"a":{}}}`, `{?,*}`},
		{`{"oneOf":[{"type":"boolean"},{"type":"null"}]}`, `{?,type:boolean}`},
		{`{"oneOf":[{"type":"boolean"},{"type":"string"}]}`, `{?,*}`},
		{`{"type":"object","required":["a"],"minProperties":1,"additionalProperties":false}`, `{?,type:object,*}`},
		{`{"type":"object","additionalProperties":{"type":"string"}}`, `{additionalProperties:{?,type:string},?,type:object}`},
		{`{"type":"object","additionalProperties":{"type":"string"},"patternProperties":{"a":{}}}`, `{?,type:object,*}`},
		{`{"type":"object","properties":{"global":{"type":"object"}}}`, `{?,properties:{global:{?,*}},type:object,*}`},
		{`{"type":"array","uniqueItems":true,"items":{"type":"object","required":["a"]}}`, `{items:{?,required:[a],type:object,*},?,type:array}`},
		{`{"type":"array","prefixItems":[{}],"items":{"type":"string"}}`, `{items:{?,*},?,type:array}`},
		{`{"allOf":[{"$ref":"#/$defs/tree"}]}`, `{?,properties:{child:{?,*}},type:object,*}`},
	} {
		spec := converted(t, `{"$defs":{"tree":{"type":"object","properties":{"child":{"$ref":"#/$defs/tree"}}}},"properties":{"x":`+c[0]+`}}`)
		if got, want := short(spec), `{?,properties:{x:`+c[1]+`},type:object,*}`; got != want {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, want)
		}
	}
}

func TestAnExponentialSchemaKeepsItsUpperLevels(t *testing.T) {
	levels := `"40":{}`
	for i := range 40 {
		levels += fmt.Sprintf(`,"%d":{"type":"object","properties":{"a":{"$ref":"#/$defs/%d"},"b":{"$ref":"#/$defs/%[2]d"}}}`, i, i+1)
	}
	text, _ := json.Marshal(converted(t, `{"$ref":"#/$defs/0","$defs":{`+levels+`}}`))
	if len(text) > maxSchemaSize || len(text) < maxSchemaSize/4 {
		t.Errorf("the schema has %d bytes", len(text))
	}
}
