// Package quantities converts quantities, such as 500m and 1.5Gi, to integers and back.
package quantities

import (
	"math/big"
	"regexp"
	"slices"
	"strconv"

	configurator "configurator.dev/sdk"
)

var (
	syntax  = regexp.MustCompile(`^([+-]?(?:\d+\.?\d*|\.\d+))([numkMGTPE]?|[KMGTPE]i|[eE][+-]?\d{1,4})$`)
	decimal = []string{"n", "u", "m", "", "k", "M", "G", "T", "P", "E"}
	binary  = []string{"Ki", "Mi", "Gi", "Ti", "Pi", "Ei"}
)

// Value returns a quantity in whole units, such as bytes. It rounds away from zero, and fails fatally if the quantity is malformed or out
// of range.
func Value(quantity string) (int64, error) { return scaled(quantity, 1) }

// MilliValue works like [Value], but returns thousandths, such as millicores.
func MilliValue(quantity string) (int64, error) { return scaled(quantity, 1000) }

// FormatBinary writes whole units with the largest binary suffix that is exact, as in 1536Mi.
func FormatBinary(units int64) string {
	suffix := ""
	for _, larger := range binary {
		if units != 0 && units%1024 == 0 {
			units, suffix = units/1024, larger
		}
	}
	return strconv.FormatInt(units, 10) + suffix
}

// FormatMilli writes thousandths, as in 1500m or 2.
func FormatMilli(thousandths int64) string {
	if thousandths%1000 == 0 {
		return strconv.FormatInt(thousandths/1000, 10)
	}
	return strconv.FormatInt(thousandths, 10) + "m"
}

func scaled(quantity string, scale int64) (int64, error) {
	if exact := parse(quantity); exact != nil {
		exact.Mul(exact, big.NewRat(scale, 1))
		whole, rest := new(big.Int).QuoRem(exact.Num(), exact.Denom(), new(big.Int))
		if whole.Add(whole, big.NewInt(int64(rest.Sign()))).BitLen() < 64 {
			return whole.Int64(), nil
		}
	}
	return 0, configurator.Fatal("the quantity `" + quantity + "` is malformed or out of range; write it like 500m, 2 or 1.5Gi")
}

// parse returns nil for a malformed quantity.
func parse(quantity string) *big.Rat {
	parts := syntax.FindStringSubmatch(quantity)
	if parts == nil {
		return nil
	}
	exponent := parts[2]
	if index := slices.Index(binary, exponent); index >= 0 {
		exponent = "p" + strconv.Itoa(10*index+10)
	} else if index := slices.Index(decimal, exponent); index >= 0 {
		exponent = "e" + strconv.Itoa(3*index-9)
	}
	exact, _ := new(big.Rat).SetString(parts[1] + exponent)
	return exact
}
