package configurator

import (
	"slices"
	"strings"
)

// Link returns the first link of the Link headers with this relation, such as next, or an empty string. See also http.Follow.
func (r *HTTPResponse) Link(relation string) string {
	for _, header := range r.Headers {
		if header[0] != "link" {
			continue
		}
		target := ""
		for _, part := range linkParts(header[1]) {
			name, value, _ := strings.Cut(strings.ToLower(part), "=")
			if strings.HasPrefix(part, "<") {
				target = strings.Trim(part, "<>")
			} else if strings.TrimSpace(name) == "rel" {
				if target != "" && slices.Contains(strings.Fields(strings.ReplaceAll(value, `"`, " ")), strings.ToLower(relation)) {
					return target
				}
				target = ""
			}
		}
	}
	return ""
}

// linkParts splits a Link header at the commas and semicolons outside of <…> and quotes.
func linkParts(header string) (parts []string) {
	start, closer := 0, byte(0)
	for at := 0; at < len(header); at++ {
		switch char := header[at]; {
		case closer == '"' && char == '\\':
			at++
		case char == closer:
			closer = 0
		case closer != 0:
		case char == '<':
			closer = '>'
		case char == '"':
			closer = '"'
		case char == ',' || char == ';':
			parts, start = append(parts, strings.TrimSpace(header[start:at])), at+1
		}
	}
	return append(parts, strings.TrimSpace(header[start:]))
}
