package catalogfile

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func full() string { return string(must(os.ReadFile("testdata/full.yaml"))) }

func writeOf(catalog []*protocol.Table, text string) (*protocol.PutTables, error) {
	f, err := Read("f", strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	return f.write(catalog, Options{})
}

func applied(catalog []*protocol.Table, text string) ([]*protocol.Table, error) {
	w, err := writeOf(catalog, text)
	if err != nil {
		return nil, err
	}
	return engine.GrowTables(catalog, w)
}

func dumped(catalog []*protocol.Table) string {
	var out strings.Builder
	return must(&out, Dump(&out, catalog)).String()
}

func TestDumpRepeatsTheFile(t *testing.T) {
	for _, text := range []string{full(), "\ufeff" + strings.ReplaceAll(full(), "\n", "\r\n")} {
		if diff := cmp.Diff(full(), dumped(must(applied(nil, text)))); diff != "" {
			t.Error(diff)
		}
	}
}

// A new field of the catalog fails this test until the file format has it.
func TestTheSampleSetsEveryStoredField(t *testing.T) {
	set := map[string]bool{}
	var visit func(v reflect.Value)
	visit = func(v reflect.Value) {
		for i := 0; v.Kind() == reflect.Slice && i < v.Len(); i++ {
			visit(reflect.Indirect(v.Index(i)))
		}
		for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
			name := v.Type().Name() + "." + v.Type().Field(i).Name
			set[name] = set[name] || !v.Field(i).IsZero()
			visit(v.Field(i))
		}
	}
	visit(reflect.ValueOf(must(applied(nil, full()))))
	// Only table 1 has a RowsTable, and the sample is applied to catalogs that have a table 1
	// already.
	exempt := strings.Fields("Indicator.Retired Indicator.NotPerShare Indicator.NotShares Indicator.Set Formula.Delete SavedScreen.Delete " +
		"Table.NoLocalMidnights Table.NoForecasts Table.RowsTable " +
		"Screen.Table Screen.Saved Screen.Notices Screen.Permitted Screen.Only Screen.EndUserRows Screen.Filters Screen.Select " +
		"Screen.TopPerFirst Screen.TopPerSkips")
	for name, ok := range set {
		if !ok && !slices.Contains(exempt, name) {
			t.Errorf("testdata/full.yaml does not set %s", name)
		}
	}
}

func TestOmittedSettingsAreResetOnlyByAnExactFile(t *testing.T) {
	before := must(applied(nil, "tables: {t: {cadence: day, keep: 1y, report_types: q, splits: x, indicators: {x: {kind: flow, unit: a/share}, y: stock}}}"))
	const partial = "tables: {t: {indicators: {x: {format: 0.00}}}}"
	for text, want := range map[string]string{
		partial: "~ indicator t.x + format: 0.00",
		"tables: {t: {keep: none, report_types: []}}": `~ table t - keep: 1y - report_types: ["q"]`,
		"exact: true\n" + partial: `~ table t - cadence: day - keep: 1y - report_types: ["q"] - splits: t.x ` +
			"~ indicator t.x - kind: flow - per_share: true - unit: a/share + format: 0.00",
	} {
		if got := compare(before, must(applied(before, text))).text.String(); strings.Join(strings.Fields(got), " ") != want {
			t.Errorf("%s:\n%s", text, got)
		}
	}
}

func TestCalendarsAreReplacedTogether(t *testing.T) {
	before := must(applied(nil, "tables: {t: {calendars: {a: {zone: UTC, every: 5m}}}}"))
	const removed = "- calendar t.a - zone: UTC - every: 5m"
	for text, want := range map[string]string{
		"tables: {t: {cadence: day}}":                "~ table t + cadence: day",
		"tables: {t: {calendars: {a: {zone: UTC}}}}": "~ calendar t.a - every: 5m",
		"tables: {t: {calendars: {b: {zone: UTC}}}}": "+ calendar t.b + zone: UTC " + removed,
		"tables: {t: {calendars: none}}":             removed,
		"tables: {t: {calendars: {}}}":               removed,
		"exact: true\ntables: {t: {}}":               removed,
	} {
		if got := compare(before, must(applied(before, text))).text.String(); strings.Join(strings.Fields(got), " ") != want {
			t.Errorf("%s:\n%s", text, got)
		}
	}
	// An older cluster would reject the removal.
	if w := must(writeOf(nil, "exact: true\ntables: {t: {}}")); w.Tables[0].Calendars != nil {
		t.Errorf("a table without calendars gets %v", w.Tables[0].Calendars)
	}
}

