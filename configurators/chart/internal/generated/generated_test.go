package generated_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"configurator.dev/chart/internal/generated"
	"golang.org/x/crypto/bcrypt"
)

const (
	random   = `{{ randAlphaNum 16 }}`
	checksum = `sum: {{ include (print $.Template.BasePath "/s.yaml") . | sha256sum }}`
	helpers  = `{{ define "hex" }}{{ range until 16 }}{{ mod (randNumeric 4 | atoi) 16 | printf "%x" }}{{ end }}{{ end }}
{{ define "kept" }}{{ with dig "data" . "" (lookup "v1" "Secret" "default" "s") }}{{ b64dec . }}{{ else }}{{ randAlphaNum 16 }}{{ end }}{{ end }}`
)

var expressions = []string{
	`randAlphaNum 16`, `randAlpha 5`, `randNumeric 12`, `randAscii 24`, `randBytes 24`, `randInt 0 2000000000`, `uuidv4`,
	`shuffle "abcdefghijklmnop"`, `print (randAlpha 1) "_" (randAscii 12) | shuffle`, `print (randAlpha 1) (randAlphaNum 9)`,
	`randAlphaNum 16 | b64enc`, `randAlphaNum 16 | b64enc | b64enc`, `print "user:" (randAlphaNum 16) | b64enc`,
	`randAlphaNum 16 | sha256sum`, `randAlphaNum 32 | lower | trunc 12`, `randAlphaNum 32 | b64enc | trunc 20`,
	`randAlphaNum 32 | printf "%.7s"`, `uuidv4 | replace "-" ""`, `include "hex" .`,
	`encryptAES "key" "text"`, `encryptAES "key" (randAlphaNum 16)`, `genPrivateKey "ecdsa"`,
}

// The calls go through one named template, so only their fields tell them apart.
func TestEachFieldKeepsItsSecret(t *testing.T) {
	for _, expression := range expressions {
		for _, start := range []string{"install", "adopt"} {
			t.Run(start+" "+expression, func(t *testing.T) {
				version := func(file string, keys ...string) files {
					for i := range keys {
						keys[i] += `: {{ include "draw" . | quote }}`
					}
					return files{"_h.tpl": helpers + `{{ define "draw" }}{{ ` + expression + ` }}{{ end }}`, file: secret("s", keys...)}
				}
				r, v1, v2 := newRelease(t), chart(t, version("a.yaml", "a", "b", "gone")), chart(t, version("b.yaml", "new", "b", "a"))
				var one fields
				if start == "adopt" {
					one = r.helm(v1, nil)
					r.changes("adoption", one, r.adopt(v1, nil, false))
				} else {
					one = r.upgrade(v1, nil)
					r.changes("another release", one, newRelease(t).upgrade(v1, nil), "s/a", "s/b", "s/gone")
				}
				r.changes("same chart", one, r.upgrade(v1, nil))
				r.equal(r.renders, 1)
				options := generated.Options{State: r.state}
				r.equal(r.conflict(v2, nil, options) != nil, expression != `encryptAES "key" "text"`)
				options.Accepted = []generated.Key{keyOf("s/new")}
				two := r.revision(v2, nil, options)
				r.changes("new chart", one, two, "s/new", "s/gone")
				r.equal(len(slices.Compact(slices.Sorted(slices.Values([]string{two["s/a"], two["s/b"], two["s/new"], one["s/gone"]})))), 4)
				r.changes("rollback", one, r.upgrade(v1, nil))
			})
		}
	}
}

