package generated

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"configurator.dev/chart/internal/manifest"
)

func lifetime(cert *x509.Certificate) time.Duration { return cert.NotAfter.Sub(cert.NotBefore) }

func dueAt(cert *x509.Certificate) time.Time { return cert.NotAfter.Add(-lifetime(cert) / 3) }

func due(cert *x509.Certificate, now time.Time) bool { return now.After(dueAt(cert)) }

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

// dateCertificates sets the times of a state from the certificates that the objects show.
func (p *pass) dateCertificates(state *State) {
	lower := func(earliest *time.Time, at time.Time) {
		if earliest.IsZero() || at.Before(*earliest) {
			*earliest = at
		}
	}
	drawn := map[string]bool{}
	for _, d := range state.Draws {
		c, cert := p.bySite[d.Site], parseCertificate(d.Value)
		if cert != nil && !d.Draft && (p.shows(&d) || c != nil && c.Value == d.Value && c.traced()) {
			drawn[d.Value] = true
			lower(&state.Expiry, cert.NotAfter)
			lower(&state.Renewal, dueAt(cert))
		}
	}
	for _, object := range p.manifest.Objects {
		for _, text := range first(blocksIn(object.Text("stringData", "tls.crt")+expand(object.Text("data", "tls.crt")), false), 1) {
			if cert := parseCertificate(text); cert != nil && isSecret(object.ID) && !drawn[text] {
				lower(&state.ProvidedRenewal, dueAt(cert))
			}
		}
	}
}

// Certified returns the objects that have a generated certificate.
func (s State) Certified() (ids []manifest.ID) {
	for _, d := range s.Draws {
		for _, at := range d.Places {
			if d.Site.Kind.certificate() {
				ids = union(ids, []manifest.ID{at.Object})
			}
		}
	}
	return ids
}
