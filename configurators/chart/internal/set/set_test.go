package set

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	configurator "configurator.dev/sdk"
)

func TestHooksFollowTheTableOfManifests(t *testing.T) {
	text, err := os.ReadFile("../../../manifests/tests/hooks.yaml")
	if err != nil {
		t.Fatal(err)
	}
	type row struct {
		Name, Writes  string
		Objects, Live shorthand
		Record        any
		Spec          struct{ Rules []Rule }
		Chart         *struct{ Writes, Error, Because string }
	}
	for _, c := range decode[[]row](t, string(text)) {
		t.Run(c.Name, func(t *testing.T) {
			h := newHost(t, "[]")
			h.in.Objects, h.in.Rules, h.in.Revision = c.Objects.objects(), c.Spec.Rules, 2
			record, _ := c.Record.(map[string]any)
			for _, live := range c.Live.objects() {
				h.live[live.ID] = live
				if record == nil && live.ID.Name == "web" {
					h.in.Event = Takeover
				}
			}
			if record["revision"] == "1" {
				h.in.Event = Upgrade
			} else if record["event"] == "Takeover" {
				h.in.Event = Takeover
			}
			if record["postInstall"] != nil {
				h.in.Progress = Progress{Revision: 1, Phases: []string{preInstall, postInstall}, Finished: 1}
			}
			switch {
			case c.Chart == nil:
				h.writes(c.Writes)
			case c.Chart.Because == "" || c.Chart.Writes == c.Writes:
				t.Error("`chart` needs a difference and its reason")
			case c.Chart.Error != "":
				h.refuses(c.Chart.Error)
			default:
				h.writes(c.Chart.Writes)
			}
		})
	}
}

func TestEachHookRunsOnceAndGoesByItsPolicy(t *testing.T) {
	h := newHost(t, `
- Deployment web: {}
- ServiceAccount account: {hook: "pre-install,post-install,pre-upgrade", policy: "before-hook-creation, Hook-Succeeded"}
- Job create: {hook: "pre-install,pre-upgrade", policy: hook-succeeded}
- Secret key: {hook: pre-install}
- Job patch: {hook: "post-install,post-upgrade"}
- Thing rule: {hook: post-install}
- ConfigMap tail: {hook: post-install, policy: hook-succeeded}`)
	h.writes("account | create | key | web | account | patch | rule | tail")
	h.has("key patch rule web")
	h.equal(h.last.Settled, true)
	h.upgrade().writes("account | create | patch")
	h.remove("patch")
	h.equal(len(h.due()), 0)
	h.writes("")
	h.has("key rule web")
}

func TestAJobExpiresOnlyAfterItsResultIsRecorded(t *testing.T) {
	h := newHost(t, `[Job seed: {hook: pre-install, spec: {ttlSecondsAfterFinished: 0}}]`)
	h.equal(len(h.build().Requests), 0)
	h.writes("seed")
	h.equal(h.live[h.in.Objects[0].ID].At("spec", timeToLive), nil)
	h.equal(names(h.last.Requests), "expire Job.batch apps/seed")
}

func TestAFailedHookBlocksUntilItIsRetried(t *testing.T) {
	for policy, left := range map[string]string{"hook-failed": "", "hook-succeeded": "seed"} {
		h := newHost(t, `[Deployment web: {}, Role account: {hook: pre-install, policy: hook-succeeded}, Job seed: {hook: pre-install, policy: `+policy+`}]`)
		h.states["seed"] = "Failed"
		h.writes("account | seed")
		h.equal(h.last.Warnings[0].Reason, "HookFailed")
		clear(h.states)
		h.writes("")
		h.has(left)
		h.equal([]any{h.last.Settled, len(h.last.Warnings)}, []any{false, 0})
		h.upgrade().writes("account | seed | web")
	}
}

func TestAnUpgradeLetsATaskOfTheInstallationFinish(t *testing.T) {
	h := newHost(t, `[Job a: {hook: post-install}, Job b: {hook: post-install}, Job c: {hook: post-install}, Job backup: {hook: pre-upgrade}]`)
	h.states["b"] = "Running"
	h.writes("a | b")
	h.upgrade().writes("backup")
	h.upgrade().writes("backup")
	h.end("b", "Complete")
	h.writes("c")
}

func TestRevisionsWithTheSameObjectsHaveDistinctSets(t *testing.T) {
	h := newHost(t, `[Deployment web: {}]`)
	first, second := h.build().Set, h.upgrade().build().Set
	h.equal(first.Entries, second.Entries)
	h.equal(lasting(first) == lasting(second), false)
}

