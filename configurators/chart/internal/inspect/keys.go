package inspect

import (
	"regexp"
	"slices"

	v2 "helm.sh/helm/v4/pkg/chart/v2"
)

var keyFunction = regexp.MustCompile(`\bgen(PrivateKey|CA|SelfSignedCert|SignedCert)\b`)

// generatesKeys reports whether a template of the chart or of a subchart names a function that generates a private key.
func generatesKeys(chart *v2.Chart) bool {
	for _, file := range chart.Templates {
		if keyFunction.Match(file.Data) {
			return true
		}
	}
	return slices.ContainsFunc(chart.Dependencies(), generatesKeys)
}
