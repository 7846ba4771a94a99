package generated

import (
	"cmp"
	"maps"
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
	// found has the calls of the survey for which a field has a value.
	found map[*call]bool
	// previous has the fields that come from the previous objects, and moved those that a person has given to another key.
	previous, moved map[fieldID]bool
	// unclear has the keys in which the end of a provided password is in doubt.
	unclear []Key
}

// add makes a text the live content of a field.
func (l *live) add(id fieldID, text string) {
	if l.field(id) == nil {
		f := &field{fieldID: id, text: text}
		l.all, l.byID[id] = append(l.all, f), []*field{f}
	}
}

func (r *run) readLive(survey *pass) (_ *live, err error) {
	l := &live{survey: survey, replaced: map[site]bool{}, found: map[*call]bool{}, previous: map[fieldID]bool{}, moved: map[fieldID]bool{}}
	if r.Live != nil {
		l.manifest.Objects, err = r.liveObjects(survey)
	}
	// The state knows the previous objects.
	known := document{manifest: manifest.Manifest{Objects: slices.Clone(l.manifest.Objects)}}
	l.manifest.Objects = slices.DeleteFunc(l.manifest.Objects, func(live manifest.Object) bool { return r.previous.has(live.ID) })
	for _, from := range l.fields() {
		for _, to := range survey.secretsFirst() {
			if r.moves(to.fieldID, from.fieldID) {
				l.add(to.fieldID, from.text)
				l.moved[from.fieldID] = true
			}
		}
	}
	for _, f := range survey.secretsFirst() {
		// Nothing but their order shows whose values such a text has, and the items may have changed.
		if other := l.field(f.fieldID); other != nil && r.Origin == Different && !l.moved[f.fieldID] && len(f.holes) > 1 && slices.ContainsFunc(f.holes, (*hole).lacksItsName) {
			other.text = "\n" + masked
		}
	}
	l.addPrevious(r)
	l.addProvided(r, &known)
	return l, err
}

// addProvided takes the text of each key of a Secret in which a draw follows a password of the values or of the chart.
func (l *live) addProvided(r *run, known *document) {
	lost := (&review{run: r, survey: l.survey, final: l.survey, live: l}).lost()
	for _, f := range l.survey.secretsFirst() {
		old := r.previous.field(f.fieldID)
		if old == nil && r.previous.has(f.Object) {
			// An earlier release may have left this key in the Secret.
			old = known.field(f.fieldID)
		}
		// The text of a draw that leaves is no password for another place.
		if old == nil || !f.inSecret() || slices.ContainsFunc(lost, func(at place) bool { return at.fieldID == f.fieldID }) {
			continue
		}
		// A failed hook may have kept the previous text from reaching the Secret.
		text := cmp.Or(known.field(f.fieldID), old).text
		found := align(f, text)
		maps.DeleteFunc(found, func(h *hole, word string) bool {
			return word == "" || !h.lasting() || r.hadDraw(h) || len(f.holes) > 1 && h.lacksItsName()
		})
		if slices.ContainsFunc(f.holes, func(h *hole) bool { return found[h] != "" && !h.endsAlike(text, found[h]) }) {
			l.unclear = append(l.unclear, f.key())
		} else if len(found) > 0 {
			l.add(f.fieldID, text)
			l.previous[f.fieldID] = true
		}
	}
}

// endsAlike reports whether the character after a hole occurs as often in the rest of both lines. Otherwise the word may be cut short.
func (h *hole) endsAlike(other, word string) bool {
	_, theirs, _ := strings.Cut(other, word)
	theirs, _, _ = strings.Cut(unstructured.Replace(theirs), "\n")
	ours, _, _ := strings.Cut(unstructured.Replace(h.field.text[h.end:]), "\n")
	return ours == "" || strings.Count(ours, ours[:1]) == strings.Count(theirs, ours[:1])
}

func (h *hole) lacksItsName() bool {
	return slices.ContainsFunc(h.calls, func(c *call) bool {
		return len(c.items) > 0 && !strings.Contains(h.field.Object.Name+h.field.Path+h.field.text, c.items[len(c.items)-1].name)
	})
}

