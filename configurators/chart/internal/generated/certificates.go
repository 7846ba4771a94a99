package generated

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"slices"
	"text/template"
	"time"
)

// certificate has the fields of sprig's private type.
type certificate struct{ Cert, Key string }

// request has the arguments of a function that generates a certificate.
type request struct {
	kind     kind
	name     string
	ips, dns []any
	days     int
	// issuer and key are nil unless the chart provides them.
	issuer *certificate
	key    *string
}

func (p *pass) certificateFuncs() template.FuncMap {
	return template.FuncMap{
		"genPrivateKey":   p.privateKey,
		"buildCustomCert": customCertificate,
		"genCA": func(name string, days int) (certificate, error) {
			return p.certificate(request{kindAuthority, name, nil, nil, days, nil, nil})
		},
		"genCAWithKey": func(name string, days int, key string) (certificate, error) {
			return p.certificate(request{kindAuthority, name, nil, nil, days, nil, &key})
		},
		"genSelfSignedCert": func(name string, ips, dns []any, days int) (certificate, error) {
			return p.certificate(request{kindLeaf, name, ips, dns, days, nil, nil})
		},
		"genSelfSignedCertWithKey": func(name string, ips, dns []any, days int, key string) (certificate, error) {
			return p.certificate(request{kindLeaf, name, ips, dns, days, nil, &key})
		},
		"genSignedCert": func(name string, ips, dns []any, days int, issuer certificate) (certificate, error) {
			return p.certificate(request{kindLeaf, name, ips, dns, days, &issuer, nil})
		},
		"genSignedCertWithKey": func(name string, ips, dns []any, days int, issuer certificate, key string) (certificate, error) {
			return p.certificate(request{kindLeaf, name, ips, dns, days, &issuer, &key})
		},
	}
}

func customCertificate(encodedCert, encodedKey string) (certificate, error) {
	cert, certErr := base64.StdEncoding.DecodeString(encodedCert)
	key, keyErr := base64.StdEncoding.DecodeString(encodedKey)
	if certErr != nil || parseCertificate(string(cert)) == nil {
		return certificate{}, errors.New("the certificate must be PEM, encoded with base64")
	} else if keyErr != nil || parseKey(string(key)) == nil {
		return certificate{}, errors.New("the private key must be PEM, encoded with base64")
	}
	return certificate{string(cert), string(key)}, nil
}

func newKey(algorithm string) string {
	return sprigFuncs["genPrivateKey"].(func(string) string)(algorithm)
}

// draftKey returns a key that is secure, but takes no time to generate.
func draftKey() string { return newKey("ed25519") }

func (p *pass) privateKey(algorithm string) (string, error) {
	if algorithm == "" {
		algorithm = "rsa"
	}
	c, err := p.draw(kindKey, digest(algorithm), nil, func(d draw) bool { return d.Args == digest(algorithm) }, func(c *call) error {
		if !p.needs(c.Site) {
			c.value = value{Value: draftKey(), Draft: true}
		} else {
			c.value = value{Value: newKey(algorithm)}
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	return c.Value, nil
}

func (p *pass) certificate(r request) (certificate, error) {
	wanted, err := r.template(p.run.Now)
	if err != nil {
		return certificate{}, err
	}
	var issuers, keys []*call
	if r.issuer != nil {
		issuers = p.callsWith(r.issuer.Cert)
	}
	if r.key != nil {
		keys = p.callsWith(*r.key)
	}
	draft := func(c *call) bool { return c.Draft }
	// No object shows a draft, so a recovered certificate need not agree with one.
	suits := func(d draw) bool {
		have := parseCertificate(d.Value)
		return have != nil && sameSubject(have, wanted) &&
			(r.key == nil || slices.ContainsFunc(keys, draft) || belongsTo(*r.key, have)) &&
			(r.issuer == nil || slices.ContainsFunc(issuers, draft) || signedBy(have, parseCertificate(r.issuer.Cert))) &&
			(d.Draft || !p.run.Renew || !due(have, p.run.Now) || !p.run.stores(d.Value))
	}
	c, err := p.draw(r.kind, digest(r.name, r.ips, r.dns, r.days), slices.Concat(issuers, keys), suits, func(c *call) error {
		return p.issue(c, r, wanted)
	})
	if err != nil {
		return certificate{}, err
	}
	if r.key != nil {
		c.Key = *r.key
	}
	return certificate{c.Value, c.Key}, nil
}

// issue gives a call a new certificate, for its previous key if possible.
func (p *pass) issue(c *call, r request, wanted *x509.Certificate) (err error) {
	next := value{Draft: !p.needs(c.Site)}
	for _, input := range c.inputs {
		if p.needs(c.Site) && (input.Draft || !input.hasKey()) {
			p.lacking, next.Draft = append(p.lacking, input.Site), true
		}
		if !input.hasKey() {
			r.issuer = nil
		}
	}
	switch {
	case r.key != nil:
		next.Key = *r.key
	case !c.Draft && c.hasKey():
		next.Key = c.Key
	case next.Draft:
		next.Key = draftKey()
	default:
		key, err := rsa.GenerateKey(rand.Reader, 2048)
		if err != nil {
			return err
		}
		next.Key = encodePEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key))
	}
	next.Value, err = sign(wanted, next.Key, r.issuer)
	c.value = next
	return err
}

// callsWith returns the call that drew a key or a certificate, if any.
func (p *pass) callsWith(text string) []*call {
	if i := slices.IndexFunc(p.calls, func(c *call) bool { return c.Value == text }); i >= 0 {
		return []*call{p.calls[i]}
	}
	return nil
}

// stores tells a stored value from one that was just recovered.
func (r *run) stores(text string) bool {
	return slices.ContainsFunc(r.State.Draws, func(d draw) bool { return d.Value == text })
}

// hasKey is false for a certificate whose key is unknown.
func (d *draw) hasKey() bool {
	return !d.Site.Kind.certificate() || belongsTo(d.Key, parseCertificate(d.Value))
}

func (r request) template(now time.Time) (*x509.Certificate, error) {
	wanted := &x509.Certificate{
		Subject:               pkix.Name{CommonName: r.name},
		NotBefore:             now,
		NotAfter:              now.Add(time.Duration(r.days) * 24 * time.Hour),
		IsCA:                  r.kind == kindAuthority,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if wanted.IsCA {
		wanted.KeyUsage |= x509.KeyUsageCertSign
	}
	for _, item := range r.ips {
		text, _ := item.(string)
		ip := net.ParseIP(text)
		if ip == nil {
			return nil, fmt.Errorf("invalid IP address %v", item)
		}
		wanted.IPAddresses = append(wanted.IPAddresses, ip)
	}
	for _, item := range r.dns {
		name, ok := item.(string)
		if !ok {
			return nil, fmt.Errorf("the DNS name %v must be a string", item)
		}
		wanted.DNSNames = append(wanted.DNSNames, name)
	}
	return wanted, nil
}

func sameSubject(a, b *x509.Certificate) bool {
	return a.Subject.CommonName == b.Subject.CommonName && a.IsCA == b.IsCA &&
		slices.Equal(slices.Sorted(slices.Values(a.DNSNames)), slices.Sorted(slices.Values(b.DNSNames))) &&
		slices.EqualFunc(a.IPAddresses, b.IPAddresses, net.IP.Equal) &&
		(lifetime(a)-lifetime(b)).Abs() < time.Hour
}
