package httpcompat

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// schema is what is looked at of a schema in OpenAPI.
type schema struct {
	Ref        string `json:"$ref"`
	Type       any
	Properties map[string]*schema
	Additional any `json:"additionalProperties"`
	Items      *schema
	OneOf      []*schema
	Required   []string
}

type apiDescription struct {
	Paths      map[string]map[string]apiOperation
	Components struct{ Schemas map[string]*schema }
}

type apiOperation struct {
	OperationID string
	Parameters  []struct{ Name, In string }
	RequestBody *struct {
		Content map[string]struct{ Schema *schema }
	}
	Responses map[string]struct {
		Content map[string]struct{ Schema *schema }
	}
}

// descriptions has the routes that each file describes.
var descriptions = map[string][]route{
	"openapi-v2.json": apiRoutes,
	"openapi.json":    slices.Concat(legacyRoutes, processRoutes),
}

// descriptionOf returns the description that has a path.
func descriptionOf(t *testing.T, path string) *apiDescription {
	t.Helper()
	text := description
	if strings.HasPrefix(path, v2Prefix) {
		text = descriptionV2
	}
	var d apiDescription
	if err := json.Unmarshal(text, &d); err != nil {
		t.Fatal(err)
	}
	return &d
}

// forEachDescription runs a test for each file, with the routes that it describes.
func forEachDescription(t *testing.T, test func(*testing.T, *apiDescription, []route)) {
	for file, routes := range descriptions {
		t.Run(file, func(t *testing.T) { test(t, descriptionOf(t, routes[0].path), routes) })
	}
}

func (a *apiDescription) operation(r *route) apiOperation {
	return a.Paths[r.path][strings.ToLower(r.method)]
}

// bodySchema returns the name of the schema of a route's body, or of the items of that body. It
// returns "" if the route has no body.
func (a *apiDescription) bodySchema(r *route) string {
	body := a.operation(r).RequestBody
	if body == nil {
		return ""
	}
	s := body.Content[jsonType].Schema
	if s.Items != nil {
		s = s.Items
	}
	return strings.TrimPrefix(s.Ref, schemaPrefix)
}

const schemaPrefix = "#/components/schemas/"

func TestOpenAPIPaths(t *testing.T) {
	forEachDescription(t, func(t *testing.T, d *apiDescription, routes []route) {
		var served, described []string
		for _, r := range routes {
			served = append(served, r.method+" "+r.path)
		}
		ids := map[string]bool{}
		for path, operations := range d.Paths {
			for method, o := range operations {
				described = append(described, strings.ToUpper(method)+" "+path)
				if o.OperationID == "" || ids[o.OperationID] {
					t.Errorf("%s %s: the operationId %q is empty or taken", method, path, o.OperationID)
				}
				ids[o.OperationID] = true
			}
		}
		slices.Sort(served)
		slices.Sort(described)
		if diff := cmp.Diff(served, described); diff != "" {
			t.Errorf("served -, described +:\n%s", diff)
		}
	})
}

func TestOpenAPIDefinesTheSchemasThatItUses(t *testing.T) {
	reference := regexp.MustCompile(schemaPrefix + `(\w+)`)
	for path, text := range map[string][]byte{"/": description, v2Prefix: descriptionV2} {
		used := map[string]bool{}
		for _, m := range reference.FindAllSubmatch(text, -1) {
			used[string(m[1])] = true
		}
		defined := descriptionOf(t, path).Components.Schemas
		if diff := cmp.Diff(slices.Sorted(maps.Keys(used)), slices.Sorted(maps.Keys(defined))); diff != "" {
			t.Errorf("%sopenapi.json: used -, defined +:\n%s", path, diff)
		}
	}
}

func TestOpenAPIFieldsOfBodies(t *testing.T) {
	// These objects occur only within a body.
	inner := map[bool][]string{
		false: {"Selection"},
		true:  {"Selection", "IndicatorUpdate", "Formula", "Calendar", "SavedScreen", "Universe", "ScreenColumn", "ScreenFilter", "SortKey", "TopPer", "Watch"},
	}
	forEachDescription(t, func(t *testing.T, d *apiDescription, routes []route) {
		check := func(name string, more ...string) {
			read := slices.Concat(decode.Fields(name), more)
			slices.Sort(read)
			if diff := cmp.Diff(read, slices.Sorted(maps.Keys(d.Components.Schemas[name].Properties))); diff != "" {
				t.Errorf("%s: read -, described +:\n%s", name, diff)
			}
		}
		for _, r := range routes {
			switch name := d.bodySchema(&r); {
			case r.query != nil && name != r.op.Operation().Method+"Query":
				t.Errorf("the body of %s is described as %q", r.path, name)
			case r.mode.V2 && (r.op == protocol.OpSnapshot || r.op == protocol.OpSelectSnapshot):
				check(name, "cursor", "fresh")
			case r.mode.Paged:
				check(name, "cursor")
			case name != "":
				check(name)
			}
		}
		for _, name := range inner[routes[0].mode.V2] {
			check(name)
		}
	})
}

