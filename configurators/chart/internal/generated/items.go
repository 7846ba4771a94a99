package generated

import (
	"maps"
	"reflect"
	"slices"
	"strings"
)

// item identifies the element of a list or a map for which a loop draws. A number is a position, and identifies nothing.
type item struct {
	name string
	// texts has its further names, or all strings of an element without a name.
	texts []string
}

func itemOf(element any) (i item) {
	isText := func(text string) bool { return text != "" && !strings.Contains(text, "\n") }
	if text, _ := element.(string); isText(text) {
		return item{name: text}
	}
	fields, _ := element.(map[string]any)
	for _, key := range []string{"username", "user", "login", "name", "owner"} {
		if text, _ := fields[key].(string); isText(text) && i.name == "" && key != "owner" {
			i.name = text
		} else if isText(text) && i.name != "" {
			i.texts = append(i.texts, text)
		}
	}
	for _, key := range []string{"email", "id", "key"} {
		if text, _ := fields[key].(string); isText(text) && i.name == "" {
			i.name = text
		}
	}
	if i.name != "" {
		return i
	}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if text, _ := fields[key].(string); isText(text) {
			i.texts = append(i.texts, text)
		}
	}
	return i
}

// isForItem reports whether a call draws for an element that has an identity.
func (c *call) isForItem() bool {
	return slices.ContainsFunc(c.items, func(i item) bool { return i.name != "" || len(i.texts) > 0 })
}

func (c *call) isNameless() bool {
	return slices.ContainsFunc(c.items, func(i item) bool { return i.name == "" && len(i.texts) > 0 })
}

// servesAnotherItem reports whether a call lands in a key that had its value for another item, as when keys have numbers.
func (c *call) servesAnotherItem() bool {
	return c.origin != nil && c.isForItem() && slices.ContainsFunc(c.places, func(now place) bool {
		return slices.ContainsFunc(c.origin.Places, func(old place) bool { return old.same(now) && old.Word != "" && old.Word != now.Word })
	})
}

// items returns an iterator that a range with this number of variables treats like the collection, and that notes each element.
// If the collection has the positions of the list `counted`, it notes the elements of that list.
func (p *pass) items(variables int, counted, collection any) any {
	all := reflect.ValueOf(collection)
	isMap := all.Kind() == reflect.Map && all.Type().Key() == reflect.TypeFor[string]()
	if !isMap && all.Kind() != reflect.Slice || all.Len() == 0 {
		return collection
	}
	each := func(yield func(any, any) bool) {
		f := p.frame()
		outer := slices.Clip(f.items)
		defer func() { f.items = outer }()
		if !isMap {
			for i := range all.Len() {
				element := all.Index(i).Interface()
				noted := element
				if list, _ := counted.([]any); i < len(list) {
					noted = list[i]
				}
				if f.items = append(outer, itemOf(noted)); !yield(i, element) {
					return
				}
			}
			return
		}
		elements := map[string]any{}
		for key, element := range all.Seq2() {
			elements[key.String()] = element.Interface()
		}
		for _, key := range slices.Sorted(maps.Keys(elements)) {
			if f.items = append(outer, item{name: key}); !yield(key, elements[key]) {
				return
			}
		}
	}
	if variables > 1 {
		return each
	}
	return func(yield func(any) bool) { each(func(_, element any) bool { return yield(element) }) }
}
