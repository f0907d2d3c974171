package catalog_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	onlyInWrites   = "only a write has it"
	onlyInRequests = "only a request has it; a saved screen that sets it is rejected"
)

// exceptions are the fields of a table that do not survive some round trips, with the reasons. If
// lostIn is empty, a stored table never has the field. All other fields must be set in the sample,
// and must survive everywhere.
var exceptions = map[string]struct{ lostIn, reason string }{
	"Number":                     {"YAML export", "it depends on the order in which a cluster created its tables"},
	"RowsTable":                  {"export", "it names another table of the same cluster"},
	"Indicators.Retired":         {"YAML export", "a copy omits deleted indicators"},
	"NoLocalMidnights":           {"", onlyInWrites},
	"NoForecasts":                {"", onlyInWrites},
	"Indicators.NotPerShare":     {"", onlyInWrites},
	"Indicators.NotShares":       {"", onlyInWrites},
	"Indicators.Set":             {"", onlyInWrites},
	"Formulas.Delete":            {"", onlyInWrites},
	"Screens.Delete":             {"", onlyInWrites},
	"Screens.Screen.Table":       {"", onlyInRequests},
	"Screens.Screen.Saved":       {"", onlyInRequests},
	"Screens.Screen.Notices":     {"", onlyInRequests},
	"Screens.Screen.Permitted":   {"", onlyInRequests},
	"Screens.Screen.Only":        {"", onlyInRequests},
	"Screens.Screen.EndUserRows": {"", onlyInRequests},
	"Screens.Screen.Filters":     {"", onlyInRequests},
	"Screens.Screen.Select":      {"", onlyInRequests},
	"Screens.Screen.TopPerFirst": {"", onlyInRequests},
	"Screens.Screen.TopPerSkips": {"", onlyInRequests},
}

// walk records for each field below a value whether some instance of it is set.
func walk(path string, v reflect.Value, isSet map[string]bool) {
	_, isException := exceptions[path]
	switch {
	case !isException && v.Kind() == reflect.Struct:
		for f, value := range v.Fields() {
			walk(strings.TrimPrefix(path+"."+f.Name, "."), value, isSet)
		}
	case !isException && v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		walk(path, reflect.Zero(v.Type().Elem()), isSet)
		for i := range v.Len() {
			walk(path, v.Index(i), isSet)
		}
	case v.Kind() == reflect.Slice:
		isSet[path] = isSet[path] || v.Len() > 0
	default:
		isSet[path] = isSet[path] || !v.IsZero()
	}
}

// tables returns the catalog as the native protocol has it, by name.
func (o operator) tables() map[string]protocol.Table {
	o.t.Helper()
	remote, err := destination.OpenRemote(o.t.Context(), o.addr)
	if err != nil {
		o.t.Fatal(err)
	}
	defer remote.Close()
	catalog, err := remote.Tables(o.t.Context())
	if err != nil {
		o.t.Fatal(err)
	}
	tables := map[string]protocol.Table{}
	for _, t := range catalog {
		tables[t.Name] = *t
	}
	return tables
}

// withoutLosses returns copies of the tables without what a route is allowed to lose.
func withoutLosses(tables map[string]protocol.Table, route string) map[string]protocol.Table {
	tables = maps.Clone(tables)
	for name, t := range tables {
		for path, exception := range exceptions {
			switch {
			case !strings.Contains(exception.lostIn, route):
			case path == "Indicators.Retired":
				t.Indicators = slices.DeleteFunc(slices.Clone(t.Indicators), func(in protocol.Indicator) bool { return in.Retired })
			default:
				reflect.ValueOf(&t).Elem().FieldByName(path).SetZero()
			}
		}
		tables[name] = t
	}
	return tables
}

const (
	sampleSubjects = "subject,topics,tag.sector,tag.exchange\nA,listed,bank,Shanghai\n000001,listed,bank,Shanghai\nnull,listed,bank,Shanghai\n"
	samplePrices   = "subject,report_date,close,volume,fee\nA,2024-01-02,21,100,1\n"
)

// sampleNode returns a node whose tables together set every field.
func sampleNode(t *testing.T) (*clustertest.Node, operator) {
	node, o := standalone(t)
	o.run("import -", sampleSubjects, 0, "")
	o.run("catalog apply -yes ../../../../ingest/catalogfile/testdata/full.yaml", "", 0, "applied")
	o.run(apply, "tables: {finance: {rows_table: px}, px: {indicators: {old: {}}}}", 0, "applied")
	o.run("delete -table px -indicator old -yes", "", 0, "")
	o.run("import - -table px", samplePrices, 0, "")
	o.run("import - -table corp.actions", "subject,report_date,ratio\nA,2024-01-02,2\n", 0, "")
	return node, o
}

