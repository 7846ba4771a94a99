package generated_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"configurator.dev/chart/internal/generated"
)

// Each format has a template, and a pattern that finds the password of NAME in the fields of a release.
var formats = func() map[string][2]string {
	each := func(body string) string { return `{{ range .Values.users }}` + body + `{{ end }}` }
	file := func(body string) string {
		return secret("s", "conf: |\n    # {{ .Values.setting }}"+each(strings.ReplaceAll(body, "\n", "\n    ")))
	}
	const pw = `(\w{16})`
	return map[string][2]string{
		"Secrets":                {each(secret("{{ .name | sha1sum }}", "p: {{ .name }} DRAW")), `\bNAME ` + pw},
		"keys":                   {secret("s", "a: b", each("\n  {{ .name | sha1sum }}: {{ .name }} DRAW")), `\bNAME ` + pw},
		"lines":                  {file("\n{{ .name }}:DRAW"), `(?m)^NAME:` + pw},
		"name last":              {file("\nDRAW {{ .role }} {{ .name }}"), `(?m)^` + pw + ` \w+ NAME$`},
		"pairs":                  {file("\nUSER={{ .name }}\nROLE={{ .role }}\nPASSWORD=DRAW"), `USER=NAME\n.*\nPASSWORD=` + pw},
		"YAML":                   {file("\n- role: {{ .role }}\n  name: {{ .name }}\n  password: DRAW"), `name: NAME\n  password: ` + pw},
		"INI":                    {file("\n[{{ .name }}]\nrole = {{ .role }}\npassword = DRAW"), `\[NAME\]\n.*\npassword = ` + pw},
		"JSON":                   {file(`{"user":"{{ .name }}","role":"{{ .role }}","password":"DRAW"},`), `"NAME","role":"\w+","password":"` + pw},
		"by position":            {secret("s", "conf: |\n    #{{ range $i := until (len .Values.users) }}\n    {{ (index $.Values.users $i).name }}=DRAW{{ end }}"), `(?m)^NAME=` + pw},
		"by position, name last": {secret("s", "conf: |\n    #{{ range $i := until (len .Values.users) }}\n    - password: DRAW\n      name: {{ (index $.Values.users $i).name }}{{ end }}"), `password: ` + pw + `\n  name: NAME\b`},
		"a list":                 {"apiVersion: example.org/v1\nkind: Users\nmetadata: {name: u}\nspec:\n  users:" + each("\n  - {login: '{{ .name }} DRAW'}"), `\bNAME ` + pw},
	}
}()

func TestNoValueMovesAndNoneChangesUnasked(t *testing.T) {
	names := []string{"ann@acme.example", "carl@acme.example", "ann.smith", "carl.smith", "alice", "bob"}
	draws := []string{random, `{{ include "draw" . }}`, `{{ randAlphaNum 32 | printf "%.16s" }}`, `{{ include "hex" . }}`}
	for format, c := range formats {
		for seed, draw := range draws {
			t.Run(format+"/"+draw, func(t *testing.T) {
				dice, r := rand.New(rand.NewPCG(uint64(seed), uint64(len(c[0])))), newRelease(t)
				text := strings.ReplaceAll(c[0], "DRAW", draw)
				app := chart(t, files{"s.yaml": text, "_h.tpl": helpers + `{{ define "draw" }}` + random + `{{ end }}`})
				owners, before := map[string]string{}, map[string]string{}
				for step := range 8 {
					dice.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
					var users []any
					for _, name := range names[:1+dice.IntN(4)] {
						users = append(users, values{"name": name, "role": fmt.Sprint("r", dice.IntN(3))})
					}
					all := "\n" + strings.Join(slices.Sorted(maps.Values(r.upgrade(app, values{"users": users, "setting": step}))), "\n")
					now := map[string]string{}
					for _, name := range names[:len(users)] {
						found := regexp.MustCompile(strings.Replace(c[1], "NAME", regexp.QuoteMeta(name), 1)).FindStringSubmatch(all)
						if found == nil {
							t.Fatalf("%s has no password in %s", name, all)
						}
						password, isKey := found[1], format == "Secrets" || format == "keys"
						if owner, isOld := owners[password]; isOld && (owner != name || !isKey && before[name] == "") {
							t.Fatalf("step %d: %s has an earlier password of %s", step, name, owner)
						} else if before[name] != "" && before[name] != password {
							t.Fatalf("step %d: the password of %s has changed", step, name)
						}
						owners[password], now[name] = name, password
					}
					if !(format == "Secrets" || format == "keys") {
						clear(before)
					}
					maps.Copy(before, now)
					// Another tool has left these objects.
					if step == 4 && seed < 2 {
						one := r.apply(r.manifest())
						r.changes("adoption", one, r.adopt(app, values{"users": users, "setting": step}, false))
						before = now
					}
				}
			})
		}
	}
}

