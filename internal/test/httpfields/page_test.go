package httpfields

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write docs/reference/http-fields.md")

const introduction = `# HTTP fields

<!-- Generated from httpcompat/openapi-v2.json by go test ./internal/test/httpfields -update. -->

This page lists the fields of the [HTTP API](http-api.md). Each structure appears once, after the first route that uses it, under its name in
OpenAPI. Required fields of a request are **bold**. A field of the type "string or string[]" also takes a comma-separated string, and a
[time](dates.md) is a date or a number of Unix seconds. Responses give their [position in the log](http-api.md#consistency) as ` + "`applied_index`.\n"

// chapters order the routes, whose paths are below /api/v2.
var chapters = []struct {
	title  string
	routes []string
}{
	{"Screens", []string{"POST screen", "POST screen/dates", "GET screens/{name}", "POST history", "POST explain", "POST groups",
		"POST groups/dates", "POST backtest"}},
	{"Reports", []string{"POST snapshot", "POST period", "POST recent", "POST selection/snapshot", "POST selection/period", "POST rows"}},
	{"Streams", []string{"POST watch", "GET export", "POST panel"}},
	{"Catalog", []string{"POST tables", "GET tables", "POST subjects", "GET subjects", "GET values", "POST sample"}},
	{"Deletes and renames", []string{"POST delete", "POST subjects/rename", "GET imports", "POST imports/undo"}},
	{"Monitoring", []string{"GET feeds", "GET cluster", "GET requests", "GET whoami", "GET openapi.json"}},
}

// resembles names, for a structure, an earlier structure whose fields the page does not repeat.
var resembles = map[string]string{
	"ExplainQuery": "ScreenQuery", "GroupsQuery": "ScreenQuery", "ReturnsQuery": "ScreenQuery", "PanelQuery": "ScreenQuery",
	"SavedScreen": "ScreenQuery", "PeriodQuery": "SnapshotQuery", "RecentQuery": "SnapshotQuery",
	"SelectSnapshotQuery": "SnapshotQuery", "SelectPeriodQuery": "SelectSnapshotQuery",
	"ScreenOfDate": "ScreenResponse", "GroupsOfDate": "GroupsResponse", "SelectSnapshotResponse": "SnapshotResponse",
	"PageEvent": "ScreenResponse", "ChangeEvent": "ScreenResponse", "ErrorEvent": "Problem", "TypedReport": "Report",
	"Table": "TableUpdate", "Indicator": "IndicatorUpdate", "FullSubject": "Subject",
}

var (
	structureLink = regexp.MustCompile(`\[(\w+)\]\(#`)
	citation      = regexp.MustCompile(`docs/([\w/-]+)\.md(#[\w-]+)?`)
)

// TestPageIsUpToDate compares the page with the OpenAPI description; -update writes the page.
func TestPageIsUpToDate(t *testing.T) {
	const file = "../../../docs/reference/http-fields.md"
	text, err := os.ReadFile("../../../httpcompat/openapi-v2.json")
	if err != nil {
		t.Fatal(err)
	}
	p := page{t: t, written: map[string]bool{}}
	if err := json.Unmarshal(text, &p.api); err != nil {
		t.Fatal(err)
	}
	want := p.write()
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("docs/reference/http-fields.md is out of date (%v): go test ./internal/test/httpfields -update", err)
	}
}

// page writes the Markdown, and fails its test for a field of a request without a description.
type page struct {
	t       *testing.T
	api     description
	text    strings.Builder
	written map[string]bool
}

func (p *page) write() string {
	p.text.WriteString(introduction)
	for _, chapter := range chapters {
		p.paragraph("## " + chapter.title)
		for _, route := range chapter.routes {
			method, name, _ := strings.Cut(route, " ")
			operations := p.api.Paths["/api/v2/"+name]
			if operations[strings.ToLower(method)] == nil {
				p.t.Fatalf("OpenAPI does not describe %s", route)
			}
			p.route(method+" /api/v2/"+name, operations[strings.ToLower(method)])
			delete(operations, strings.ToLower(method))
		}
	}
	for name, operations := range p.api.Paths {
		for method := range operations {
			p.t.Errorf("add %s %s to chapters", method, name)
		}
	}
	return citation.ReplaceAllStringFunc(p.text.String(), citationLink)
}

// citationLink turns the path of a page into a link that is named after its anchor or its file.
func citationLink(cited string) string {
	part := citation.FindStringSubmatch(cited)
	name := path.Base(part[1])
	if part[2] != "" {
		name = part[2][1:]
	}
	target := strings.TrimPrefix("../"+part[1], "../reference/")
	return fmt.Sprintf("[%s](%s.md%s)", strings.ReplaceAll(name, "-", " "), target, part[2])
}

func (p *page) paragraph(text string) { p.text.WriteString("\n" + text + "\n") }