func TestPasswordOfTheUserWins(t *testing.T) {
	r := newRelease(t)
	c := chart(t, files{"d.yaml": deployment(checksum), "s.yaml": `{{ $p := .Values.p | default (randAlphaNum 16) }}` + secret("s", "p: {{ $p }}", `hash: {{ htpasswd "u" $p }}`)})
	one := r.helm(c, values{"p": "does not fit"})
	r.changes("adoption", one, r.adopt(c, nil, true))
	two := r.upgrade(c, values{"p": "mine"})
	r.changes("set", one, two, "s/p", "s/hash", annotation+"sum")
	r.equal(two["s/p"], "mine")
	three := r.upgrade(c, nil)
	r.equal(three["s/p"], "mine")
	r.equal(bcrypt.CompareHashAndPassword([]byte(three["s/hash"][2:]), []byte("mine")), nil)
	r.changes("dropped", two, three)
	r.changes("upgrade", two, r.upgrade(c, nil))
	r.changes("adoption with a new password", three, r.adopt(c, values{"p": "other"}, false), "s/p", "s/hash", annotation+"sum")
}

func TestADroppedPasswordStaysInEveryForm(t *testing.T) {
	const own = `{{ .p | default (randAlphaNum 16) }}`
	for name, text := range map[string]string{
		"branch":    secret("s", `p: {{ if .Values.p }}{{ .Values.p }}{{ else }}`+random+`{{ end }}`),
		"derived":   secret("s", `p: {{ .Values.p | default (randAlphaNum 32 | lower | trunc 12) }}`),
		"in a URL":  `{{ $p := .Values.p | default (randAlphaNum 16) }}` + secret("s", `url: db://ann:{{ $p }}@db/shop`),
		"of a user": secret("s", "users: |\n    #{{ range list (dict `name` `ann`) (dict `name` `bob` `p` .Values.p) (dict `name` `eve`) }}\n    {{ .name }}:"+own+"{{ end }}"),
	} {
		t.Run(name, func(t *testing.T) {
			r, c := newRelease(t), chart(t, files{"s.yaml": text, "d.yaml": deployment(checksum)})
			r.upgrade(c, nil)
			set := r.upgrade(c, values{"p": "Chosen-After-A-Leak"})
			dropped := r.upgrade(c, nil)
			for key, text := range set {
				r.equal(dropped[key] == text || key == annotation+"sum", true)
			}
			r.changes("upgrade", dropped, r.upgrade(c, nil))
		})
	}
}

func TestAValueIsNewOnlyWhereItServesOneRevision(t *testing.T) {
	object := func(kind, name, hook, value string) string {
		return fmt.Sprintf("\n---\n{apiVersion: v1, kind: %s, metadata: {name: %q, annotations: {%s}}, data: {v: %q}}", kind, name, hook, value)
	}
	const v, hook = "{{ $v }}", "helm.sh/hook: pre-upgrade"
	for text, isNew := range map[string]bool{
		object("Job", "a", hook, v) + object("Backup", "b", hook, v):                    true,
		object("Backup", "b-"+v, hook, ""):                                              true,
		object("Job", "a-"+v, "", "") + object("ConfigMap", "b", "", v):                 true,
		object("Job", "a-"+v, "", "") + object("Secret", "b-"+v, "", ""):                true,
		object("Job", "a", "", v):                                                       false,
		object("ConfigMap", "a", hook, v):                                               false,
		object("Job", "a", hook, v) + object("Deployment", "b", "", v):                  false,
		object("Job", "a-"+v, hook, v) + object("Secret", "b", hook, v):                 false,
		object("Job", "a-"+v, "", "") + object("PersistentVolumeClaim", "b-"+v, "", ""): false,
	} {
		for _, expression := range []string{"randAlphaNum 12 | lower", "now | unixEpoch"} {
			r, c := newRelease(t), chart(t, files{"a.yaml": "{{ $v := " + expression + " }}" + text})
			one := fmt.Sprint(r.upgrade(c, nil))
			// Release 0.4.0 has stored such a draw as one that stays.
			for i := range r.state.Draws {
				r.state.Draws[i].Volatile = false
			}
			two := fmt.Sprint(r.upgrade(c, nil))
			if three := fmt.Sprint(r.upgrade(c, nil)); one != two != isNew || two != three != isNew {
				t.Errorf("%s in %s: %s, %s, %s", expression, text, one, two, three)
			}
		}
	}
}

