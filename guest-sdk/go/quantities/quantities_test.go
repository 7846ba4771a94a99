package quantities

import (
	"slices"
	"testing"
)

func TestQuantitiesAreExactAndRoundAwayFromZero(t *testing.T) {
	for text, want := range map[string][2]int64{
		"0": {0, 0}, "010": {10, 10_000}, "2.007": {3, 2007}, "-1500m": {-2, -1500}, "+.5Ki": {512, 512_000},
		"1.k": {1000, 1e6}, "1E3": {1000, 1e6}, "1n": {1, 1}, "1e-99": {1, 1},
	} {
		units, _ := Value(text)
		if thousandths, err := MilliValue(text); err != nil || want != [2]int64{units, thousandths} {
			t.Error(text, units, thousandths, err)
		}
	}
}

func TestMalformedAndHugeQuantitiesAreRefused(t *testing.T) {
	for _, text := range []string{"", ".", "Gi", "1K", "1GB", "1 Gi", "1\n", "1.2.3", "--1", "1e", "٣", "8Ei", "1e999999999"} {
		if units, err := Value(text); err == nil {
			t.Error(text, units)
		}
	}
}

func TestFormattingIsExact(t *testing.T) {
	got := []string{FormatBinary(0), FormatBinary(1000), FormatBinary(-2048), FormatBinary(1536 << 20), FormatMilli(-1500), FormatMilli(2000)}
	if !slices.Equal(got, []string{"0", "1000", "-2Ki", "1536Mi", "-1500m", "2"}) {
		t.Error(got)
	}
}
