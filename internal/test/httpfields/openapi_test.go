package httpfields

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// description has the parts of an OpenAPI description that the page shows.
type description struct {
	Paths      map[string]map[string]*operation
	Components struct{ Schemas map[string]*schema }
}

type operation struct {
	Summary     string
	Parameters  []parameter
	RequestBody *body
	Responses   map[string]body
}

type parameter struct {
	Name, In, Description string
	Required              bool
	Schema                *schema
}

type body struct{ Content map[string]content }

type content struct {
	Schema *schema
	Events map[string]*schema `json:"x-events"`
}

type schema struct {
	Ref         string `json:"$ref"`
	Type        typeNames
	Description string
	Default     any
	Enum        []string
	OneOf       []*schema
	Items       *schema
	Properties  map[string]*schema
	Required    []string
	// AdditionalProperties is a boolean or a schema.
	AdditionalProperties json.RawMessage
}

// typeNames is the type of a schema, which OpenAPI writes as one name or as a list.
type typeNames []string

func (t *typeNames) UnmarshalJSON(data []byte) error {
	if data[0] != '[' {
		data = slices.Concat([]byte("["), data, []byte("]"))
	}
	return json.Unmarshal(data, (*[]string)(t))
}

// typeText returns the type of a schema in Markdown, with a link to each named structure.
func (s *schema) typeText() string { return strings.Join(s.alternatives(), " or ") }

func (s *schema) alternatives() (all []string) {
	if s.Ref != "" {
		return []string{link(path.Base(s.Ref))}
	}
	if len(s.Enum) > 0 {
		values := slices.DeleteFunc(slices.Clone(s.Enum), func(value string) bool { return value == "" })
		return []string{codeList(values)}
	}
	for _, alternative := range s.OneOf {
		all = append(all, alternative.alternatives()...)
	}
	for _, name := range s.Type {
		switch {
		case name != "array":
			all = append(all, name)
		case len(s.Items.alternatives()) > 1:
			all = append(all, "("+s.Items.typeText()+")[]")
		default:
			all = append(all, s.Items.typeText()+"[]")
		}
	}
	return all
}

// field is a parameter of a route, or a property of a structure.
type field struct {
	name, typeText, description string
	required                    bool
}

// fields returns the properties of a structure, the required ones first. The properties of an
// unnamed object follow that object, and an alias is added to the description of its field.
func (s *schema) fields(prefix string) (all []field) {
	names := slices.Clone(s.Required)
	aliases := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		if target, isAlias := strings.CutPrefix(s.Properties[name].Description, "Alias of "); isAlias {
			aliases[target] = append(aliases[target], name)
		} else if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		property := s.Properties[name]
		f := field{prefix + name, property.typeText(), property.Description, slices.Contains(s.Required, name)}
		if property.Default != nil && f.description != "" {
			f.description += fmt.Sprintf(". Default: `%v`", property.Default)
		}
		if len(aliases[name]) > 0 && f.description != "" {
			f.description += ". Also named " + codeList(aliases[name])
		}
		all = append(all, f)
		all = append(all, property.fields(f.name+".")...)
		if property.Items != nil {
			all = append(all, property.Items.fields(f.name+"[].")...)
		}
	}
	return all
}

func link(structure string) string {
	return fmt.Sprintf("[%s](#%s)", structure, strings.ToLower(structure))
}

func codeList(names []string) string { return "`" + strings.Join(names, "`, `") + "`" }