func TestSecretOfARemovedFeatureWaitsForIt(t *testing.T) {
	each := func(body string) string { return `{{ range $name, $_ := .Values }}` + body + `{{ end }}` }
	for name, text := range map[string]string{
		"conditions": secret("s", "{{ if .Values.ann }}ann: "+random+"{{ end }}", "{{ if .Values.bob }}bob: "+random+"{{ end }}"),
		"keys":       secret("s", each("\n  {{ $name }}: "+random)),
		"objects":    each(secret("{{ $name }}", "p: "+random)),
		"lookups":    secret("s", each("\n  {{ $name }}: {{ include `kept` $name }}")),
	} {
		t.Run(name, func(t *testing.T) {
			r, c := newRelease(t), chart(t, files{"_h.tpl": helpers, "s.yaml": text})
			one := r.helm(c, values{"bob": true, "eve": true})
			r.adopt(c, values{"bob": true, "eve": true}, true)
			two := r.upgrade(c, values{"ann": true, "eve": true})
			all := r.upgrade(c, values{"ann": true, "bob": true, "eve": true})
			for _, password := range regexp.MustCompile(`\w{16}`).FindAllString(fmt.Sprint(one, two), -1) {
				r.equal(strings.Count(fmt.Sprint(all), password), 1)
			}
			r.changes("back", one, r.upgrade(c, values{"bob": true, "eve": true}))
		})
	}
}

func TestNewFieldGetsNoSecretThatALookupKeeps(t *testing.T) {
	for _, expression := range []string{`randAlphaNum 16`, `include "hex" .`} {
		r := newRelease(t)
		c := chart(t, files{
			"_h.tpl": strings.Replace(helpers, "randAlphaNum 16", expression, 1),
			"s.yaml": secret("s", `a: "{{ include "kept" "a" }}"`, `{{ if .Values.b }}b: "{{ include "kept" "b" }}"{{ end }}`),
		})
		one, two := r.upgrade(c, nil), r.upgrade(c, values{"b": true})
		r.changes(expression, one, two, "s/b")
		r.equal(two["s/a"] != two["s/b"], true)
	}
}

func TestUpgradeAndAdoptionRollNoPod(t *testing.T) {
	for name, templates := range map[string]files{
		"no draws":       {"s.yaml": secret("s", "p: fixed"), "d.yaml": deployment(checksum)},
		"included file":  {"s.yaml": secret("s", "p: "+random), "d.yaml": deployment(checksum)},
		"lookup":         {"s.yaml": secret("s", `p: {{ include "kept" "p" }}`), "d.yaml": deployment(checksum)},
		"named template": {"s.yaml": secret("s", `p: {{ include "kept" "p" }}`), "d.yaml": deployment(`sum: {{ include "kept" "p" | sha256sum }}`)},
		"disguised":      {"s.yaml": `{{ $p := uuidv4 }}` + secret("s", `p: {{ $p | replace "-" "" | quote }}`) + deployment("sum: {{ sha256sum $p }}")},
		"random name":    {"s.yaml": `{{ $n := randAlpha 5 | lower }}` + secret("s-{{ $n }}", "p: "+random) + deployment("secret: s-{{ $n }}")},
		"times":          {"s.yaml": secret("s", `a: {{ now | quote }}`, `b: at {{ date "2006-01-02T15:04:05" "" }}`, `c: {{ ago 0 }}`, `d: "{{ htmlDate "" }}"`), "d.yaml": deployment(checksum)},
	} {
		t.Run(name, func(t *testing.T) {
			templates["_h.tpl"] = helpers
			r, c := newRelease(t), chart(t, templates)
			r.changes("upgrade", r.upgrade(c, nil), r.upgrade(c, nil))
			r.equal(r.renders, 1)
			r = newRelease(t)
			one := r.helm(c, nil)
			r.changes("adoption", one, r.adopt(c, nil, true))
			r.changes("upgrade after adoption", one, r.upgrade(c, nil))
			r.changes("lost record", one, r.adopt(c, nil, false))
		})
	}
}