func TestOpenAPIQueryParameters(t *testing.T) {
	forEachDescription(t, func(t *testing.T, d *apiDescription, routes []route) {
		for _, r := range routes {
			if !r.strict() {
				continue
			}
			known := r.parameters
			if strings.HasSuffix(r.path, nameParameter) {
				known = slices.Concat(savedOptions, []string{"filters", "select", "params"})
			}
			var described []string
			for _, p := range d.operation(&r).Parameters {
				if p.In == "query" {
					described = append(described, strings.Replace(p.Name, "{kind}", "", 1))
				}
			}
			slices.Sort(described)
			if diff := cmp.Diff(slices.Sorted(slices.Values(known)), described); diff != "" {
				t.Errorf("%s %s: known -, described +:\n%s", r.method, r.path, diff)
			}
		}
	})
}

func TestOpenAPIErrorsAndPathParameters(t *testing.T) {
	forEachDescription(t, func(t *testing.T, d *apiDescription, routes []route) {
		for _, r := range routes {
			o := d.operation(&r)
			_, limits := o.Responses["429"]
			if r.mode.V2 && o.Responses["default"].Content[render.ProblemType].Schema == nil {
				t.Errorf("%s %s: its errors are not described", r.method, r.path)
			}
			if !r.mode.V2 && limits != (r.group != unlimited) {
				t.Errorf("%s %s: describes 429: %v, is limited: %v", r.method, r.path, limits, r.group != unlimited)
			}
			parameter := slices.ContainsFunc(o.Parameters, func(p struct{ Name, In string }) bool { return p.In == "path" })
			if parameter != strings.HasSuffix(r.path, "}") {
				t.Errorf("%s %s: describes a parameter in the path: %v", r.method, r.path, parameter)
			}
		}
	})
}

// fits tells why a JSON value is not what a schema says, or "".
func (a *apiDescription) fits(v any, s *schema, where string) string {
	if s.Ref != "" {
		return a.fits(v, a.Components.Schemas[strings.TrimPrefix(s.Ref, schemaPrefix)], where)
	}
	if len(s.OneOf) > 0 {
		var whys []string
		for _, one := range s.OneOf {
			why := a.fits(v, one, where)
			if why == "" {
				return ""
			}
			whys = append(whys, why)
		}
		return strings.Join(whys, "; or ")
	}
	switch v := v.(type) {
	case map[string]any:
		return a.fitsObject(v, s, where)
	case []any:
		if s.Items == nil {
			return where + " is a list"
		}
		for i, item := range v {
			if why := a.fits(item, s.Items, fmt.Sprintf("%s[%d]", where, i)); why != "" {
				return why
			}
		}
		return ""
	}
	kind := map[string]string{"string": "string", "float64": "number", "bool": "boolean", "<nil>": "null"}[fmt.Sprintf("%T", v)]
	types := fmt.Sprint(s.Type)
	if kind == "number" && strings.Contains(types, "integer") || strings.Contains(types, kind) {
		return ""
	}
	return fmt.Sprintf("%s is a %s, described as %s", where, kind, types)
}

func (a *apiDescription) fitsObject(v map[string]any, s *schema, where string) string {
	if s.Type != "object" {
		return where + " is an object"
	}
	for _, name := range s.Required {
		if _, ok := v[name]; !ok {
			return where + " lacks " + name
		}
	}
	for name, value := range v {
		property := s.Properties[name]
		if property == nil && s.Additional != nil {
			property = &schema{}
			text, err := json.Marshal(s.Additional)
			if err == nil {
				err = json.Unmarshal(text, property)
			}
			if err != nil {
				return err.Error()
			}
		}
		if property == nil {
			if len(s.Properties) == 0 || where == "answer of stats" {
				continue // described as any object; figures may be more than those described
			}
			return where + " has " + name + ", which is not described"
		}
		if why := a.fits(value, property, where+"."+name); why != "" {
			return why
		}
	}
	return ""
}
