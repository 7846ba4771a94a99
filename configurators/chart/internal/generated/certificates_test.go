package generated_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"strings"
	"testing"
	"time"
)

const (
	issue   = `{{ $ca := genCA "ca" 900 }}{{ $leaf := genSignedCert "web" nil (list .Values.host) 90 $ca }}`
	webhook = "---\napiVersion: admissionregistration.k8s.io/v1\nkind: ValidatingWebhookConfiguration\nmetadata: {name: w}\nwebhooks: [{name: w, caBundle: {{ b64enc $ca.Cert }}}]"
	bundle  = "w/webhooks/0/caBundle"
	day     = 24 * time.Hour
)

func (r *release) verify(f fields, host string) fields {
	r.Helper()
	leaf, roots := must(tls.X509KeyPair([]byte(f["s/crt"]), []byte(f["s/key"]))).Leaf, x509.NewCertPool()
	roots.AppendCertsFromPEM(must(base64.StdEncoding.DecodeString(f[bundle])))
	chains, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host, CurrentTime: r.now})
	if err != nil {
		r.Fatal(err)
	}
	for _, cert := range chains[0] {
		r.equal(cert.PublicKeyAlgorithm != x509.Ed25519, true)
	}
	r.equal(r.state.Expiry.Unix(), leaf.NotAfter.Unix())
	return f
}

func TestCertificatesStayConsistent(t *testing.T) {
	for name, calls := range map[string]string{
		"own keys":   issue,
		"given keys": `{{ $ca := genCAWithKey "ca" 900 (genPrivateKey "ecdsa") }}{{ $leaf := genSignedCertWithKey "web" nil (list .Values.host) 90 $ca (genPrivateKey "ecdsa") }}`,
	} {
		t.Run(name, func(t *testing.T) {
			text := calls + secret("s", "crt: {{ quote $leaf.Cert }}", "key: {{ quote $leaf.Key }}") + webhook
			r, c, a, b := newRelease(t), chart(t, files{"s.yaml": text}), values{"host": "a"}, values{"host": "b"}
			one := r.verify(r.upgrade(c, a), "a")
			r.changes("upgrade", one, r.upgrade(c, a))
			r.equal(r.renders, 1)
			r.changes("new calls", one, r.upgrade(chart(t, files{"t.yaml": calls + text}), a))
			two := r.verify(r.upgrade(c, b), "b")
			r.changes("new name", one, two, "s/crt")
			r.equal(len(r.state.Replaced), 0)
			r.now = r.now.Add(58 * day)
			r.changes("before two thirds", two, r.upgrade(c, b))
			r.changes("after two thirds", two, r.verify(r.upgrade(c, b), "b"), "s/crt")
			r.now = r.now.Add(900 * day)
			r.changes("expired authority", two, r.verify(r.upgrade(c, b), "b"), "s/crt", bundle)

			r = newRelease(t)
			one, r.now = r.helm(c, a), r.now.Add(70*day)
			r.changes("adoption", one, r.verify(r.adopt(c, a, true), "a"))
			r.changes("renewal without the authority's key", one, r.verify(r.upgrade(c, a), "a"), "s/crt", bundle)
		})
	}
}

func TestRenewalReachesACertificateThatTheChartLooksUp(t *testing.T) {
	kept := `{{ $old := (lookup "v1" "Secret" "default" "s").data | default dict }}` +
		secret("s", `crt: {{ get $old "crt" | b64dec | default $leaf.Cert | quote }}`, `key: {{ get $old "key" | b64dec | default $leaf.Key | quote }}`)
	r, c, a := newRelease(t), chart(t, files{"s.yaml": issue + kept + webhook, "d.yaml": deployment(checksum)}), values{"host": "a"}
	one := r.upgrade(c, a)
	r.changes("upgrade", one, r.upgrade(c, a))
	r.now = r.now.Add(70 * day)
	two := r.verify(r.upgrade(c, a), "a")
	r.equal(two["s/crt"] != one["s/crt"], true)
	r.equal(r.upgrade(c, a)["s/crt"], two["s/crt"])
}

func TestProvidedCertificateHidesNoExpiry(t *testing.T) {
	generate := func(days string) string {
		return secret("s", `tls.crt: {{ (genCAWithKey "ca" `+days+` (genPrivateKey "ecdsa")).Cert | quote }}`)
	}
	r := newRelease(t)
	sample := r.helm(chart(t, files{"s.yaml": generate("1")}), nil)["s/tls.crt"]
	r.upgrade(chart(t, files{"s.yaml": generate("90") + secret("t", "tls.crt: {{ quote .Values.sample }}")}), values{"sample": sample})
	r.equal(r.state.Expiry.Unix(), r.now.Add(90*day).Unix())
	r.equal(r.now.Sub(r.state.ProvidedRenewal).Round(time.Hour), 9*time.Hour)
}

func TestDiscardedCertificateNeedsNoRSA(t *testing.T) {
	r := newRelease(t)
	r.upgrade(chart(t, files{"s.yaml": issue + secret("s", `key: {{ "mine" | default (genPrivateKey "rsa") }}`)}), values{"host": "a"})
	r.equal(strings.Contains(strings.Join(r.state.Secrets(), ""), "RSA PRIVATE"), false)
	r.equal(r.renders, 1)
	r.equal(r.state.Expiry.IsZero(), true)
}
