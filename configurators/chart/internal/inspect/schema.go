package inspect

import (
	"encoding/json"
	"math/big"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

const (
	// maxSchemaSize keeps a CRD within the 256 KiB of the annotation in which `kubectl apply` stores it.
	maxSchemaSize = 240 << 10
	// maxNodes ends the expansion of references, which can grow exponentially. So many nodes exceed maxSchemaSize anyway.
	maxNodes = 10_000
	maxDepth = 16

	preserveUnknown = "x-kubernetes-preserve-unknown-fields"
)

type node = map[string]any

// specSchema returns a structural schema that accepts and keeps all values that Helm accepts with this schema, which may be nil.
//
// Helm validates the merged values, and the server sees only a spec. The result therefore has no defaults, requires nothing that a default
// can supply, and allows null, which removes a default. A schema that is too large loses its descriptions, and then its deepest levels.
func specSchema(values *jsonschema.Schema) node {
	for depth := maxDepth; depth > 0; depth-- {
		for _, describes := range []bool{true, false} {
			c := converter{maxDepth: depth, describes: describes}
			spec := c.convert([]*jsonschema.Schema{values}, position{})
			if text, err := json.Marshal(spec); err == nil && c.nodes <= maxNodes && len(text) <= maxSchemaSize {
				return spec
			}
		}
	}
	return specSchema(nil)
}

type converter struct {
	maxDepth  int
	describes bool
	nodes     int
}

type position struct {
	depth int
	// inList is true below a list. Helm replaces a list whole, so no default completes its items.
	inList    bool
	ancestors []*jsonschema.Schema
}

// convert returns the node for a value that must satisfy all schemas. Omitting a constraint is always safe.
func (c *converter) convert(schemas []*jsonschema.Schema, at position) node {
	result := node{"nullable": true}
	var parts []*jsonschema.Schema
	if c.nodes++; c.nodes <= maxNodes && at.depth <= c.maxDepth {
		parts = conjuncts(schemas, at.ancestors)
	}
	for _, part := range slices.Backward(parts) {
		if c.describes && part.Description != "" {
			result["description"] = strings.Join(strings.Fields(part.Description), " ")
		}
	}
	kind := typeOf(parts)
	if at.depth == 0 {
		kind = "object"
	}
	below := position{at.depth + 1, at.inList || kind == "array", slices.Concat(at.ancestors, parts)}
	switch kind {
	case "":
		result[preserveUnknown] = true
		return result
	case "integer string":
		result["x-kubernetes-int-or-string"] = true
		return result
	case "object":
		c.addFields(result, parts, below)
	case "array":
		c.addItems(result, parts, below)
	default:
		for _, part := range parts {
			addScalarRules(result, kind, part)
		}
	}
	result["type"] = kind
	return result
}

func (c *converter) addFields(result node, parts []*jsonschema.Schema, below position) {
	named := map[string][]*jsonschema.Schema{}
	var others []*jsonschema.Schema
	for _, part := range parts {
		for name, field := range part.Properties {
			// The parent's global values override those of a subchart.
			if name == "global" && below.depth > 1 {
				field = nil
			}
			named[name] = append(named[name], field)
		}
		if other, ok := part.AdditionalProperties.(*jsonschema.Schema); ok && len(part.PatternProperties) == 0 {
			others = append(others, other)
		}
		if below.inList && len(part.Required) > 0 {
			result["required"] = part.Required
		}
	}
	// A node cannot have both kinds of properties, and the spec always has valuesFrom.
	if len(named) == 0 && len(others) > 0 && below.depth > 1 {
		result["additionalProperties"] = c.convert(others, below)
		return
	}
	result[preserveUnknown] = true
	if len(named) > 0 && below.depth <= c.maxDepth {
		properties := node{}
		for name, field := range named {
			properties[name] = c.convert(field, below)
		}
		result["properties"] = properties
	}
}

func (c *converter) addItems(result node, parts []*jsonschema.Schema, below position) {
	var items []*jsonschema.Schema
	for _, part := range parts {
		if each, ok := part.Items.(*jsonschema.Schema); ok {
			items = append(items, each)
		} else if len(part.PrefixItems) == 0 {
			items = append(items, part.Items2020)
		}
		addCount(result, "minItems", part.MinItems)
		addCount(result, "maxItems", part.MaxItems)
	}
	result["items"] = c.convert(items, below)
}

// addScalarRules omits format and multipleOf, which the server checks differently than Helm.
func addScalarRules(result node, kind string, part *jsonschema.Schema) {
	if part.Enum != nil {
		allowed := slices.DeleteFunc(slices.Clone(part.Enum.Values), func(value any) bool { return value == nil })
		if len(allowed) > 0 && !slices.ContainsFunc(allowed, func(value any) bool { return scalarType(value) != kind }) {
			// The server refuses null for a direct enum, even one that lists it.
			result["allOf"] = []node{{"enum": allowed}}
		}
	}
	switch kind {
	case "string":
		addCount(result, "minLength", part.MinLength)
		addCount(result, "maxLength", part.MaxLength)
		if part.Pattern != nil && isSmall(part.Pattern.String()) {
			result["pattern"] = part.Pattern.String()
		}
	case "integer", "number":
		addBound(result, "minimum", part.ExclusiveMinimum, part.Minimum)
		addBound(result, "maximum", part.ExclusiveMaximum, part.Maximum)
	}
}

// isSmall reports whether the embedded API compiles a pattern. Its limit counts states, and a range beyond ASCII needs many of them.
func isSmall(pattern string) bool {
	const maxStates, statesPerWideBound = 4000, 10
	parsed, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return false
	}
	program, err := syntax.Compile(parsed.Simplify())
	if err != nil {
		return false
	}
	states := len(program.Inst)
	for _, instruction := range program.Inst {
		for _, bound := range instruction.Rune {
			if bound > unicode.MaxASCII {
				states += statesPerWideBound
			}
		}
	}
	return states <= maxStates
}

