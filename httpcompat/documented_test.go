package httpcompat

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// documentedFields reads the table "Every field and parameter" of
// docs/legacy/http-compatibility.md: the names of each request, sorted. Those of parameters begin
// with "?", those inside of the field selection with "selection.", those of an indicator within a
// table with "indicators.".
func documentedFields(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile("../docs/legacy/http-compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, found := strings.Cut(string(page), "\n## Every field and parameter\n")
	if !found {
		t.Fatal("docs/legacy/http-compatibility.md has no section on every field and parameter")
	}
	section, _, _ = strings.Cut(section, "\n## ")
	row, name := regexp.MustCompile("(?m)^\\| `([A-Z]+ /[^`]+)` \\| (.*) \\|$"), regexp.MustCompile("`([^`]+)`")
	fields := map[string][]string{}
	for _, m := range row.FindAllStringSubmatch(section, -1) {
		var names []string
		for _, n := range name.FindAllStringSubmatch(m[2], -1) {
			names = append(names, n[1])
		}
		slices.Sort(names)
		if fields[m[1]] != nil {
			t.Errorf("%s has two rows", m[1])
		}
		fields[m[1]] = names
	}
	return fields
}

// readNames returns the names that a route reads, as documentedFields has them.
func (r *route) readNames(d *apiDescription) []string {
	var names []string
	for _, p := range r.parameters {
		names = append(names, "?"+p)
	}
	for _, field := range decode.Fields(d.bodySchema(r)) {
		inner := map[string]string{"selection": "Selection"}[field]
		if field == "indicators" && r.op == protocol.OpPutTables {
			inner = "IndicatorUpdate"
		}
		if inner == "" {
			names = append(names, field)
		}
		for _, name := range decode.Fields(inner) {
			names = append(names, field+"."+name)
		}
	}
	slices.Sort(names)
	return names
}

func TestDocumentedFields(t *testing.T) {
	read := map[string][]string{}
	for _, r := range legacyRoutes {
		if names := r.readNames(descriptionOf(t, r.path)); len(names) > 0 {
			read[r.method+" "+r.path] = names
		}
	}
	if diff := cmp.Diff(documentedFields(t), read); diff != "" {
		t.Errorf("documented in docs/legacy/http-compatibility.md -, read +:\n%s", diff)
	}
}

// TestDocumentedFieldsAreUsed sends each documented field with a value that it cannot have: who
// reads it says so, and who does not passes it over.
func TestDocumentedFieldsAreUsed(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, to := range slices.Concat(apiRoutes, legacyRoutes) {
		names := to.readNames(descriptionOf(t, to.path))
		if len(names) == 0 {
			continue
		}
		request, method, path := to.method+" "+to.path, to.method, to.examplePath()
		sent := func(name string) (answer reply) {
			if parameter, ok := strings.CutPrefix(name, "?"); ok {
				return send(t, method, url+path+"?"+parameter+"=1", `{}`)
			}
			body, inner, nested := fmt.Sprintf(`{"%s":[{}]}`, name), "", false
			if _, inner, nested = strings.Cut(name, "selection."); nested {
				body = fmt.Sprintf(`{"selection":{"%s":[{}]}}`, inner)
			}
			if _, inner, nested := strings.Cut(name, "indicators."); nested {
				body = fmt.Sprintf(`{"indicators":[{"%s":[{}]}]}`, inner)
			}
			if path == "/api/v2/subjects" || path == "/api/v2/tables" {
				body = "[" + body + "]"
			}
			if path == "/data/v1/save" {
				return send(t, method, url+path+"?id=1", body)
			}
			return send(t, method, url+path, body)
		}
		for _, name := range names {
			r, field := sent(name), strings.SplitN(strings.TrimPrefix(name, "indicators."), ".", 2)[0]
			switch {
			case strings.HasPrefix(name, "?"):
				if strings.Contains(r.body, "unknown query parameter") {
					t.Errorf("%s: %s: %s", request, name, r.body)
				}
			case !regexp.MustCompile(`field \\"`+field+`(\[0\])?\\"`).MatchString(r.body) || strings.Contains(r.body, "not known here") || r.header.Get("Kamaitachi-Ignored") != "":
				t.Errorf("%s: a wrong %s is answered %s, ignored: %s", request, name, r.body, r.header.Get("Kamaitachi-Ignored"))
			}
		}
		parameters := slices.ContainsFunc(names, func(n string) bool { return strings.HasPrefix(n, "?") })
		legacyRead := strings.HasPrefix(path, "/kamaitachi/") || strings.HasPrefix(path, "/data/v1/get/") || path == "/data/v1/search"
		if r := sent("?mood"); legacyRead && r.header.Get("Kamaitachi-Ignored") != "mood" ||
			!legacyRead && parameters && !strings.Contains(r.body, "unknown query parameter") {
			t.Errorf("%s: a parameter that is not documented is answered %s", request, r.body)
		}
		if r := sent("mood"); method == "POST" && path != pathSample && r.header.Get("Kamaitachi-Ignored") != "mood" && !(to.mode.V2 && strings.Contains(r.body, "not known here")) {
			t.Errorf("%s: a field that is not documented is answered %s, ignored: %q", request, r.body, r.header.Get("Kamaitachi-Ignored"))
		}
	}
}
