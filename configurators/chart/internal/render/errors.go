package render

import (
	"fmt"
	"regexp"
	"strings"
)

// templateError reduces an error of Helm's engine, which has only text, to a location and the innermost cause.
// It keeps the cause whole, so that the caller can find secrets in it. It drops the column, which marks have moved.
func templateError(err error) error {
	text := err.Error()
	if match := regexp.MustCompile(`(?s)^(?:parse|execution) error (?:at|in) \((.*?(?::\d+)?)(?::\d+)?\): (.*)`).FindStringSubmatch(text); match != nil {
		return fmt.Errorf("%s: %s", match[1], strings.TrimSpace(match[2]))
	}
	// The text of a tpl comes from the values.
	text = regexp.MustCompile(`(?:error during tpl function execution for|cannot parse template) "(?:[^"\\]|\\.)*": (?:template: gotpl:\d+: )?`).ReplaceAllString(text, "")
	frame := regexp.MustCompile(`(?m)(?:template: |^)([^\s:][^\n:]*:\d+):\d+:?\s+executing ".*?" at <(.*?)>:\s+`)
	frames := frame.FindAllStringSubmatchIndex(text, -1)
	if frames == nil {
		return fmt.Errorf("%s", strings.TrimPrefix(text, "template: "))
	}
	first, last := frames[0], frames[len(frames)-1]
	outer := text[first[2]:first[3]]
	inner, cause := outer, strings.Replace(text[last[1]:], ":\ntemplate: ", ": ", 1)
	for _, frame := range frames {
		if location := text[frame[2]:frame[3]]; !strings.HasPrefix(location, "gotpl:") {
			inner = location
		}
	}
	if !strings.HasPrefix(cause, "error calling ") {
		cause = text[last[4]:last[5]] + ": " + cause
	}
	if cause = strings.TrimPrefix(cause, "error calling "); inner != outer {
		cause += " (included from " + outer + ")"
	}
	return fmt.Errorf("%s: %s", inner, cause)
}

// yamlError keeps only the parser's fixed phrases. Others quote parts of the output, such as a password after its first character *.
func yamlError(source string, err error) error {
	if match := regexp.MustCompile(`^yaml: (line \d+): (.*)`).FindStringSubmatch(err.Error()); match != nil {
		return fmt.Errorf("%s: invalid YAML in %s of a rendered document: %s", source, match[1], match[2])
	}
	phrase := regexp.MustCompile(`^[a-zA-Z ]*`).FindString(strings.TrimPrefix(strings.TrimPrefix(err.Error(), "yaml: "), "json: "))
	return fmt.Errorf("%s: invalid YAML in a rendered document: %s; a value may need quotes", source, strings.TrimSpace(phrase))
}
