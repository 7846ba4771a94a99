package generated

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"
)

// maxCalls bounds the draws of one render.
const maxCalls = 2048

// plan has the inputs of a pass.
type plan struct {
	given map[site]draw
	twins map[site]site
	// needed has the calls for which a draft is not enough. Only the final pass has it.
	needed map[site]bool
	// frozen uses the given draws even if they no longer suit the arguments.
	frozen bool
}

func (p plan) needs(at site) bool { return p.needed[at] || p.needed != nil && at.Kind == kindHash }

// pass is one execution of the chart's templates.
type pass struct {
	plan
	document
	run    *run
	calls  []*call
	bySite map[site]*call
	forms  forms
	frames []*frame
	files  map[string]bool
	// loops is the number of loops around draws that have started.
	loops int
	// lacking has the keys and authorities that must be generated before a certificate can be.
	lacking []site
	// substitutes has the replacements that will follow the render, as pairs.
	substitutes []string
}

// frame is one execution of a file. Each counts its calls from zero, so a file that is included for
// its checksum gets the same draws as the file itself.
type frame struct {
	file    string
	hasLoop bool
	current statement
	counts  map[site]int
	calls   []*call
	// items has the current element of each loop, with the outermost first.
	items []item
}

// call is a draw within a pass.
type call struct {
	draw
	// alphabet has the characters of a simple draw.
	alphabet string
	// other is a different valid value of a simple draw.
	other string
	loop  int
	items []item
	holes []*hole
	// own has the places that the call shares with no other call of its kind.
	places, own []place
	// origin is the stored draw that belongs to this call.
	origin *draw
	// inputs are the draws that went into a hash or a certificate.
	inputs []*call
}

func (r *run) pass(next plan) (*pass, error) {
	p := &pass{plan: next, run: r, bySite: map[site]*call{}, files: map[string]bool{}}
	p.substitutes = substitutes(slices.Concat(slices.Collect(maps.Values(next.given)), r.State.Draws))
	p.enter("", false)
	funcs := template.FuncMap{
		"_enter": p.enter,
		"_leave": func() string { p.frames = p.frames[:max(1, len(p.frames)-1)]; return "" },
		"_items": p.items,
		"_loop":  func() string { p.loops++; return "" },
		"_at": func(label, within string, draws int) string {
			if label != "" {
				p.frame().current = statement{label: label, reach: reach(within), draws: draws}
			}
			return ""
		},
	}
	for _, more := range []template.FuncMap{p.randomFuncs(), p.timeFuncs(), p.saltedFuncs(), p.certificateFuncs(), p.tracingFuncs()} {
		maps.Copy(funcs, more)
	}
	var err error
	if p.manifest, err = r.render(funcs); err != nil {
		for _, c := range p.calls {
			r.failed = append(r.failed, c.draw)
		}
		return nil, err
	}
	if !p.frozen && (len(p.calls) > 0 || r.Live != nil) {
		p.trace()
	}
	return p, nil
}

func (p *pass) enter(file string, hasLoop bool) string {
	p.files[file] = true
	p.frames = append(p.frames, &frame{file: file, hasLoop: hasLoop, counts: map[site]int{}})
	return ""
}

func (p *pass) frame() *frame { return p.frames[len(p.frames)-1] }

// draw registers a call. It gets the planned value if that suits it. Otherwise generate sets the
// value, and finds the unsuitable one, if any, in the call.
func (p *pass) draw(of kind, args string, inputs []*call, suits func(draw) bool, generate func(*call) error) (*call, error) {
	f := p.frame()
	at, within := site{File: f.file, Kind: of}, shared
	if f.current.draws > 0 {
		f.current.draws--
		at.Statement, within = f.current.label, f.current.reach
	}
	if within == shared && f.hasLoop {
		within = repeated
	}
	f.counts[at]++
	at.Count = f.counts[at] - 1
	if original, ok := p.twins[at]; ok {
		at = original
	}
	for p.bySite[at] != nil && p.bySite[at].Args != args {
		at.Count += maxCalls
	}
	c := p.bySite[at]
	if c == nil {
		if len(p.calls) == maxCalls {
			return nil, fmt.Errorf("the chart generates more than %d values; provide some of them as values", maxCalls)
		}
		given, ok := p.given[at]
		c = &call{draw: draw{Site: at, Reach: within, Args: args, value: given.value}, loop: p.loops, items: f.items, inputs: inputs}
		if !ok || !p.frozen && (given.Draft && p.needs(at) || !suits(given)) {
			if err := generate(c); err != nil {
				return nil, err
			}
		}
		p.calls, p.bySite[at] = append(p.calls, c), c
		p.forms.addCall(c)
	}
	f.calls = append(f.calls, c)
	return c, nil
}

// volatile reports whether the purpose of a draw is to differ in each revision.
func (c *call) volatile() bool {
	holes := slices.DeleteFunc(slices.Clone(c.holes), (*hole).checksum)
	if len(holes) == 0 {
		// Such a time is compared with another, or appears only in the notes.
		return c.Site.Kind == kindTime && len(c.holes) == 0
	}
	namesJob := slices.ContainsFunc(holes, func(h *hole) bool { return h.field.namesJob() })
	return c.Site.Kind.simple() && !slices.ContainsFunc(holes, func(h *hole) bool {
		return h.field.guardsData() || !namesJob && !h.field.isOfEvent && !h.field.inPodMetadata()
	})
}

// traced reports whether a search has found the draw outside of checksums.
func (c *call) traced() bool {
	return slices.ContainsFunc(c.holes, func(h *hole) bool { return !h.probed && !h.checksum() })
}

// public reports whether the draw is in the name of an object.
func (c *call) public() bool {
	return slices.ContainsFunc(c.holes, func(h *hole) bool { return h.field.Path == namePath && h.sum == "" })
}

// stale reports whether the chart now asks for a random text of another length.
func (c *call) stale() bool {
	return c.origin != nil && c.Site.Kind.text() && c.origin.Args != "" && c.origin.Pinned == "" && len(c.origin.Value) != len(c.Value)
}

func (c *call) showsKey() bool {
	return slices.ContainsFunc(c.holes, func(h *hole) bool { return h.plain == c && h.key })
}

// shows reports whether a stored draw is still in one of its fields, as when the chart looks it up.
func (p *pass) shows(d *draw) bool {
	return slices.ContainsFunc(d.Places, func(at place) bool {
		f := p.field(at.fieldID)
		return f != nil && slices.ContainsFunc([]string{d.Value, d.Pinned, d.Superseded}, func(text string) bool {
			return len(text) >= minTraceable && strings.Contains(f.text, expand(marker(text)))
		})
	})
}

// layout returns a digest of where a call's value appears, and of the content of the probed fields.
func (p *pass) layout(c *call, probed []fieldID) string {
	var parts []any
	for _, h := range c.holes {
		if !h.probed {
			parts = append(parts, h.traced)
		}
	}
	for _, id := range probed {
		if f := p.field(id); f != nil {
			parts = append(parts, f.text, c.items)
		}
	}
	// A lookup may keep the probed fields as they are, while the call site serves a new field.
	if len(probed) > 0 {
		parts = append(parts, len(p.calls))
		for _, f := range p.fields() {
			if f.inSecret() {
				parts = append(parts, f.fieldID)
			}
		}
	}
	return digest(parts...)
}