func (p *page) route(name string, o *operation) {
	request := ""
	if o.RequestBody != nil {
		request = " Request: " + o.RequestBody.Content["application/json"].Schema.typeText() + "."
	}
	response := " Response: " + p.response(o.Responses["200"]) + "."
	p.paragraph("### " + name)
	p.paragraph(o.Summary + "." + request + response)
	var parameters []field
	for _, parameter := range o.Parameters {
		f := field{parameter.Name, parameter.Schema.typeText(), parameter.Description, parameter.Required}
		if parameter.In != "query" {
			f.typeText += " (" + parameter.In + ")"
		}
		parameters = append(parameters, f)
	}
	p.requireDescriptions(name, parameters)
	p.table("Parameter", parameters, true)
	p.structures(request, true)
	p.structures(response, false)
}

// response describes a successful response. It skips a structure that only wraps its data.
func (p *page) response(b body) string {
	if events := b.Content["text/event-stream"].Events; events != nil {
		var all []string
		for _, name := range slices.Sorted(maps.Keys(events)) {
			all = append(all, fmt.Sprintf("`%s` (%s)", name, events[name].typeText()))
		}
		return "the events " + strings.Join(all, ", ")
	}
	s := b.Content["application/json"].Schema
	if s == nil {
		return "CSV, NDJSON or Arrow"
	}
	if wrapper := p.api.Components.Schemas[path.Base(s.Ref)]; wrapper != nil {
		if fields := wrapper.fields(""); len(fields) == 1 {
			return fmt.Sprintf("%s in `%s`", fields[0].typeText, fields[0].name)
		}
	}
	return s.typeText()
}

// structures writes the structures to which a text links, unless they have been written.
func (p *page) structures(text string, inRequest bool) {
	for _, found := range structureLink.FindAllStringSubmatch(text, -1) {
		if name := found[1]; !p.written[name] {
			p.written[name] = true
			start := p.text.Len()
			p.structure(name, inRequest)
			p.structures(p.text.String()[start:], inRequest)
		}
	}
}

func (p *page) structure(name string, inRequest bool) {
	s := p.api.Components.Schemas[name]
	fields := s.fields("")
	if inRequest {
		p.requireDescriptions(name, fields)
	}
	var sentences []string
	if s.Description != "" {
		sentences = append(sentences, s.Description+".")
	}
	var values schema
	if len(fields) == 0 && json.Unmarshal(s.AdditionalProperties, &values) == nil {
		sentences = append(sentences, "Values: "+values.typeText()+".")
	}
	if other := resembles[name]; other != "" {
		var shared []string
		shared, fields = splitShared(fields, p.api.Components.Schemas[other].fields(""), inRequest)
		sentences = append(sentences, fmt.Sprintf("As in %s: %s.", link(other), strings.Join(shared, ", ")))
	}
	p.paragraph("#### " + name)
	if len(sentences) > 0 {
		p.paragraph(strings.Join(sentences, " "))
	}
	p.table("Field", fields, inRequest)
}

// splitShared separates the fields that another structure has too. In a request they must be
// equal. In a response they need only the same name and the same structures in their type.
func splitShared(fields, others []field, inRequest bool) (shared []string, own []field) {
	for _, f := range fields {
		isShared := slices.ContainsFunc(others, func(other field) bool {
			if inRequest {
				return other == f
			}
			return other.name == f.name && structureLink.FindString(other.typeText) == structureLink.FindString(f.typeText)
		})
		if isShared {
			shared = append(shared, f.label(inRequest))
		} else {
			own = append(own, f)
		}
	}
	return shared, own
}

func (f field) label(inRequest bool) string {
	if inRequest && f.required {
		return "**`" + f.name + "`**"
	}
	return "`" + f.name + "`"
}

func (p *page) requireDescriptions(owner string, fields []field) {
	for _, f := range fields {
		if f.description == "" {
			p.t.Errorf("%s: %s has no description in httpcompat/openapi.json or httpcompat/testdata/openapi-v2-additions.json", owner, f.name)
		}
	}
}

// table writes one row for the fields that have the same type and description. If no field has a
// description, it writes a sentence instead.
func (p *page) table(heading string, fields []field, inRequest bool) {
	var rows []field
	for _, f := range fields {
		at := slices.IndexFunc(rows, func(row field) bool { return row.typeText == f.typeText && row.description == f.description })
		if at < 0 {
			rows = append(rows, field{name: f.label(inRequest), typeText: f.typeText, description: f.description})
		} else {
			rows[at].name += ", " + f.label(inRequest)
		}
	}
	var lines, brief []string
	for _, row := range rows {
		lines = append(lines, fmt.Sprintf("| %s | %s | %s |", row.name, row.typeText, row.description))
		brief = append(brief, fmt.Sprintf("%s (%s)", row.name, row.typeText))
	}
	if slices.ContainsFunc(rows, func(row field) bool { return row.description != "" }) {
		p.paragraph("| " + heading + " | Type | Description |\n| --- | --- | --- |\n" + strings.Join(lines, "\n"))
	} else if len(rows) > 0 {
		p.paragraph("Fields: " + strings.Join(brief, "; ") + ".")
	}
}