func keyOf(text string) generated.Key {
	object, name, _ := strings.Cut(text, "/")
	return generated.Key{Object: object, Name: name}
}

// A and B keep their values, and N is new. With `moves`, the chart stalls until a person says where the values go.
func TestANewChartKeepsValuesInTheirPlaces(t *testing.T) {
	file := func(lines ...string) string { return secret("s", "conf: |\n    "+strings.Join(lines, "\n    ")) }
	args := func(items string) string {
		return "apiVersion: v1\nkind: Pod\nmetadata: {name: p}\nspec: {args: [" + items + "]}"
	}
	for name, c := range map[string]struct{ before, after, moves string }{
		"ini":            {file("[db]", "port=1", "password=<A>", "[cache]", "port=2", "password=<B>"), file("[mail]", "port=1", "password=<N>", "[cache]", "port=3", "password=<B>", "[db]", "tls=on", "password=<A>"), ""},
		"yaml":           {file("- user: ann", "  password: <A>", "- user: bob", "  password: <B>"), file("- user: eve", "  password: <N>", "- user: bob", "  password: <B>", "- user: ann", "  role: x", "  password: <A>"), ""},
		"json":           {file(`{"db":{"pw":"<A>","port":1},"mq":{"pw":"<B>"}}`), file(`{"api":{"pw":"<N>"},"mq":{"n":2,"pw":"<B>"},"db":{"pw":"<A>","port":3}}`), ""},
		"url":            {secret("s", "url: pg://ann:<A>@db:1/x?token=<B>"), secret("s", "url: pg://ann:<A>@other:2/x?ssl=on&token=<B>"), ""},
		"arguments":      {args("--db, <A>, --mq=<B>"), args("--api=<N>, --mq=<B>, -v, --db, <A>"), ""},
		"new labels":     {file("ann:<A>", "bob:<B>"), file("[auth]", "bob = <B>", "ann = <A>"), "s/conf=s/conf"},
		"into a url":     {secret("s", "password: <A>", "token: <B>"), secret("s", "salt: <N>", "token: <B>", "url: pg://u:<A>@db"), "s/url=s/password"},
		"into keys":      {file("ann:<A>", "bob:<B>"), secret("s", "bob: <B>", "ann: <A>"), "s/bob=s/conf s/ann=s/conf"},
		"renamed object": {secret("db", "pw: <A>") + secret("mq", "pw: <B>"), secret("api-auth", "pw: <N>") + secret("mq-auth", "pw: <B>") + secret("db-auth", "pw: <A>"), "db-auth=db mq-auth=mq"},
		"renamed key":    {secret("s", "password: <A>", "token: <B>"), secret("s", "salt: <N>", "api-token: <B>", "db-password: <A>"), "s/api-token=s/token s/db-password=s/password"},
	} {
		t.Run(name, func(t *testing.T) {
			draws := regexp.MustCompile(`<(.)>`)
			drawn := func(text string) files { return files{"s.yaml": draws.ReplaceAllString(text, random)} }
			// B does not fit the function.
			fixed := strings.NewReplacer("<A>", "AAAAbbbbCCCC1111", "<B>", "b-b.b")
			want := newRelease(t).helm(chart(t, files{"s.yaml": fixed.Replace(c.after)}), nil)
			check := func(got fields) {
				t.Helper()
				for path, text := range want {
					pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(text), "<N>", `\w{16}`) + "$"
					if !regexp.MustCompile(pattern).MatchString(got[path]) || strings.Count(got[path], "AAAAb") != strings.Count(text, "AAAAb") {
						t.Errorf("%s is %q, want %q", path, got[path], text)
					}
				}
			}
			r, installed, next := newRelease(t), chart(t, files{"s.yaml": fixed.Replace(c.before)}), chart(t, drawn(c.after))
			one := r.helm(installed, nil)
			r.changes("adoption", one, r.adopt(chart(t, drawn(c.before)), nil, false))
			options := generated.Options{State: r.state}
			r.equal(r.conflict(next, nil, options) != nil, c.moves != "")
			for _, move := range strings.Fields(c.moves) {
				to, from, _ := strings.Cut(move, "=")
				options.Moves = append(options.Moves, generated.Move{To: keyOf(to), From: keyOf(from)})
			}
			check(r.revision(next, nil, options))
			if c.moves == "" {
				r.changes("rollback", one, r.upgrade(chart(t, drawn(c.before)), nil))
				// An adoption cannot know whether an edited line had a generated value.
				check(r.revision(next, nil, generated.Options{Live: r.liveObjects, Kept: []generated.Key{keyOf("s/conf"), keyOf("p/args")}}))
			}
		})
	}
}

