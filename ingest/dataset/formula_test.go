package dataset_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// An export puts an apostrophe before what a spreadsheet would take for a formula.
func TestCSVReadsTextsThatAreNoFormulas(t *testing.T) {
	text := "subject,report_date,name,topics,'-x\n'@a,2023-12-31,'=1+1,'+t;u,-3\n'a,2023-12-31,''=1,'t,'-4\n"
	src, err := dataset.NewCSV(input(t, []byte(text)), dataset.SourceOptions{Table: protocol.Table{Name: "t"}, Create: true})
	if err != nil {
		t.Fatal(err)
	}
	if got := src.Columns(); len(got) != 1 || got[0] != "-x" {
		t.Errorf("the indicators are %q", got)
	}
	for _, want := range []struct {
		key, name, topic string
		value            float64
	}{{"@a", "=1+1", "+t", -3}, {"'a", "'=1", "'t", -4}} {
		var rec dataset.Record
		if err := src.Next(&rec); err != nil {
			t.Fatal(err)
		}
		if a := rec.Attributes; a.Key != want.key || a.Name != want.name || a.Topics[0] != want.topic || rec.Report.Values[0] != want.value {
			t.Errorf("read %+v with %v, want %+v", a, rec.Report.Values, want)
		}
	}
}