func TestConcurrentFilesDoNotMix(t *testing.T) {
	start := must(applied(nil, "tables: {t: {formulas: {a: 1, b: 1}}}"))
	second := must(writeOf(start, "tables: {t: {formulas: {a: 1, b: 3}}}"))
	afterFirst := must(applied(start, "tables: {t: {formulas: {a: 2, b: 1}}}"))
	if d := compare(must(engine.GrowTables(start, second)), must(engine.GrowTables(afterFirst, second))); !d.empty() {
		t.Error(d.text.String())
	}
}

func TestMistakesNameTheirLine(t *testing.T) {
	for body, want := range map[string]string{
		"calendars:\n a: {hours: 09:00-16:00}":     `line 4: calendar "a": a zone is required`,
		"calendars:\n a:\n  tag: NYSE":             "line 5: tag: expected one kind of tag",
		"cadance: day":                             `line 3: unknown key "cadance"; did you mean "cadence"?`,
		"cadence: daily":                           `line 3: cadence: found "daily"`,
		"keep:\u00a01y":                            "line 3: found a no-break",
		"keep: 10":                                 `line 3: keep: "10": expected`,
		"keep: 1y\nkeep: 2y":                       `line 4: "keep" is already defined in line 3`,
		"formulas:\n- a: 1":                        "line 4: expected entries",
		"formulas:\n a:":                           "line 4: a: ",
		"formulas:\n a: !b c":                      "line 4: YAML tags",
		"screens:\n s:\n  where: ! (x > 1)":        "line 5: YAML tags",
		"formulas: {价: 1, a: &b ! c}":              "line 3: YAML tags",
		"formulas:\n  a: 1\n  b: 2\n c: 3\n  d: 4": "line 6: did not find expected key",
		"formulas:\n a: `b`":                       "line 4: found character",
		"formulas:\n a: \xff":                      "line 4 is not UTF-8; save the file as UTF-8",
		"indicators:\n x:\n  format: #,##0":        "line 5: format: the value is missing",
		"screens: {s: {columns: [mean(x, 2d)]}}":   "with a comma in quotes",
		"screens: {s: {params: {k: 000001}}}":      "line 3: k: 000001 is ambiguous",
		"screens: {s: {params: {k: &a [*a]}}}":     "cannot contain another list",
		"screens: {s: {subjects: []}}":             "the list is empty",
		"default_report_type: other":               "cannot be changed",
		"indicators: {close: {code: 7}}":           "cannot be changed",
	} {
		_, err := applied(must(applied(nil, full())), "tables:\n px:"+strings.ReplaceAll("\n"+body, "\n", "\n  "))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", body, err, want)
		}
	}
	for _, text := range []string{"", "# nothing", "tables:", "tables: {a: {}}\n---\ntables: {b: {}}"} {
		if _, err := applied(nil, text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestShorterRetention(t *testing.T) {
	for pair, want := range map[[2]string]bool{{"9y", ""}: true, {"", "1d"}: false, {"12m", "1y"}: false, {"365d", "1y"}: true,
		{"366d", "1y"}: false, {"1m", "30d"}: true} {
		if shorter(pair[0], pair[1]) != want {
			t.Errorf("%q: want %t", pair, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(full())
	f.Add("tables: {t: {screens: {a: &a {sort: x asc, params: {d: 2024-01-02, n: null}}, b: *a}}}")
	f.Fuzz(func(t *testing.T, text string) {
		first, err := applied(nil, text)
		if err != nil {
			return
		}
		if second, err := applied(nil, dumped(first)); err != nil || dumped(second) != dumped(first) {
			t.Fatalf("%v:\n%s\n%s", err, dumped(first), dumped(second))
		}
	})
}