// copies are the ways to copy the tables of the sample from one node to another.
var copies = map[string]func(t *testing.T, from, to *clustertest.Node){
	"HTTP": func(t *testing.T, from, to *clustertest.Node) {
		_, response := clustertest.Ask(from.HTTP, http.MethodGet, "/api/v2/tables", "")
		var envelope struct{ Data json.RawMessage }
		if err := json.Unmarshal([]byte(response), &envelope); err != nil {
			t.Fatal(err)
		}
		if status, response := clustertest.Ask(to.HTTP, http.MethodPost, "/api/v2/tables", string(envelope.Data)); status != http.StatusOK {
			t.Fatalf("status %d: %s", status, response)
		}
	},
	"YAML": func(t *testing.T, from, to *clustertest.Node) {
		operator{t, to.Native}.run(apply+"-yes", operator{t, from.Native}.dump(), 0, "applied")
	},
	"export/Parquet": func(t *testing.T, from, to *clustertest.Node) { exportAndImport(t, from, to, "rows.parquet", "") },
	"export/CSV": func(t *testing.T, from, to *clustertest.Node) {
		exportAndImport(t, from, to, "rows.csv", " -catalog "+filepath.Join(t.TempDir(), "catalog.json"))
	},
	"export/into an empty table": func(t *testing.T, from, to *clustertest.Node) {
		operator{t, to.Native}.run(apply, "tables: {corp.actions: {}, px: {default_report_type: quote}}", 0, "applied")
		exportAndImport(t, from, to, "rows.parquet", "")
	},
}

func exportAndImport(t *testing.T, from, to *clustertest.Node, file, flags string) {
	for _, table := range []string{"corp.actions", "px"} {
		path := filepath.Join(t.TempDir(), file)
		operator{t, from.Native}.run("export "+path+" -table "+table+flags, "", 0, "")
		out := operator{t, to.Native}.run("import "+path+" -create -table "+table+flags, "", 0, "")
		if strings.Contains(out, "in the file") {
			t.Errorf("the import warns:\n%s", out)
		}
	}
}

func TestEveryFieldOfATableSurvivesARoundTrip(t *testing.T) {
	t.Parallel()
	source, o := sampleNode(t)
	want := o.tables()
	isSet := map[string]bool{}
	for _, table := range want {
		walk("", reflect.ValueOf(table), isSet)
	}
	for path, set := range isSet {
		exception, isException := exceptions[path]
		if isStored := !isException || exception.lostIn != ""; set != isStored {
			t.Errorf("%s: the sample sets it: %t, want %t; add it to full.yaml, or to the exceptions with a reason", path, set, isStored)
		}
	}
	for path := range exceptions {
		if _, exists := isSet[path]; !exists {
			t.Errorf("the exception %s names no field", path)
		}
	}
	for name, copyTables := range copies {
		t.Run(name, func(t *testing.T) {
			target, o := standalone(t)
			o.run("import -", sampleSubjects, 0, "")
			copyTables(t, source, target)
			route, _, _ := strings.Cut(name, "/")
			if diff := cmp.Diff(withoutLosses(want, route), withoutLosses(o.tables(), route), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("the original -, the copy +:\n%s", diff)
			}
		})
	}
}

func TestAnImportKeepsTheCalendarsOfATableWithReports(t *testing.T) {
	t.Parallel()
	_, o := sampleNode(t)
	file := filepath.Join(t.TempDir(), "px.parquet")
	o.run("export -table px "+file, "", 0, "")
	o.run(apply, "tables: {px: {calendars: {other: {zone: UTC}}}}", 0, "applied")
	o.run("import -create -table px "+file, "", 0, "the calendars in the file differ from those of table px")
	if got := o.tables()["px"].Calendars; len(got) != 1 || got[0].Name != "other" {
		t.Errorf("the calendars are %+v", got)
	}
}

// Older releases reject a key that they do not know, so an export must not name a setting that its
// table lacks.
func TestAnExportNamesOnlyTheSettingsOfItsTable(t *testing.T) {
	t.Parallel()
	_, o := standalone(t)
	o.run(load, prices, 0, "")
	dir := t.TempDir()
	o.run("export -table px "+filepath.Join(dir, "px.csv")+" -catalog "+filepath.Join(dir, "px.json"), "", 0, "")
	const want = `{"name":"px","default_report_type":"0408","cadence":"day","amendments":"merge","indicators":[{"id":"close"}]}` + "\n"
	if got, err := os.ReadFile(filepath.Join(dir, "px.json")); err != nil || string(got) != want {
		t.Errorf("the description is %s (%v), want %s", got, err, want)
	}
}
