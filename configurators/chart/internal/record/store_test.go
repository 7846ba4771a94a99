package record

import (
	"crypto/rand"
	"encoding/json"
	"strings"
	"testing"

	"configurator.dev/chart/internal/manifest"
	configurator "configurator.dev/sdk"
)

func with(value any) Record {
	return Record{Revision: 1, Objects: []manifest.Object{{Content: map[string]any{"value": value}}}}
}

func TestStates(t *testing.T) {
	record := with(json.Number("9007199254740993"))
	write, err := Stored{}.Update("name", record)
	if err != nil {
		t.Fatal(err)
	}
	intact := string(write.(configurator.SecretOperation).Value.(configurator.JSON))
	for value, want := range map[string]State{
		intact:                                   Intact,
		strings.Replace(intact, `"2:`, `"3:`, 1): Newer,
		intact[:len(intact)-10] + `"}`:           Damaged,
		strings.Replace(intact, `"2:`, `"x:`, 1): Damaged,
		`"text"`:                                 Damaged,
		`{}`:                                     Damaged,
	} {
		stored := Decode(configurator.JSON(`{"version":7,"value":` + value + `}`))
		write, err := stored.Update("name", record)
		if stored.State != want || err != nil || (write == nil) != (want == Intact) || write != nil && *write.(configurator.SecretOperation).Version != 7 {
			t.Errorf("%s: got the state %d and the write %v, %v", value, stored.State, write, err)
		}
	}
}

func TestARecordMustFitTheStore(t *testing.T) {
	noise := make([]byte, maxStored)
	rand.Read(noise)
	if _, err := (Stored{}).Update("name", with(noise)); err == nil || !strings.Contains(err.Error(), "too large") {
		t.Errorf("got %v", err)
	}
}