func TestUnreadyObjectsBlockNothingThatTheyNeed(t *testing.T) {
	h := newHost(t, `
- Service balancer: {}
- PersistentVolumeClaim claim: {}
- Deployment web: {pod: {initContainers: [name: wait-for-migrations]}}
- ValidatingWebhookConfiguration hook: {}
- Thing thing: {}
- Job migrate: {hook: post-install}`)
	h.states = map[string]string{"balancer": "Pending", "claim": "Pending", "web": "Pending"}
	h.writes("migrate web")
	h.has("balancer claim hook migrate thing web")
}

func TestOperatorsOutliveTheirObjects(t *testing.T) {
	h := newHost(t, `[Role r: {}, Deployment operator: {}, Deployment web: {}, ValidatingWebhookConfiguration v: {}, Thing db: {}]`)
	h.in.Rules = decode[[]Rule](t, `[{match: {name: "*eb"}, dependsOn: [{kind: Thing}, {kind: Absent}]}, {match: {kind: Absent}}]`)
	var order []string
	for _, group := range h.build().Set.Orders.Terminate {
		order = append(order, strings.Split(group[0], "/")[1])
	}
	h.equal(strings.Join(order, " "), "web db v operator r")
}

func TestOnlyObjectsOfTheReleaseAreAdopted(t *testing.T) {
	const ours = "{metadata: {annotations: {" + releaseName + ": shop, " + releaseNamespace + ": apps}}}"
	for _, c := range []struct {
		object, live    string
		adopt, expected bool
	}{
		{"{}", ours, true, true},
		{"{}", ours, false, false},
		{"{}", "{}", true, false},
		{"{}", strings.Replace(ours, "apps", "other", 1), true, false},
		{"{keep: ' Keep'}", ours, false, true},
		{"{keep: keep}", "{}", false, false},
		{"{hook: pre-install}", "{hook: pre-install}", false, true},
	} {
		h := newHost(t, "[Secret a: "+c.object+"]")
		h.live[h.in.Objects[0].ID], h.in.Adopt = decode[shorthand](t, "[Secret a: "+c.live+"]").objects()[0], c.adopt
		entry := h.build().Set.Entries[0]
		h.equal(entry.OnExisting == configurator.OnExistingAdopt, c.expected)
		h.equal(entry.OnDelete == configurator.OnDeleteRetain, c.object != "{}")
		h.in.Adopt = false
		h.equal(h.build().Set.Entries[0], entry)
	}
}

func TestAHookNeverReplacesAForeignObject(t *testing.T) {
	h := newHost(t, "[Thing a: {hook: pre-install}]")
	h.live[h.in.Objects[0].ID] = decode[shorthand](t, "[Thing a: {}]").objects()[0]
	h.refuses("a rule that has `onExisting: Adopt`")
}

func TestOnlyAnActionWithoutDataIsReplaced(t *testing.T) {
	for text, isReplaced := range map[string]bool{
		"Thing a: {hook: pre-upgrade}": true, "Thing a: {hook: pre-upgrade, policy: hook-failed}": false,
		"PersistentVolumeClaim a: {hook: pre-upgrade}": false, "Namespace a: {hook: pre-upgrade}": false,
	} {
		h := newHost(t, "["+text+"]").upgrade()
		h.in.Rules = decode[[]Rule](t, `[{match: {}, onImmutable: Recreate}]`)
		entry := h.build().Set.Entries[0]
		h.equal([]any{entry.OnImmutable == configurator.OnImmutableRecreate, entry.OnDelete}, []any{isReplaced, configurator.OnDeleteRetain})
		h.writes("a")
		h.remove("a")
		h.writes("")
		h.has("")
	}
}

func TestADefinitionThatIsAHookHoldsNothingBackForEver(t *testing.T) {
	h := newHost(t, "[CustomResourceDefinition things: {hook: pre-install}]")
	crd := &h.in.Objects[0]
	crd.ID.Group, crd.Content["apiVersion"] = "apiextensions.k8s.io", "apiextensions.k8s.io/v1"
	h.writes("things")
	h.equal(h.last.Set.Entries[0].ReadyWhen == configurator.WhenHealthy(), true)
}

func TestARuleMakesTheObjectsWaitForAnAction(t *testing.T) {
	h := newHost(t, "[Thing backup: {hook: pre-upgrade}, Deployment web: {}]").upgrade()
	h.in.Rules = decode[[]Rule](t, `[{match: {kind: Thing}, readyWhen: Healthy}]`)
	h.states["backup"] = "Running"
	h.writes("backup")
	h.equal(h.last.Set.Entries[1].DependsOn, []string{h.last.Set.Entries[0].Name})
	h.equal(h.last.Set.Entries[0].ReadyWhen == configurator.WhenHealthy(), true)
}

