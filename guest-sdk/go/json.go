package configurator

import (
	"encoding/json"
	"fmt"
	"strings"
)

// JSON is a document as JSON text. The empty string means that the document is absent.
//
// You can read it in two ways. [JSON.Read] parses it into a value, like encoding/json. [JSON.At] scans the text in place, which is much
// faster and is enough if you need only a few fields:
//
//	name := object.At("metadata", "name").Text()
type JSON string

// Read parses the document into a value, like encoding/json. Numbers that are parsed into an interface keep their digits, as [json.Number].
//
// It returns a fatal [HandlerError] if the document does not fit the value.
func (j JSON) Read(into any) error { return j.read(into, "the document") }

func (j JSON) read(into any, subject string) error {
	decoder := json.NewDecoder(strings.NewReader(string(j)))
	decoder.UseNumber()
	if err := decoder.Decode(into); err != nil {
		return Fatal(fmt.Sprintf("cannot read %s as %T: %s", subject, into, err))
	}
	return nil
}

// At returns the value at this path of names, starting from the outermost object. Without names, it returns the whole document. The value
// is absent if a name is missing. If an object has duplicate names, the last one wins, as in Read.
func (j JSON) At(path ...string) Value {
	text := string(j)
	return Value{text[skipSpace(text, 0):]}.At(path...)
}

// UnmarshalJSON keeps the text unchanged, so that a struct field can have the type JSON.
func (j *JSON) UnmarshalJSON(text []byte) error {
	*j = JSON(text)
	return nil
}

// MarshalJSON returns the text, or null if it is empty.
func (j JSON) MarshalJSON() ([]byte, error) {
	if j == "" {
		return []byte("null"), nil
	}
	return []byte(j), nil
}
