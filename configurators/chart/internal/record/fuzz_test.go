package record

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"reflect"
	"testing"

	configurator "configurator.dev/sdk"
)

// An intact record survives storing, and any other one is empty. The input serves as the envelope and as its content.
func FuzzRecord(f *testing.F) {
	seed, _ := json.Marshal(with(json.Number("9007199254740993")))
	f.Add(seed)
	f.Add([]byte(`{"record":"2:H4sI","secrets":["a"]}`))
	f.Fuzz(func(t *testing.T, input []byte) {
		if json.Valid(input) {
			checkEnvelope(t, configurator.JSON(input))
		}
		var packed bytes.Buffer
		writer, _ := gzip.NewWriterLevel(&packed, gzip.NoCompression)
		writer.Write(input)
		writer.Close()
		checkEnvelope(t, configurator.JSON(`{"record":"1:`+base64.StdEncoding.EncodeToString(packed.Bytes())+`"}`))
	})
}

func checkEnvelope(t *testing.T, value configurator.JSON) {
	decode := func(value configurator.JSON) Stored { return Decode(`{"version":7,"value":` + value + `}`) }
	stored := decode(value)
	if stored.State != Intact {
		if stored.State == Absent || !reflect.DeepEqual(stored.Record, Record{}) {
			t.Errorf("got %+v", stored)
		}
		return
	}
	write, err := Stored{}.Update("name", stored.Record)
	if err != nil {
		t.Fatal(err)
	}
	again := decode(write.(configurator.SecretOperation).Value.(configurator.JSON))
	want, _ := json.Marshal(stored.Record)
	if got, _ := json.Marshal(again.Record); !bytes.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