func TestOnlyALeftoverOfHelmMakesWayForATask(t *testing.T) {
	for live, want := range map[string]string{"{hook: pre-upgrade}": "replace Job.batch apps/a", "{}": ""} {
		h := newHost(t, "[Job a: {hook: pre-upgrade}]").upgrade()
		h.live[h.in.Objects[0].ID] = decode[shorthand](t, "[Job a: "+live+"]").objects()[0]
		h.equal(names(h.build().Requests), want)
	}
}

func TestDeletionHooksRunInOrderAndCleanUp(t *testing.T) {
	h := newHost(t, `[Deployment web: {}, Secret a: {hook: pre-delete, policy: hook-succeeded}, Pod b: {hook: "pre-delete,post-delete"}]`)
	h.writes("web")
	h.equal(strings.ReplaceAll(names(h.last.Set.PreTerminate[:5]), "transient#pre-delete ", ""),
		"run Secret apps/a, replace Pod apps/b, run Pod apps/b, delete Pod apps/b, delete Secret apps/a")
	h.equal(h.last.Set.PreTerminate[7].DependsOn, []string{"last#post-delete run Pod apps/b"})
}

func TestBadInputIsRefusedByName(t *testing.T) {
	newHost(t, `[Thing a: {hook: pre-delete}]`).refuses("does not serve the kind of the pre-delete hook Thing.example.org apps/a")
	newHost(t, `[Job a: {}, Job a: {hook: pre-install}]`).refuses("Job.batch apps/a is a hook in")
	newHost(t, `[Job a: {pod: {containers: [ports: [{containerPort: 80}, {containerPort: 80, name: b}]]}}]`).refuses("port 80/TCP twice")
	h := newHost(t, `[Job a: {hook: post-rollback}]`)
	h.equal(Unsupported(h.in.Objects), []string{postRollback})
	for _, item := range []string{postRollback, "a", "templates/a.yaml"} {
		h.in.SkipHooks = []string{item}
		h.writes("")
	}
	h.in.Rules = decode[[]Rule](t, `[{match: {}, onDelete: keep}]`)
	h.refuses(`rules[0].onDelete is "keep"; use one of`)
	h.in.Rules = []Rule{{}}
	h.refuses("rules[0].match is missing")
	h.equal(json.Unmarshal([]byte(`{"match": {"knid": "Job"}}`), &Rule{}) == nil, false)
}

func TestObjectsTakeTheFormThatAnApplyAccepts(t *testing.T) {
	h := newHost(t, `
- Deployment web: {spec: {replicas: 1, volumes: null, labels: {a: null}, args: [null], env: [{name: A, value: x}, null, {name: B}, {name: A, value: z}]}}
- HorizontalPodAutoscaler web: {spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}}
- Job: {metadata: {generateName: seed-}}`)
	entries := h.build().Set.Entries
	h.equal(h.objectOf(entries[0]).At("spec"), decode[any](t, `{replicas: 1, labels: {a: ""}, args: [""], env: [{name: A, value: z}, {name: B}]}`))
	h.equal(entries[0].IgnoredPaths, []string{".spec.replicas"})
	h.equal(len(h.objectOf(entries[2]).ID.Name), len("seed-12345"))
}

func TestPlaceholdersAreLeftToOthers(t *testing.T) {
	h := newHost(t, `
- Secret a: {data: {token: null}}
- Secret b: {stringData: {tls.crt: "", tls.key: k, password: ""}}
- ValidatingWebhookConfiguration v: {webhooks: [caBundle: XG4=, caBundle: LS0tLS1CRUdJTg==]}`)
	for range 3 {
		entries := h.upgrade().build().Set.Entries
		h.equal(append(entries[0].IgnoredPaths, entries[1].IgnoredPaths...), []string{".data['token']", ".data['tls.crt']"})
		h.equal(h.objectOf(entries[2]).At("webhooks"), decode[any](t, "[{}, caBundle: LS0tLS1CRUdJTg==]"))
		child(h.in.Objects[1].Content, "stringData")["tls.key"] = ""
	}
}

func TestTheSetGrowsLinearly(t *testing.T) {
	var text strings.Builder
	for i := range 510 {
		fmt.Fprintf(&text, "- {Secret s%[1]d: {}, Deployment d%[1]d: {}, Job j%[1]d: {hook: pre-install}, Role r%[1]d: {hook: post-install}}\n", i)
	}
	set, edges := newHost(t, text.String()).build().Set, 0
	for _, entry := range set.Entries {
		edges += len(entry.DependsOn)
	}
	for i, group := range set.Orders.Update[1:] {
		edges += len(group) * len(set.Orders.Update[i])
	}
	if edges > 3*len(set.Entries) {
		t.Errorf("%d entries have %d dependencies", len(set.Entries), edges)
	}
}

func names(requests []configurator.Request) string {
	var all []string
	for _, request := range requests {
		all = append(all, request.Name)
	}
	return strings.Join(all, ", ")
}
