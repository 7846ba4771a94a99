package release

// texts is the chart of testdata/texts-0.3.0.json.
var texts = files{
	"templates/web.yaml": `{apiVersion: apps/v1, kind: Deployment, metadata: {name: a},
  spec: {template: {metadata: {annotations: {sum: "{{ include "shop/templates/secret.yaml" . | sha256sum }}"}}}}}`,
	"templates/gone.yaml": `{{ if .Values.gone }}{apiVersion: v1, kind: Secret, metadata: {name: gone}, stringData: {url: "pg://u:{{ uuidv4 }}@db"}}{{ end }}`,
	"templates/secret.yaml": `{{ $plain := "" }}{{ $hidden := "" }}{{ $hashed := "" }}{{ range .Values.users }}
{{ $plain = printf "%s%s:%s\n" $plain . (randAlphaNum 16) }}
{{ $hidden = printf "%suser %s secret %.9s\n" $hidden . (randAlphaNum 16) }}
{{ $hashed = printf "%s%s\n" $hashed (htpasswd . "word") }}{{ end }}
{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {plain: {{ b64enc $plain }}, hidden: {{ b64enc $hidden }}, hashed: {{ b64enc $hashed }},
  password: {{ randAlphaNum 16 | b64enc }}, key: {{ print "key: |\n" (genPrivateKey "ecdsa") | b64enc }} }}`,
}
