// Package version parses the cluster's version for .Capabilities.KubeVersion.
package version

import (
	"fmt"
	"regexp"
	"strconv"
)

type Version struct {
	numbers      string
	major, minor uint
}

var leadingNumbers = regexp.MustCompile(`^\s*v?((\d{1,9})\.(\d{1,9})(?:\.\d+)*)`)

// ParseGeneric reads two or more numbers and drops what follows, such as "-gke.1245000".
func ParseGeneric(text string) (*Version, error) {
	match := leadingNumbers.FindStringSubmatch(text)
	if match == nil {
		return nil, fmt.Errorf("%q is not a version such as v1.33.4", text)
	}
	// The pattern admits only numbers that fit.
	major, _ := strconv.Atoi(match[2])
	minor, _ := strconv.Atoi(match[3])
	return &Version{match[1], uint(major), uint(minor)}, nil
}

func (v *Version) Major() uint    { return v.major }
func (v *Version) Minor() uint    { return v.minor }
func (v *Version) String() string { return v.numbers }
