package generated

import (
	"path"
	"slices"
	"strings"

	"configurator.dev/chart/internal/manifest"
)

// live has the objects that exist without being known to the state.
type live struct {
	// The objects have the IDs that they have in the survey.
	document
	survey *pass
	// replaced has the calls whose value is new in all fields that show it.
	replaced map[site]bool
}

// readLive reads the objects that have holes, and the configuration that checksums may cover.
func (r *run) readLive(survey *pass) (*live, error) {
	l := &live{survey: survey, replaced: map[site]bool{}}
	if r.Live == nil {
		return l, nil
	}
	objects, names := survey.manifest.Objects, survey.maskedNames()
	isApplied := func(object manifest.Object) bool { return object.ID.Name != "" && (r.Skips == nil || !r.Skips(object)) }
	var ids []manifest.ID
	checksums := false
	for _, f := range survey.secretsFirst() {
		id := f.Object
		if name := survey.field(fieldID{id, namePath}); name != nil && slices.ContainsFunc(name.holes, func(h *hole) bool { return len(h.calls) > 0 }) {
			id.Name = ""
		}
		if isApplied(objects[f.index]) {
			ids, checksums = union(ids, []manifest.ID{id}), checksums || slices.ContainsFunc(f.holes, (*hole).checksum)
		}
	}
	for i, object := range objects {
		if names[i] == "" && isApplied(object) && (isSecret(object.ID) || checksums && isConfig(object.ID)) {
			ids = union(ids, []manifest.ID{object.ID})
		}
	}
	if len(ids) == 0 {
		return l, nil
	}
	found, err := r.Live(ids)
	if err != nil {
		return nil, err
	}
	rendered := map[manifest.ID]bool{}
	for _, object := range objects {
		rendered[object.ID] = true
	}
	// Among several objects that fit a random name, the newest is in use.
	found = slices.SortedStableFunc(slices.Values(found), func(a, b manifest.Object) int {
		return strings.Compare(b.Text("metadata", "creationTimestamp"), a.Text("metadata", "creationTimestamp"))
	})
	for i, object := range objects {
		at := slices.IndexFunc(found, func(other manifest.Object) bool {
			id := other.ID
			if fits, _ := path.Match(strings.ReplaceAll(names[i], masked, "*"), id.Name); fits && !rendered[id] && len(id.Name) == len(object.ID.Name) {
				id.Name = object.ID.Name
			}
			return id == object.ID
		})
		if at >= 0 {
			l.manifest.Objects = append(l.manifest.Objects, manifest.Object{ID: object.ID, Content: found[at].Content})
			found = slices.Delete(found, at, at+1)
		}
	}
	return l, nil
}

// at returns the live field for a field of any pass, or nil.
func (l *live) at(f *field) *field {
	if seen := l.survey.counterpart(f); seen != nil {
		return l.field(seen.fieldID)
	}
	return nil
}

// known reports whether other objects of the release already use a call's draw.
func (l *live) known(c *call) bool {
	seen := l.survey.bySite[c.Site]
	return seen != nil && seen.origin != nil && slices.ContainsFunc(seen.origin.Places, func(at place) bool {
		return l.survey.field(at.fieldID) != nil && l.field(at.fieldID) == nil
	})
}

// recover replaces the planned draws with the values of the live objects.
func (l *live) recover(survey *pass, given map[site]draw) {
	if len(l.manifest.Objects) == 0 {
		return
	}
	values, keys := map[*call]string{}, map[*call]string{}
	for _, f := range survey.secretsFirst() {
		other := l.at(f)
		if other == nil {
			continue
		}
		texts := align(f, other.text)
		for _, h := range f.holes {
			c, text, into := h.plain, collapse(texts[h]), values
			if c == nil {
				continue
			} else if h.key || c.Site.Kind.certificate() {
				text = liveBlock(h, other.text)
			}
			if h.key && c.Site.Kind.certificate() {
				into = keys
			}
			if into[c] == "" {
				into[c] = text
			}
		}
	}
	for _, c := range survey.calls {
		// The state may have the key of a certificate whose live objects lack it.
		stored := c.Site.Kind.certificate() && given[c.Site].Value == values[c]
		if d, ok := c.recovered(values[c], keys[c]); ok && !stored && !l.known(c) {
			given[c.Site] = d
		}
		plain := slices.DeleteFunc(slices.Clone(c.holes), func(h *hole) bool { return h.plain != c })
		l.replaced[c.Site] = len(plain) > 0 && !slices.ContainsFunc(plain, func(h *hole) bool { return l.at(h.field) != nil })
	}
}

// recovered returns the draw with which a call reproduces a live text.
func (c *call) recovered(text, key string) (draw, bool) {
	d := c.draw
	d.value = value{Value: text}
	switch {
	case text == "":
		return d, false
	case c.Site.Kind == kindKey:
		return d, true
	case c.Site.Kind.certificate():
		if d.Key = key; key == "" {
			d.Key = c.Key
		}
		keyIsInput := slices.ContainsFunc(c.inputs, func(input *call) bool { return input.Site.Kind == kindKey })
		return d, parseCertificate(text) != nil && (keyIsInput || !c.showsKey() || d.hasKey())
	case c.Site.Kind == kindHash:
		d.Value, d.Args = hashVersion+text, ""
	case !c.fits(text) && (c.Site.Kind == kindText || c.Site.Kind == kindBytes):
		d.value = value{Value: c.Value}
		if len(c.Value) >= minTraceable {
			d.Pinned = text
		}
		return d, true
	}
	return d, c.fits(d.Value)
}

// liveBlock returns the PEM block that has the position of a hole's block.
func liveBlock(h *hole, text string) string {
	index := slices.IndexFunc(blocksIn(h.field.text, h.key), func(block string) bool { return marker(block) == h.text() })
	if blocks := blocksIn(text, h.key); index >= 0 && index < len(blocks) {
		return blocks[index]
	}
	return ""
}

// passwords returns draws for the live passwords that no call drew, usually because the chart looked
// them up. A call gets one back if its Secret is removed and later returns.
func (l *live) passwords(final *pass) (draws []draw) {
	if len(l.manifest.Objects) == 0 {
		return nil
	}
	for _, f := range final.fields() {
		if other := l.at(f); other == nil || other.text != f.text || !isSecret(f.Object) || !f.inData() || len(f.holes) > 0 {
			continue
		}
		text, at := unstructured.Replace(f.text), []place{{fieldID: f.fieldID}}
		if len(text) < minTraceable || len(text) > 256 || !strings.HasPrefix(f.text, opening) || final.run.stores(text) {
			continue
		}
		d := draw{Site: site{Kind: kindText}, value: value{Value: text}, usage: usage{Places: at}}
		if strings.Trim(text, alphanumeric) != "" {
			inner, _ := unwrap(f.text)
			d.Value, d.Pinned = randomString(alphanumeric, len(text)), collapse(inner)
		}
		draws = append(draws, d)
	}
	return first(draws, maxCalls)
}
