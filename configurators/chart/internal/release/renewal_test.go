package release

import (
	"slices"
	"testing"
	"time"

	configurator "configurator.dev/sdk"
)

func hasEvent(output *configurator.Output, reason string) bool {
	return slices.ContainsFunc(output.Events, func(event configurator.Event) bool { return event.Reason == reason })
}

func TestCertificatesRenewWithoutARevision(t *testing.T) {
	const certificate = `{{ $crt := (genCAWithKey "ca" 2 (genPrivateKey "ecdsa")).Cert | b64enc }}`
	const secret = `{apiVersion: v1, kind: Secret, metadata: {name: tls}, data: {crt: "{{ $crt }}"}}`
	for name, text := range map[string]string{
		"plain":     certificate + secret,
		"looked up": certificate + `{{ $crt = dig "data" "crt" $crt (lookup "v1" "Secret" "team" "tls") }}` + secret,
		"a hook":    certificate + `{apiVersion: v1, kind: Secret, metadata: {name: tls, annotations: {helm.sh/hook: pre-install}}, data: {crt: "{{ $crt }}"}}`,
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"templates/tls.yaml": text})
			// Outside the sandbox, certificates follow the real clock.
			now := time.Now()
			pass := func(hours time.Duration) {
				now = now.Add(hours * time.Hour)
				w.fake.Input.Context.Now = configurator.Timestamp(now.UTC().Format(time.RFC3339))
			}
			pass(0)
			w.equal(w.run(installed).Outcome.(configurator.Again).After.Round(time.Hour), 32*time.Hour)
			w.owner.Spec = `{"size": 2}`
			w.run(second)
			password, seen := w.password(), []string{w.objects["Secret tls"].Text("data", "crt")}
			for range 3 {
				pass(33)
				output := w.run(second)
				w.equal(hasEvent(output, "CertificateRenewed"), true)
				w.equal(slices.ContainsFunc(output.Desired.Entries, func(entry configurator.DesiredEntry) bool {
					return entry.OnExisting == configurator.OnExistingCreateOnly
				}), false)
				w.equal(slices.Contains(seen, w.objects["Secret tls"].Text("data", "crt")), false)
				seen = append(seen, w.objects["Secret tls"].Text("data", "crt"))
				w.equal(w.owner.Status.CertificatesExpire.Sub(now).Round(time.Hour), 48*time.Hour)
				w.equal(len(w.owner.Status.Warnings), 0)
				w.equal(len(w.run(second).Requests), 0)
			}
			w.equal(w.password(), password)
		})
	}
}

func TestTheStatusShowsTheCertificateThatARuleKeeps(t *testing.T) {
	for _, option := range []configurator.JSON{`"onExisting": "CreateOnly"`, `"ignoredPaths": [".data.crt"]`} {
		w := newWorld(t, files{"templates/tls.yaml": `{apiVersion: v1, kind: Secret, metadata: {name: tls},
  data: {crt: "{{ (genCAWithKey "ca" 2 (genPrivateKey "ecdsa")).Cert | b64enc }}"}}`})
		w.fake.Input.Context.Parameters = `{"rules": [{"match": {"name": "tls"}, ` + option + `}]}`
		start := time.Now()
		at := func(hours time.Duration) *configurator.Output {
			w.fake.Input.Context.Now = configurator.Timestamp(start.Add(hours * time.Hour).UTC().Format(time.RFC3339))
			return w.run(installed)
		}
		at(0)
		first := w.objects["Secret tls"]
		output := at(33)
		w.equal(hasEvent(output, "CertificateRenewed"), false)
		w.equal(w.warns("a rule keeps the host from renewing the certificate in Secret team/tls"), true)
		w.equal(w.owner.Status.CertificatesExpire.Sub(start).Round(time.Hour), 48*time.Hour)
		w.objects["Secret tls"] = first
		at(49)
		w.equal(w.owner.Status.condition(gate).Reason, reasonExpired)
		// Somebody has replaced the certificate.
		at(50)
		w.equal(len(w.owner.Status.Warnings)+len(w.owner.Status.Conditions), 0)
	}
}
