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
	drawn := map[string]bool{}
	for _, d := range state.Draws {
		c, cert := p.bySite[d.Site], parseCertificate(d.Value)
		if cert != nil && !d.Draft && (p.shows(&d) || c != nil && c.Value == d.Value && c.traced()) {
			drawn[d.Value] = true
			state.Renewal, state.Expiry = Earlier(state.Renewal, dueAt(cert)), Earlier(state.Expiry, cert.NotAfter)
		}
	}
	for _, object := range p.manifest.Objects {
		for _, text := range first(blocksIn(object.Text("stringData", "tls.crt")+expand(object.Text("data", "tls.crt")), false), 1) {
			if cert := parseCertificate(text); cert != nil && isSecret(object.ID) && !drawn[text] {
				state.ProvidedRenewal = Earlier(state.ProvidedRenewal, dueAt(cert))
			}
		}
	}
}

// Certified returns the objects that have a generated certificate in a key that the function selects.
func (s State) Certified(selects func(id manifest.ID, key string) bool) (ids []manifest.ID) {
	for _, at := range s.certified(selects) {
		ids = union(ids, []manifest.ID{at.Object})
	}
	return ids
}

func (s State) certified(selects func(manifest.ID, string) bool) (fields []fieldID) {
	for _, d := range s.Draws {
		for _, at := range d.Places {
			if d.Site.Kind.certificate() && selects(at.Object, at.key().Name) {
				fields = append(fields, at.fieldID)
			}
		}
	}
	return fields
}

// Dates returns the earliest times at which a live object's certificates in these keys are due and expire, or zero.
func (s State) Dates(object manifest.Object, selects func(id manifest.ID, key string) bool) (renewal, expiry time.Time) {
	live := document{manifest: manifest.Manifest{Objects: []manifest.Object{object}}}
	for _, id := range s.certified(selects) {
		if f := live.field(id); f != nil {
			for _, text := range first(blocksIn(f.text, false), 1) {
				if cert := parseCertificate(text); cert != nil {
					renewal, expiry = Earlier(renewal, dueAt(cert)), Earlier(expiry, cert.NotAfter)
				}
			}
		}
	}
	return renewal, expiry
}

// Earlier returns the earlier of two times, of which zero means never.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
