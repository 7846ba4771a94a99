package environment

import (
	"fmt"
	"slices"

	"configurator.dev/chart/internal/render"
)

// maxLookups limits the reads that each run of a release repeats.
const maxLookups = 500

// lookupPass answers the lookups of one execution of the templates.
type lookupPass struct {
	lookups *lookups
	// guessed has the queries that got an empty answer without a read.
	guessed []query
	failure error
}

func (p *lookupPass) lookup(apiVersion, kind, namespace, name string) (map[string]any, error) {
	l, q := p.lookups, query{apiVersion, kind, namespace, name}
	if l.discovery.visible[q.api()] == render.ClusterWide {
		q.Namespace = ""
	}
	if p.failure = l.check(q); p.failure != nil {
		return nil, p.failure
	}
	if l.used[q] = true; len(l.used) > maxLookups {
		return nil, fmt.Errorf("the chart makes more than %d different lookups; look up a list instead", maxLookups)
	}
	if !l.canExist(q) {
		return map[string]any{}, nil
	}
	read, answered := l.answers[q]
	if !answered && !slices.Contains(p.guessed, q) {
		p.guessed = append(p.guessed, q)
	}
	p.failure = read.failure
	return l.visible(q).result(q), read.failure
}

// confirm reads the guessed queries. It returns errWrongGuess unless each finds nothing.
func (p *lookupPass) confirm() error {
	if err := p.lookups.read(p.guessed, true); err != nil {
		return err
	}
	for _, q := range p.guessed {
		if read := p.lookups.answers[q]; read.failure != nil || len(read.items) > 0 {
			return errWrongGuess
		}
	}
	return nil
}