// liveObjects reads the objects that have holes, and the configuration that checksums may cover.
func (r *run) liveObjects(survey *pass) (live []manifest.Object, err error) {
	objects, names := survey.manifest.Objects, survey.maskedNames()
	isApplied := func(object manifest.Object) bool {
		return object.ID.Name != "" && !isOfEvent(object) && (r.Skips == nil || !r.Skips(object))
	}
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
		return nil, nil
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
			live = append(live, manifest.Object{ID: object.ID, Content: found[at].Content})
			found = slices.Delete(found, at, at+1)
		}
	}
	return live, nil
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
	return seen != nil && seen.origin != nil && slices.ContainsFunc(slices.Concat(seen.origin.Places, seen.origin.Former), func(at place) bool {
		return l.survey.field(at.fieldID) != nil && (l.field(at.fieldID) == nil || l.previous[at.fieldID] && slices.Contains(seen.origin.Places, at))
	})
}

// recover replaces the planned draws with the values of the live objects.
func (l *live) recover(survey *pass, given map[site]draw) {
	if len(l.fields()) == 0 {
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
			for _, c := range h.calls {
				// A hash counts only for a value that appears nowhere else.
				isValue := h.plain == c || len(h.places) > 0 && !slices.ContainsFunc(c.holes, func(other *hole) bool { return other.plain == c })
				l.found[c] = l.found[c] || isValue && texts[h] != ""
			}
			into := values
			if h.plain == nil {
				continue
			} else if h.key && h.plain.Site.Kind.certificate() {
				into = keys
			}
			if into[h.plain] == "" {
				into[h.plain] = collapse(texts[h])
			}
		}
	}
	for _, c := range survey.calls {
		// The state may know more about a value, such as the key of a certificate.
		stored := slices.IndexFunc(survey.run.State.Draws, func(d draw) bool {
			return d.Site.Kind == c.Site.Kind && values[c] != "" && slices.Contains([]string{d.Value, d.Pinned, d.Superseded, marker(d.Value)}, values[c])
		})
		isDue := survey.run.NewRevision && survey.run.Origin < Alike && c.volatile()
		switch d, ok := c.recovered(values[c], keys[c]); {
		case l.known(c), isDue:
		case stored >= 0 && (keys[c] == "" || survey.run.State.Draws[stored].hasKey()):
			c.origin = &survey.run.State.Draws[stored]
			given[c.Site] = *c.origin
		case ok:
			given[c.Site] = d
		}
		plain := slices.DeleteFunc(slices.Clone(c.holes), func(h *hole) bool { return h.plain != c })
		l.replaced[c.Site] = isDue || len(plain) > 0 && !slices.ContainsFunc(plain, func(h *hole) bool { return l.at(h.field) != nil })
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
	case !c.fits(text) && c.Site.Kind.text():
		d.value = value{Value: c.Value}
		if len(c.Value) >= minTraceable {
			d.Pinned = text
		}
		return d, true
	}
	return d, c.fits(d.Value)
}

// passwords returns draws for the live passwords that no call drew, usually because the chart looked
// them up. A call gets one back if its Secret is removed and later returns.
func (l *live) passwords(final *pass) (draws []draw) {
	if len(l.manifest.Objects) == 0 {
		return nil
	}
	for _, f := range final.fields() {
		if other := l.at(f); other == nil || other.text != f.text || !f.inSecret() || len(f.holes) > 0 {
			continue
		}
		if text := unstructured.Replace(f.text); len(text) >= minTraceable && len(text) <= 256 && strings.HasPrefix(f.text, opening) && !final.run.stores(text) {
			draws = append(draws, password(f.fieldID, f.text))
		}
	}
	return first(draws, maxCalls)
}

// password returns a draw for the expanded content of a Secret's key.
func password(id fieldID, content string) draw {
	text := unstructured.Replace(content)
	d := draw{Site: site{Kind: kindText}, value: value{Value: text}, usage: usage{Places: []place{{fieldID: id}}, LookedUp: true}}
	if strings.Trim(text, alphanumeric) != "" {
		inner, _ := unwrap(content)
		d.Value, d.Pinned = randomString(alphanumeric, max(len(text), minTraceable)), collapse(inner)
	}
	return d
}
