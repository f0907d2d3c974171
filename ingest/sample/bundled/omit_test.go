package bundled

import (
	"math"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

func TestSampleOmitsOnlyContradictoryRevenue(t *testing.T) {
	tables, err := conf.LoadCatalog("")
	if err != nil {
		t.Fatal(err)
	}
	read := func(src dataset.Source, err error) *buffered {
		if err != nil {
			t.Fatal(err)
		}
		b, err := readAll(src)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	file, sample := read(original(tables[0])), read(Reports(tables[0]))
	if len(file.rows) != len(sample.rows) {
		t.Fatalf("%d of %d rows", len(sample.rows), len(file.rows))
	}
	values, companies := 0, map[string]bool{}
	for i, rec := range file.rows {
		for column, want := range rec.Report.Values {
			switch got := sample.rows[i].Report.Values[column]; {
			case math.Float64bits(got) == math.Float64bits(want):
			case math.IsNaN(got) && file.Columns()[column] == revenue:
				values++
				companies[rec.Report.Subject] = true
			default:
				t.Fatalf("line %d: %s changed from %v to %v", rec.Line, file.Columns()[column], want, got)
			}
		}
	}
	if values != 2_481 || len(companies) != 499 {
		t.Errorf("omitted %d values of %d companies; NOTICE and README.md state other counts", values, len(companies))
	}
	for symbol := range strings.FieldsSeq("LPNT NEE FDP LUK FNF INCY JNJ UTHR XNCR CYH AHL PBF MTOR ABBV JPM QEP ZBH SCG NNI") {
		if !companies["us:"+symbol] {
			t.Errorf("the wrong revenue of %s remains", symbol)
		}
	}
	// Seasons, fast growth, mergers, spin-offs and one-off gains.
	for symbol := range strings.FieldsSeq("HRB CRAY INTU FB NVDA CHTR MPLX XRX BAX SIX FUN SMG MDLZ RAI CPT AAPL AMZN") {
		if companies["us:"+symbol] {
			t.Errorf("true revenue of %s is omitted", symbol)
		}
	}
}
