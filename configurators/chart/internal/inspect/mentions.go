package inspect

import (
	"regexp"
	"slices"
	"strings"

	v2 "helm.sh/helm/v4/pkg/chart/v2"
)

// mentions returns the kinds in the text of all templates. It is a hint, because a template can compute a kind.
func mentions(chart *v2.Chart, known kinds) (found []need) {
	apiVersions := regexp.MustCompile(`[a-z0-9-]+(\.[a-z0-9-]+)+/v\d\w*`)
	names := regexp.MustCompile(`[\s"'}]([A-Z]\w*)`)
	lookups := regexp.MustCompile(`lookup +"([\w./-]+)" +"(\w+)"( +\S+ +"")?`)
	add := func(k kind, access string) {
		if next := (need{kind: k, Access: access}); !slices.Contains(found, next) {
			found = append(found, next)
		}
	}
	for _, document := range templateDocuments(chart) {
		var apiVersion, kindLines string
		for line := range strings.Lines(document) {
			switch {
			case strings.HasPrefix(line, "apiVersion:") && apiVersion == "":
				apiVersion = apiVersions.FindString(line)
			case strings.HasPrefix(line, "kind:"):
				code, _, _ := strings.Cut(line, " #")
				kindLines += code
			case strings.Contains(line, "lookup "):
				for _, match := range lookups.FindAllStringSubmatch(line, -1) {
					access := "get"
					if match[3] != "" {
						access = "list"
					}
					add(known.find(match[1], match[2]), access)
				}
			}
		}
		for _, match := range names.FindAllStringSubmatch(kindLines, -1) {
			if apiVersion != "" {
				add(known.find(apiVersion, match[1]), "member")
			} else if i := slices.IndexFunc(known, func(k kind) bool { return k.Kind == match[1] }); i >= 0 {
				add(known[i], "member")
			}
		}
	}
	for _, member := range found {
		if member.Group == rbacGroup && member.Access == "member" {
			role, binds := strings.CutSuffix(member.Kind, "Binding")
			access := "escalate"
			if binds {
				access = "bind"
			}
			add(known.find(rbacGroup+"/v1", role), access)
		}
	}
	return found
}

func templateDocuments(chart *v2.Chart) (documents []string) {
	for _, file := range chart.Templates {
		if !strings.HasPrefix(file.Name, "templates/tests/") && !strings.HasSuffix(file.Name, "NOTES.txt") {
			text := strings.ReplaceAll(string(file.Data), `define "`, "\n---")
			documents = append(documents, strings.Split(text, "\n---")...)
		}
	}
	for _, sub := range chart.Dependencies() {
		documents = append(documents, templateDocuments(sub)...)
	}
	return documents
}