func TestANewChartStallsBeforeAValueChanges(t *testing.T) {
	for _, line := range []string{"p: DRAW", "p: pg://u:DRAW@db"} {
		for _, draw := range []string{`{{ randBytes 12 }}`, `{{ randAlphaNum 16 | sha1sum }}`, `{{ randAlphaNum 16 | printf "%.9s" }}`, "fixed"} {
			if draw == "fixed" && line != "p: DRAW" {
				continue
			}
			version := func(draw string) files { return files{"s.yaml": secret("s", strings.Replace(line, "DRAW", draw, 1))} }
			r, next, key := newRelease(t), chart(t, version(draw)), []generated.Key{keyOf("s/p")}
			one := r.upgrade(chart(t, version(random)), nil)
			r.equal(fmt.Sprint(r.conflict(next, nil, generated.Options{State: r.state})), "generated values would change in [s/p]")
			r.equal(r.conflict(next, nil, generated.Options{State: r.state, Accepted: key}) == nil, true)
			r.changes(draw, one, r.revision(next, nil, generated.Options{State: r.state, Kept: key}))
			r.changes(draw, one, r.upgrade(next, values{"other": 1}))
		}
	}
}

func TestAnAdoptionStallsBeforeItLosesAValue(t *testing.T) {
	for before, after := range map[string]string{"old: DRAW": "new: DRAW", "conf: a=DRAW": "conf: b=DRAW"} {
		version := func(line string) files { return files{"s.yaml": secret("s", strings.Replace(line, "DRAW", random, 1))} }
		r := newRelease(t)
		r.helm(chart(t, version(before)), nil)
		r.equal(len(r.conflict(chart(t, version(after)), nil, generated.Options{Live: r.liveObjects}).Added), 1)
	}
	r := newRelease(t)
	one := r.helm(chart(t, files{"s.yaml": secret("s", "old: "+random)}), nil)
	moved := generated.Options{Live: r.liveObjects, Moves: []generated.Move{{To: keyOf("s/new"), From: keyOf("s/old")}}}
	r.equal(r.revision(chart(t, files{"s.yaml": secret("s", "new: "+random)}), nil, moved)["s/new"], one["s/old"])
}

func TestASettingBesideAValueDoesNotChangeIt(t *testing.T) {
	r := newRelease(t)
	c := chart(t, files{"s.yaml": secret("s", "conf: |", "  {{ if .Values.a }}pw = "+random+"{{ end }}", "  host={{ .Values.host }} pw = "+random, "url: {{ .Values.user }}:"+random)})
	last := func(f fields) string { return f["s/conf"][strings.LastIndex(f["s/conf"], "="):] }
	one, two := r.upgrade(c, values{"host": "a", "user": "ann"}), r.upgrade(c, values{"host": "b", "user": "ann", "a": true})
	r.equal(last(two), last(one))
	three := r.upgrade(c, values{"host": "c", "user": "bob", "a": true})
	r.equal(last(three), last(one))
	r.equal(three["s/url"][3:] == one["s/url"][3:], false)
	r.equal(fmt.Sprint(r.state.Replaced), "[s/url]")
}

