package record

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"

	configurator "configurator.dev/sdk"
	"configurator.dev/sdk/secretstore"
)

const (
	// format changes whenever an earlier host would misread a record.
	format = 2
	// maxStored is the limit of the secret store.
	maxStored = 1 << 20
	maxPlain  = 32 << 20
)

// State tells what the store has for a release.
type State int

// The states. A later release of the host has written a Newer record.
const (
	Absent State = iota
	Intact
	Damaged
	Newer
)

// Stored is a record as a run has read it.
type Stored struct {
	State   State
	Version uint64
	// Record is empty unless it is Intact.
	Record Record

	plain []byte
}

type envelope struct {
	// Record is the format, a colon, and gzipped JSON in base64.
	Record  string   `json:"record"`
	Secrets []string `json:"secrets,omitempty"`
}

// Decode reads the store's response to a get, which is empty for an absent secret.
func Decode(secret configurator.JSON) Stored {
	if secret == "" {
		return Stored{}
	}
	stored := Stored{State: Damaged, Version: uint64(secret.At("version").Int())}
	var value envelope
	if secret.At("value").Read(&value) != nil {
		return stored
	}
	prefix, packed, _ := strings.Cut(value.Record, ":")
	number, _ := strconv.Atoi(prefix)
	if number > format {
		stored.State = Newer
		return stored
	}
	record := Record{Secrets: value.Secrets}
	plain, err := Unpack(packed)
	if number < 1 || err != nil || configurator.JSON(plain).Read(&record) != nil || record.Revision < 1 {
		return stored
	}
	return Stored{Intact, stored.Version, record, plain}
}

// Unpack decodes gzipped data in base64, which is also the form of Helm's own records.
func Unpack(text string) ([]byte, error) {
	reader, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(text)))
	if err != nil {
		return nil, err
	}
	plain, err := io.ReadAll(io.LimitReader(reader, maxPlain+1))
	if len(plain) > maxPlain {
		return nil, errors.New("it has more than 32 MiB")
	}
	return plain, err
}

// Update returns the write that replaces this version of the record, or nil if nothing changes.
func (s Stored) Update(name secretstore.Secret, record Record) (configurator.Operation, error) {
	// This is cheap, because an unchanged record shares its objects with the stored one.
	if reflect.DeepEqual(s.Record, record) {
		return nil, nil
	}
	plain, err := json.Marshal(record)
	if err != nil || bytes.Equal(plain, s.plain) {
		return nil, err
	}
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	_, err = writer.Write(plain)
	if err := errors.Join(err, writer.Close()); err != nil {
		return nil, err
	}
	value, err := json.Marshal(envelope{strconv.Itoa(format) + ":" + base64.StdEncoding.EncodeToString(packed.Bytes()), record.Secrets})
	if len(value) > maxStored || len(plain) > maxPlain {
		return nil, fmt.Errorf("the release is too large: its record has %d KiB, or %d KiB compressed, and the limits are %d and %d; "+
			"turn parts of the chart off, or move its CustomResourceDefinitions to crds/", len(plain)>>10, len(value)>>10, maxPlain>>10, maxStored>>10)
	}
	return name.UpdateWith(s.Version, configurator.JSON(value)), err
}
