package conf

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const goodCatalog = `
; Tables may come in any order.
[table.weather]
number = 7
default_report_type = day
cadence = day
placement = split
market_zone = Asia/Tokyo
[table.finance.indicators]
operating_income = 1001 | operating income | CNY      ; id = code | title | unit
p/e ratio = | price : earnings
"cash = flow" = 1003 | "net" cash flow | USD/share | ytd
bare =
[table.finance]
number = 1
default_report_type = 0408
series = quarter:3m,annual:12m
[table.weather.indicators]
rain = 1001 | 雨 | mm
`

func TestCatalogKeepsTheOrderOfIndicatorsAndSortsTables(t *testing.T) {
	got, err := LoadCatalog(writeFile(t, "catalog.ini", goodCatalog))
	if err != nil {
		t.Fatal(err)
	}
	want := []protocol.Table{
		{Number: 1, Name: "finance", DefaultReportType: "0408", Indicators: []protocol.Indicator{
			{ID: "operating_income", Code: "1001", Title: "operating income", Unit: "CNY"},
			{ID: "p/e ratio", Title: "price : earnings"},
			{ID: "cash = flow", Code: "1003", Title: `"net" cash flow`, Unit: "USD/share", Kind: protocol.MeasureYTD},
			{ID: "bare"},
		}, Series: "quarter:3m, annual:12m"},
		{Number: 7, Name: "weather", DefaultReportType: "day", Indicators: []protocol.Indicator{
			{ID: "rain", Code: "1001", Title: "雨", Unit: "mm"},
		}, Cadence: protocol.CadenceDay, Placement: protocol.PlacementSplit, MarketZone: "Asia/Tokyo"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestCatalogErrorNamesFileSectionAndKey(t *testing.T) {
	const head = "[table.t]\nnumber = 1\ndefault_report_type = q\n[table.t.indicators]\n"
	for _, test := range []struct {
		name, file string
		is         error
		want       string
	}{
		{"a foreign section", "[server]\nport = 1", ErrUnknownSection,
			"[server]: unknown section; expected [table.NAME] or [table.NAME.indicators]"},
		{"keys before any section", "number = 1", ErrUnknownSection,
			"[DEFAULT]: unknown section; expected [table.NAME] or [table.NAME.indicators]"},
		{"a foreign key", "[table.t]\nname = t", ErrUnknownKey,
			"[table.t] name: unknown key; expected number, default_report_type, series, cadence, keep, report_types, amendments, splits, placement, market_zone, overdue or forecasts"},
		{"a table called by a number", "[table.12]\nnumber = 1", ErrBadValue,
			"[table.12]: bad value: a table name must not consist of digits only"},
		{"a table without name", "[table.]\nnumber = 1", ErrBadValue,
			"[table.]: bad value: table name: it is empty"},
		{"a number that is none", "[table.t]\nnumber = one", ErrBadValue,
			`[table.t] number = "one": bad value: expected a positive integer`},
		{"number zero", "[table.t]\nnumber = 0", ErrBadValue,
			`[table.t] number = "0": bad value: expected a positive integer`},
		{"no number", "[table.t]\ndefault_report_type = q", ErrMissing, "[table.t] number: missing"},
		{"no report type", "[table.t]\nnumber = 1", ErrMissing, "[table.t] default_report_type: missing"},
		{"an empty report type", "[table.t]\nnumber = 1\ndefault_report_type = ", ErrBadValue,
			`[table.t] default_report_type = "": bad value: a report type: it is empty`},
		{"two tables of one number", head + "a = 1\n[table.u]\nnumber = 1\ndefault_report_type = q", ErrConflict,
			`[table.u] number = "1": conflict: [table.t] already has this number`},
		{"indicators of no table", head + "a = 1\n[table.u.indicators]\na = 1", ErrMissing,
			"[table.u]: missing: required by its indicators section"},
		{"an id twice", head + "a = 1\na = 2", ErrDuplicateKey, "[table.t.indicators] a: given twice"},
		{"a code twice", head + "a = 1\nb = 1", ErrConflict,
			`[table.t.indicators] b = "1": conflict: 1 is the id or code of a`},
		{"an id that is another's code", head + "a = b\nb = 2", ErrConflict,
			`[table.t.indicators] b = "2": conflict: b is the id or code of a`},
		{"an id that answers use", head + "report_date = 1", ErrBadValue,
			"[table.t.indicators] report_date: bad value: indicator id: it is reserved in results and imports"},
		{"an id that is a tag's", head + "tag.concept = 1", ErrBadValue,
			"[table.t.indicators] tag.concept: bad value: indicator id: it is reserved in results and imports"},
		{"an id with a comma", head + "a,b = 1", ErrBadValue,
			"[table.t.indicators] a,b: bad value: indicator id: it contains a comma, which is a list separator"},
		{"a lone dash", head + "- = 1", ErrBadValue,
			"[table.t.indicators] #1: bad value: indicator id: it begins with #, which starts a comment"},
		{"a code that answers use", head + "a = name", ErrBadValue,
			`[table.t.indicators] a = "name": bad value: the code: it is reserved in results and imports`},
		{"five parts", head + "a = 1 | b | c | flow | e", ErrBadValue,
			`[table.t.indicators] a = "1 | b | c | flow | e": bad value: expected code | title | unit | kind`},
		{"an unknown kind", head + "a = 1 | b | c | d", ErrBadValue,
			`[table.t.indicators] a = "1 | b | c | d": bad value: the kind: expected stock, ytd, flow, ratio or none, or per_share, not_per_share, shares or not_shares, or one of each: flow,per_share`},
		{"an unknown cadence", "[table.t]\ncadence = week", ErrBadValue,
			`[table.t] cadence = "week": bad value: the cadence: expected quarter, month or day`},
		{"a series without months", "[table.t]\nseries = quarter, annual", protocol.ErrSeries,
			`[table.t] series = "quarter, annual": bad value: the series: ` + protocol.ErrSeries.Error()},
		{"a control character", head + "a = 1 | b\ac", ErrBadValue,
			`[table.t.indicators] a = "1 | b\ac": bad value: the title: it contains a control character`},
		{"a control character in the unit", head + "a = 1 | b | c\ad", ErrBadValue,
			`[table.t.indicators] a = "1 | b | c\ad": bad value: the unit: it contains a control character`},
		{"no table", "; empty", ErrBadValue, "bad value: 0 tables; expected 1 to 1024"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(filepath.Dir(writeFile(t, "catalog.ini", test.file)))
			tables, err := LoadCatalog("catalog.ini")
			if err == nil {
				t.Fatalf("loaded %+v, want an error", tables)
			}
			if want := "catalog.ini: " + test.want; err.Error() != want {
				t.Errorf("got  %s\nwant %s", err, want)
			}
			if !errors.Is(err, test.is) {
				t.Errorf("error is not %q: %v", test.is, err)
			}
		})
	}
}

func TestCatalogTablesMayHaveNoIndicators(t *testing.T) {
	tables, err := LoadCatalog("")
	if err != nil || len(tables) != 3 {
		t.Fatalf("%d tables, %v; the built-in catalog has three", len(tables), err)
	}
	for i, table := range tables {
		if int(table.Number) != i+1 || (len(table.Indicators) == 0) != (i > 0) {
			t.Errorf("table %d: %+v", i+1, table)
		}
	}
}

func TestCatalogHasNoMoreTablesAndIndicatorsThanMayBeStored(t *testing.T) {
	var tables, indicators strings.Builder
	indicators.WriteString("[table.t]\nnumber = 1\ndefault_report_type = q\n[table.t.indicators]\n")
	for i := range max(protocol.MaxTables, protocol.MaxIndicators) + 1 {
		if i <= protocol.MaxTables {
			fmt.Fprintf(&tables, "[table.t%d]\nnumber=%d\ndefault_report_type=q\n[table.t%d.indicators]\na=1\n", i, i+1, i)
		}
		fmt.Fprintf(&indicators, "i%d =\n", i)
	}
	for want, text := range map[string]string{
		"bad value: 1025 tables; expected 1 to 1024":                              tables.String(),
		"[table.t.indicators]: bad value: 4097 indicators; expected at most 4096": indicators.String(),
	} {
		if _, err := parseCatalog([]byte(text), "test"); err == nil || err.Error() != "test: "+want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestCatalogIsTheFileBesideTheConfigurationOrBuiltIn(t *testing.T) {
	builtInTables, err := LoadCatalog("")
	if err != nil {
		t.Fatal(err)
	}
	path := writeFile(t, "node.ini", "")
	beside := filepath.Join(filepath.Dir(path), "catalog.ini")
	catalog := func() ([]protocol.Table, string, error) {
		t.Helper()
		c, err := Load(path, LoadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return c.Catalog()
	}

	tables, file, err := catalog()
	if diff := cmp.Diff(builtInTables, tables); err != nil || file != "" || diff != "" {
		t.Errorf("without a file beside it: from %q, %v\n%s", file, err, diff)
	}
	if err := os.WriteFile(beside, []byte(goodCatalog), 0o600); err != nil {
		t.Fatal(err)
	}
	tables, file, err = catalog()
	if err != nil || file != beside || len(tables) != 2 {
		t.Errorf("with a file beside it: %d tables from %q, %v", len(tables), file, err)
	}
	if err := os.WriteFile(beside, []byte("[table.t]"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err = catalog(); !errors.Is(err, ErrMissing) {
		t.Errorf("a bad file beside it is no reason to take another: got %v", err)
	}
}