func TestATextWithoutNamesIsNeverReadByPosition(t *testing.T) {
	text := secret("s", "all: {{ range .Values.users }}"+random+",{{ end }}")
	r, c, next := newRelease(t), chart(t, files{"s.yaml": text}), values{"users": []any{"bob", "zed"}}
	one := r.helm(c, values{"users": []any{"ann", "bob"}})
	options := generated.Options{Live: r.liveObjects, Origin: generated.Different}
	r.equal(len(r.conflict(c, next, options).Added), 1)
	options.Moves = []generated.Move{{To: keyOf("s/all"), From: keyOf("s/all")}}
	r.changes("adoption", one, r.revision(c, values{"users": []any{"ann", "bob"}}, options))
	two := r.upgrade(chart(t, files{"t.yaml": text}), values{"users": []any{"bob", "ann"}})
	r.equal(two["s/all"], one["s/all"][17:]+one["s/all"][:17])
}

func TestEachDoubtAboutAnItemIsReported(t *testing.T) {
	users := func(all ...any) values { return values{"users": all} }
	for text, c := range map[string]struct {
		after              values
		replaced, outdated string
	}{
		"conf: {{ .name }} {{ .owner }} PASSWORD DRAW": {values{"name": "app", "owner": "eve", "role": "r"}, "[s/conf]", "[]"},
		"conf: {{ .name }} {{ .role }} DRAW":           {values{"name": "app", "owner": "ann", "role": "w"}, "[s/conf]", "[]"},
		"conf: {{ .name }}:DRAW":                       {values{"name": "new", "owner": "ann", "role": "r"}, "[]", "[]"},
		"conf{{ $i }}: DRAW":                           {values{"name": "new", "owner": "ann", "role": "r"}, "[]", "[s/conf0]"},
	} {
		r := newRelease(t)
		app := chart(t, files{"s.yaml": secret("s", "{{ range $i, $_ := .Values.users }}"+strings.Replace(text, "DRAW", random, 1)+"{{ end }}")})
		one := fmt.Sprint(r.upgrade(app, users(values{"name": "app", "owner": "ann", "role": "r"})))
		two := fmt.Sprint(r.upgrade(app, users(c.after)))
		r.equal(one[len(one)-17:] == two[len(two)-17:], c.outdated != "[]")
		r.equal(fmt.Sprint(r.state.Replaced, r.state.Outdated), c.replaced+" "+c.outdated)
	}
}

func TestAnAmbiguousMoveStillStalls(t *testing.T) {
	version := func(users ...string) files {
		return files{"s.yaml": secret("s", "conf: |", "  - password: "+random+"\n      user: "+strings.Join(users, "\n    - password: "+random+"\n      user: "))}
	}
	r := newRelease(t)
	r.upgrade(chart(t, version("admin")), nil)
	moves := []generated.Move{{To: keyOf("s/conf"), From: keyOf("s/conf")}}
	r.equal(r.conflict(chart(t, version("guest", "admin")), nil, generated.Options{State: r.state, Moves: moves}) != nil, true)
}

func TestAKeyThatAnEarlierReleaseHasLeftKeepsItsValue(t *testing.T) {
	r := newRelease(t)
	c := chart(t, files{"s.yaml": secret("s", "session: {{ randAlphaNum 12 }}", "{{ if .Values.enabled }}password: {{ randAlphaNum 12 }}{{ end }}")})
	first := r.upgrade(c, values{"enabled": true})
	left := r.live
	r.adopt(c, values{}, false)
	previous := r.live
	r.live = left
	again := r.revision(c, values{"enabled": true}, generated.Options{State: r.state, Previous: previous, Live: r.liveObjects})
	r.equal(again["s/password"], first["s/password"])
	r.equal(again["s/session"], first["s/session"])
}