func addCount(result node, name string, count *int) {
	if count != nil && *count > 0 {
		result[name] = *count
	}
}

// addBound adds an inclusive bound. It omits fractions and huge numbers, which the server rounds.
func addBound(result node, name string, bounds ...*big.Rat) {
	for _, bound := range bounds {
		if bound != nil && bound.IsInt() && bound.Num().BitLen() <= 53 {
			result[name] = bound.Num().Int64()
		}
	}
}

// conjuncts returns the schemas that each value other than null satisfies. It omits the ancestors, which ends a cycle.
func conjuncts(schemas, ancestors []*jsonschema.Schema) []*jsonschema.Schema {
	var parts []*jsonschema.Schema
	seen := map[*jsonschema.Schema]bool{nil: true}
	for queue := slices.Clone(schemas); len(queue) > 0; queue = queue[1:] {
		schema := queue[0]
		if seen[schema] || slices.Contains(ancestors, schema) {
			continue
		}
		seen[schema] = true
		queue = append(queue, schema.Ref)
		// Early drafts ignore everything next to a reference.
		if schema.Ref != nil && schema.DraftVersion < 2019 {
			continue
		}
		parts = append(parts, schema)
		queue = append(queue, schema.AllOf...)
		for _, choices := range [][]*jsonschema.Schema{schema.AnyOf, schema.OneOf} {
			if choices = slices.DeleteFunc(slices.Clone(choices), isOnlyNull); len(choices) == 1 {
				queue = append(queue, choices...)
			}
		}
	}
	return parts
}

func isOnlyNull(schema *jsonschema.Schema) bool {
	return schema.Types != nil && slices.Equal(schema.Types.ToStrings(), []string{"null"})
}

// typeOf returns the only type other than null, "integer string", or an empty string.
func typeOf(parts []*jsonschema.Schema) string {
	for _, part := range parts {
		var types []string
		if part.Types != nil {
			types = part.Types.ToStrings()
		} else if part.Enum != nil {
			for _, value := range part.Enum.Values {
				types = append(types, scalarType(value))
			}
		}
		slices.Sort(types)
		types = slices.DeleteFunc(slices.Compact(types), func(name string) bool { return name == "null" })
		if joined := strings.Join(types, " "); len(types) == 1 || joined == "integer string" {
			return joined
		}
	}
	return ""
}

// scalarType returns the type of a value that the server compares exactly, or an empty string.
func scalarType(value any) string {
	switch value := value.(type) {
	case nil:
		return "null"
	case string:
		return "string"
	case bool:
		return "boolean"
	case json.Number:
		if _, err := value.Int64(); err == nil {
			return "integer"
		}
	}
	return ""
}