func TestAdoptionPinsNoSetting(t *testing.T) {
	c := chart(t, files{
		"s.yaml": secret("s", "url: db://u:{{ randAlphaNum 16 | sha1sum }}@{{ .Values.host }}"),
		"d.yaml": deployment(checksum, "values: {{ toYaml .Values | sha256sum }}"),
	})
	r := newRelease(t)
	one, two := r.helm(c, values{"host": "a"}), r.adopt(c, values{"host": "b"}, false)
	r.changes("adoption", one, two, "s/url", annotation+"sum", annotation+"values")
	r.equal(r.upgrade(c, values{"host": "c"})["s/url"], strings.TrimSuffix(one["s/url"], "a")+"c")
}

func TestLiveTextNeverReachesATemplate(t *testing.T) {
	r := newRelease(t)
	one := r.helm(chart(t, files{"s.yaml": secret("s", `p: "x\n  added: field"`)}), nil)
	r.changes("adoption", one, r.adopt(chart(t, files{"s.yaml": secret("s", "p: "+random)}), nil, false))
}

func TestRolloutTriggersChangeWithEachRevision(t *testing.T) {
	for _, expression := range []string{"randAlphaNum 5", "uuidv4", "now | unixEpoch", "now | toString | sha256sum", "now"} {
		t.Run(expression, func(t *testing.T) {
			r := newRelease(t)
			c := chart(t, files{"s.yaml": secret("s", "p: {{ "+expression+" | quote }}") + deployment("rollme: {{ "+expression+" | quote }}")})
			one := r.helm(c, nil)
			r.changes("adoption", one, r.adopt(c, nil, true))
			r.changes("upgrade", one, r.upgrade(c, nil), annotation+"rollme")
			r.equal(r.renders, 1)
		})
	}
	r := newRelease(t)
	c := chart(t, files{"j.yaml": "apiVersion: batch/v1\nkind: Job\nmetadata: {name: j-{{ randAlpha 6 | lower }}}\nspec: {token: " + random + "}"})
	one, name := r.upgrade(c, nil), r.live[0].ID.Name
	two := r.upgrade(c, nil)
	r.equal(r.live[0].ID.Name != name, true)
	r.equal(two[r.live[0].ID.Name+"/spec/token"], one[name+"/spec/token"])
}

func TestUnusedDrawsAreBounded(t *testing.T) {
	r, c := newRelease(t), chart(t, files{"s.yaml": secret("s", "{{ range .Values }}{{ . }}: {{ randBytes 24000 }}{{ end }}")})
	var results []fields
	for i := range 8 {
		results = append(results, r.upgrade(c, values{"key": fmt.Sprint("k", i)}))
	}
	r.equal(len(must(json.Marshal(r.state))) < 170<<10, true)
	r.equal(maps.Equal(r.upgrade(c, values{"key": "k5"}), results[5]), true)
	r.equal(maps.Equal(r.upgrade(c, values{"key": "k0"}), results[0]), false)
}

func TestErrorsKeepTheirLineAndNameTheirSecrets(t *testing.T) {
	for action, want := range map[string]string{
		`fail $p`:                                "",
		`randInt 3 3`:                            "the maximum must be greater",
		`randAlphaNum 99999999`:                  "the length must be",
		`range until 9999 }}{{ uuidv4 }}{{ end`:  "more than 2048 values",
		`genSelfSignedCert "a" (list "x") nil 1`: "invalid IP address x",
		`genCAWithKey "a" 1 "x"`:                 "must be PEM",
	} {
		c := chart(t, files{"s.yaml": "{{- $p := uuidv4 -}}\n{{ " + action + " }}"})
		_, state, err := generated.Render(newRelease(t).pass(c, nil), generated.Options{})
		if want == "" {
			want = state.Secrets()[0]
		}
		if message := fmt.Sprint(err); !strings.Contains(message, "s.yaml:2") || !strings.Contains(message, want) {
			t.Errorf("%s: %v", action, err)
		}
	}
}
