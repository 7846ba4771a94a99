package generated

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

func lifetime(cert *x509.Certificate) time.Duration { return cert.NotAfter.Sub(cert.NotBefore) }

func due(cert *x509.Certificate, now time.Time) bool {
	return now.After(cert.NotAfter.Add(-lifetime(cert) / 3))
}

// renew extends the certificates that are due, also those that the chart now looks up. Names and keys
// stay, so Pods with the old and the new certificates trust each other during the rollout.
// If the issuer's key is unknown here, the chart's call replaces the certificate.
func renew(stored []draw, now time.Time) ([]draw, error) {
	draws := slices.Clone(stored)
	for i, d := range stored {
		cert := parseCertificate(d.Value)
		if cert == nil || d.Draft || !due(cert, now) || !d.hasKey() {
			continue
		}
		issuer := slices.IndexFunc(stored, func(d draw) bool { return signedBy(cert, parseCertificate(d.Value)) && d.hasKey() })
		if issuer < 0 {
			continue
		}
		cert.NotBefore, cert.NotAfter = now, now.Add(lifetime(cert))
		renewed, err := sign(cert, d.Key, &certificate{stored[issuer].Value, stored[issuer].Key})
		if err != nil {
			return nil, fmt.Errorf("cannot renew the certificate of %s: %w", d.Site.File, err)
		}
		draws[i].Value, draws[i].Superseded = renewed, d.Value
	}
	return draws, nil
}

// expiry returns the earliest expiry among the drawn certificates that the objects show, and those of TLS Secrets.
func (p *pass) expiry(draws []draw) (earliest, renewal time.Time) {
	var certs []string
	for _, d := range draws {
		if c := p.bySite[d.Site]; d.Site.Kind.certificate() && !d.Draft && (p.shows(&d) || c != nil && c.Value == d.Value && c.traced()) {
			certs = append(certs, d.Value)
		}
	}
	for _, object := range p.manifest.Objects {
		if isSecret(object.ID) {
			certs = append(certs, first(blocksIn(object.Text("stringData", "tls.crt")+expand(object.Text("data", "tls.crt")), false), 1)...)
		}
	}
	for _, text := range certs {
		if cert := parseCertificate(text); cert != nil && (earliest.IsZero() || cert.NotAfter.Before(earliest)) {
			earliest, renewal = cert.NotAfter, cert.NotAfter.Add(-lifetime(cert)/3)
		}
	}
	return earliest, renewal
}
