package generated

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"
)

// Mark returns a template with actions that tell [Render] which file and statement is executing.
// They print nothing and move no line. The name is the full path, as in .Template.Name.
func Mark(name string, source []byte) []byte {
	text := markStatements(string(source))
	// An appended action would change the meaning of such a file, or its syntax error.
	unclosed := strings.HasSuffix(text, "{") || strings.LastIndex(text, "{{") > strings.LastIndex(text, "}}")
	if unclosed || strings.HasPrefix(path.Base(name), "_") {
		return []byte(text)
	}
	return fmt.Appendf(nil, "{{_enter %q %t}}%s{{_leave}}", name, strings.Contains(text, "range "), text)
}

// IgnoreMarks returns the functions that a marked template needs outside of [Render].
func IgnoreMarks() template.FuncMap {
	ignore := func(...any) string { return "" }
	return template.FuncMap{"_enter": ignore, "_leave": ignore, "_loop": ignore, "_at": ignore, "_items": func(_ int, _, all any) any { return all }}
}

// reach tells how well a statement identifies a draw.
type reach string

const (
	// unique is a statement that runs at most once in its file, and looks like no other.
	unique reach = "unique"
	// shared is a statement that may serve several fields, as in a named template.
	shared reach = "shared"
	// repeated is a statement that may run for each item of a list.
	repeated reach = "repeated"
)

func isDrawing(function string) bool {
	switch function {
	case "randAlphaNum", "randAlpha", "randNumeric", "randAscii", "randBytes", "randInt", "uuidv4", "shuffle",
		"genPrivateKey", "genCA", "genCAWithKey", "genSelfSignedCert", "genSelfSignedCertWithKey", "genSignedCert", "genSignedCertWithKey",
		"htpasswd", "bcrypt", "encryptAES", "now":
		return true
	}
	return false
}

// mayDraw spares most templates a second parse.
func mayDraw(text string) bool {
	start := 0
	for i := range len(text) {
		if !isWord(text[i]) {
			if isDrawing(text[start:i]) || text[start:i] == "range" {
				return true
			}
			start = i + 1
		}
	}
	return false
}

// statement is an action that draws. Without a label, it is a mark of a loop.
type statement struct {
	offset int
	mark   string
	label  string
	reach  reach
	draws  int
}

func markStatements(text string) string {
	if !mayDraw(text) {
		return text
	}
	trees := map[string]*parse.Tree{}
	file := parse.New("")
	file.Mode = parse.SkipFuncCheck | parse.ParseComments
	if _, err := file.Parse(text, "", "", trees); err != nil {
		return text // Helm reports the error.
	}
	var all []statement
	total, seen := map[string]int{}, map[string]int{}
	for name, tree := range trees {
		all = append(all, statements(text, name, tree.Root, unique)...)
	}
	slices.SortFunc(all, func(a, b statement) int { return cmp.Compare(a.offset, b.offset) })
	for _, s := range all {
		total[s.label]++
	}
	// A mark takes over the opening delimiter of its statement, which may trim space.
	var out []byte
	done := 0
	for _, s := range all {
		out, done = append(out, text[done:s.offset]...), s.offset
		if s.label == "" {
			out = append(out, s.mark...)
			continue
		}
		if total[s.label] > 1 && s.reach == unique {
			s.reach = shared
		}
		seen[s.label]++
		out = fmt.Appendf(out, "_at %q %q %d}}{{", fmt.Sprint(s.label, "#", seen[s.label]), s.reach, s.draws)
	}
	return string(out) + text[done:]
}

// statements labels each action that draws with the variable that it sets, or else with a digest of its line.
func statements(text, define string, list *parse.ListNode, within reach) (found []statement) {
	if list == nil {
		return nil
	}
	if define != "" && within == unique {
		within = shared
	}
	branches := func(node parse.BranchNode, within reach) []statement {
		return append(statements(text, define, node.List, within), statements(text, define, node.ElseList, within)...)
	}
	for _, node := range list.Nodes {
		offset := int(node.Position())
		switch node := node.(type) {
		case *parse.IfNode:
			found = append(found, branches(node.BranchNode, within)...)
		case *parse.WithNode:
			found = append(found, branches(node.BranchNode, within)...)
		case *parse.RangeNode:
			inner := branches(node.BranchNode, repeated)
			if slices.ContainsFunc(inner, func(s statement) bool { return s.label != "" }) {
				found = append(found, statement{offset: strings.LastIndex(text[:offset], "range"), mark: "_loop}}{{"})
			}
			// Any loop may include a template that draws.
			end := strings.TrimSuffix(text[:strings.LastIndex(text[:node.List.Pos], "}}")], "-")
			mark := fmt.Sprintf(" | _items %d %s ", len(node.Pipe.Decl), counted(node.Pipe))
			found = append(append(found, inner...), statement{offset: len(end), mark: mark})
		case *parse.ActionNode:
			if draws := countDraws(node.Pipe); draws > 0 {
				label := digest(strings.TrimSpace(text[lineAt(text, offset).start:offset]), node.String())
				if len(node.Pipe.Decl) > 0 {
					label = node.Pipe.Decl[0].String()
				}
				found = append(found, statement{offset, "", define + label, within, draws})
			}
		}
	}
	return found
}

var positions = regexp.MustCompile(`(?:^|= )(?:until \(len ([$.\w]+)\)|len ([$.\w]+) \| until)$`)

// counted returns the list over whose positions a loop runs, as in `until (len .Values.users)`, or else an empty text.
func counted(pipe *parse.PipeNode) string {
	if found := positions.FindStringSubmatch(pipe.String()); found != nil {
		return found[1] + found[2]
	}
	return `""`
}

func countDraws(node parse.Node) (count int) {
	switch node := node.(type) {
	case *parse.PipeNode:
		for _, command := range node.Cmds {
			for _, argument := range command.Args {
				count += countDraws(argument)
			}
		}
	case *parse.ChainNode:
		return countDraws(node.Node)
	case *parse.IdentifierNode:
		if isDrawing(node.Ident) {
			return 1
		}
	}
	return count
}
