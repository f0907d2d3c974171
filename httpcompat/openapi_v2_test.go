package httpcompat

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
)

type object = map[string]any

func objectAt(o object, path ...string) object {
	for _, name := range path {
		o, _ = o[name].(object)
	}
	return o
}

func readObjectFile(t *testing.T, path string) (o object) {
	text, err := os.ReadFile(path)
	text = bytes.ReplaceAll(text, []byte("POST /api/v1/"), []byte("POST "+v2Prefix))
	if err = cmp.Or(err, json.Unmarshal(text, &o)); err != nil {
		t.Fatal(err)
	}
	return o
}

const schemaPrefix = "#/components/schemas/"

// openapi-v2.json is derived from openapi.json, as its routes are, and from
// testdata/openapi-v2-additions.json.
func TestOpenAPIV2IsUpToDate(t *testing.T) {
	api, added := readObjectFile(t, "openapi.json"), readObjectFile(t, "testdata/openapi-v2-additions.json")
	schemas, paths := objectAt(api, "components", "schemas"), objectAt(added, "paths")
	maps.Copy(schemas, objectAt(added, "schemas"))
	for _, r := range routesV2 {
		method := strings.ToLower(r.method)
		if paths[r.path] == nil {
			paths[r.path] = object{}
		}
		if path := objectAt(paths, r.path); path[method] == nil {
			older := routes[slices.IndexFunc(routes, func(o route) bool { return o.operation == r.operation })]
			path[method] = derivedOperation(&r, objectAt(readObjectFile(t, "openapi.json"), "paths", older.path, method), schemas)
		}
		objectAt(paths, r.path, method, "responses")["default"] = object{"description": "An error",
			"content": object{render.ProblemType: object{"schema": object{"$ref": schemaPrefix + "Problem"}}}}
	}
	for _, name := range []string{"Snapshot", "SelectSnapshot", "SelectPeriod"} {
		objectAt(schemas, name+"Query", "properties")["cursor"] = objectAt(schemas, "ScreenQuery", "properties", "cursor")
		objectAt(schemas, name+"Response", "properties")["next"] = objectAt(schemas, "ScreenResponse", "properties", "next")
	}
	for _, name := range []string{"Screen", "Groups", "Returns"} {
		objectAt(schemas, name+"Query", "properties", "notices")["default"] = true
	}
	for _, name := range decode.Fields("PanelQuery") {
		if panel, shared := objectAt(schemas, "PanelQuery", "properties"), objectAt(schemas, "ScreenQuery", "properties", name); panel[name] == nil && shared != nil {
			panel[name] = shared
		}
	}
	for _, name := range []string{"HistoryQuery", "PanelQuery", "RowsRequest", "WatchRequest", "Watch"} {
		if described := slices.Sorted(maps.Keys(objectAt(schemas, name, "properties"))); !slices.Equal(described, decode.Fields(name)) {
			t.Errorf("%s has %q, but %q are read", name, described, decode.Fields(name))
		}
	}
	used := object{}
	addReferenced(used, schemas, paths)
	api["info"], api["paths"], objectAt(api, "components")["schemas"] = added["info"], paths, used
	want, _ := json.MarshalIndent(api, "", " ")
	if want = append(want, '\n'); *update {
		if err := os.WriteFile("openapi-v2.json", want, 0o644); err != nil {
			t.Fatal(err)
		}
	} else if !bytes.Equal(descriptionV2, want) {
		t.Error("openapi-v2.json is out of date: go test ./httpcompat -run OpenAPIV2 -update")
	}
}

// derivedOperation gives an older operation one named type of response, without the envelope.
func derivedOperation(r *route, o, schemas object) object {
	content, id, variant := objectAt(o, "responses", "200", "content"), r.operation, 0
	if strings.HasSuffix(r.path, datesSuffix) {
		id, variant, o["summary"] = id+"_dates", 1, o["summary"].(string)+", at many dates"
		maps.DeleteFunc(content, func(media string, _ any) bool { return media != jsonType && r.operation == "screen" })
	}
	o["operationId"], o["responses"] = id, object{"200": object{"description": "The result", "content": content}}
	if id == "export" {
		delete(content, jsonType)
		return o
	}
	s := objectAt(content, jsonType, "schema")
	if variants, ok := s["oneOf"].([]any); ok {
		s = variants[variant].(object)
	}
	if ref, ok := s["$ref"].(string); ok {
		s = objectAt(schemas, strings.TrimPrefix(ref, schemaPrefix))
	}
	maps.DeleteFunc(objectAt(s, "properties"), func(name string, _ any) bool { return strings.HasPrefix(name, "status_") })
	s["required"] = slices.DeleteFunc(s["required"].([]any), func(name any) bool { return strings.HasPrefix(name.(string), "status_") })
	name := regexp.MustCompile(`(^|_).`).ReplaceAllStringFunc(id+"_response", func(s string) string { return strings.ToUpper(s[len(s)-1:]) })
	if content[jsonType] = (object{"schema": object{"$ref": schemaPrefix + name}}); schemas[name] == nil {
		schemas[name] = s
	}
	return o
}

func addReferenced(used, schemas object, from any) {
	text, _ := json.Marshal(from)
	for _, m := range regexp.MustCompile(schemaPrefix+`(\w+)`).FindAllStringSubmatch(string(text), -1) {
		if _, ok := used[m[1]]; !ok {
			used[m[1]] = schemas[m[1]]
			addReferenced(used, schemas, used[m[1]])
		}
	}
}
