package importer_test

import (
	"compress/gzip"
	"context"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/sample/bundled"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// financeTable is table 1 of the shipped catalog.
func financeTable(t testing.TB) protocol.Table {
	t.Helper()
	tables, err := conf.LoadCatalog("")
	if err != nil {
		t.Fatal(err)
	}
	if tables[0].Number != 1 || tables[0].Name != "finance" {
		t.Fatalf("the first table is %d %s, want 1 finance", tables[0].Number, tables[0].Name)
	}
	return tables[0]
}

var ignoreElapsed = cmpopts.IgnoreFields(importer.Summary{}, "Elapsed", "Prefix")

func TestMappingUSReports(t *testing.T) {
	table := financeTable(t)
	src, err := bundled.Reports(table)
	if err != nil {
		t.Fatal(err)
	}
	store := newMemory()
	got, err := importer.Import(context.Background(), src, store, importer.Options{Table: table, InFlight: 4})
	if err != nil {
		t.Fatal(err)
	}
	// The data's README counts 76 repetitions; with report_type by period_focus, as it asks, there
	// are 77.
	want := importer.Summary{Rows: 31_729, Written: 31_652, Superseded: 72, Repeated: 5, Subjects: 4_540,
		Early: 2, FirstEarly: "line 14661: us:NRG, report_date 2016-12-31, report_type annual, declare_date 2016-02-29",
		FirstSuperseded: "line 807: us:SXC, report_date 2015-03-31, report_type quarter, declare_date 2015-04-28",
		Hiding:          "us:FNF, report_date 2015-06-30, declare_date 2015-08-04"}
	if diff := cmp.Diff(want, got, ignoreElapsed); diff != "" {
		t.Error(diff)
	}
	if n := store.restated(); n != 246 {
		t.Errorf("%d restated reports, want 246", n)
	}
	if len(store.reports) != 31_652 || len(store.subjects) != 4_540 {
		t.Errorf("stored %d reports of %d subjects", len(store.reports), len(store.subjects))
	}
	if n := store.values(); n != 416_421 {
		t.Errorf("%d values, want 416,421: the file's 419,864 less those of superseded rows and the omitted revenue", n)
	}
}

func TestMappingUSFilings(t *testing.T) {
	path := need.Data(t, "us-filings/us_filings.csv.gz")
	mapping, err := dataset.LoadMapping("us-filings")
	if err != nil {
		t.Fatal(err)
	}
	table := financeTable(t)
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	text, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	in := dataset.NewInput(text)
	src, err := dataset.NewCSV(in, dataset.SourceOptions{Name: path, Table: table, Mapping: mapping})
	if err != nil {
		t.Fatal(err)
	}
	store := newMemory()
	got, err := importer.Import(context.Background(), src, store, importer.Options{Table: table, Mapping: mapping})
	if err != nil {
		t.Fatal(err)
	}
	want := importer.Summary{Rows: 75_246, Written: 75_231, Superseded: 8, Repeated: 4, Skipped: 3, Subjects: 9_282,
		Early: 68, FirstEarly: "line 6766: us:1073362, report_date 2011-12-31, report_type annual, declare_date 2011-09-30T17:22:39Z",
		FirstSuperseded: "line 40938: us:1434028, report_date 2012-06-30, report_type annual, declare_date 2012-09-25",
		Hiding:          "us:1109357, report_date 2010-09-30, declare_date 2011-04-27T16:57:38Z",
		Losses: []string{`rows of 1648 subjects replace each other's tags, such as "ASF" of us:1000753, and the last row wins; kamaitachi ` +
			"import -members takes one row for each, or separate them with ; in one cell, or date the rows in a column effective"}}
	if diff := cmp.Diff(want, got, ignoreElapsed); diff != "" {
		t.Error(diff)
	}
	if n := store.restated(); n != 1_931 {
		t.Errorf("%d restated reports, want 1,931", n)
	}
	if n := store.values(); n != 1_123_290 {
		t.Errorf("%d values, want 1,123,290", n)
	}
}
