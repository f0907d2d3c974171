package pipeline

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestABadRowNamesTheIndicatorsThatItLoses(t *testing.T) {
	table := protocol.Table{Name: "px", Indicators: []protocol.Indicator{{ID: "close"}, {ID: "split"}}}
	long, err := dataset.ReadMapping("", map[string]string{"subject": "subject", "date": "day", "indicator": "metric", "value": "v"})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		isLong bool
		row    string
		lost   []string
	}{
		{false, "a,2024-01-02,oops,2", []string{"close"}},
		{false, "a,2024-01-02,5,oops", []string{"split"}},
		{false, "a,2024-01-02,oops,oops", []string{"close", "split"}},
		{false, "a,oops,5,", []string{"close"}},
		{false, ",2024-01-02,5,2", []string{"close", "split"}},
		{true, "a,2024-01-02,close,oops", []string{"close"}},
		{true, "a,2024-01-02,split,oops", []string{"split"}},
		{true, "a,oops,split,2", []string{"split"}},
		{true, "a,oops,split,", nil},
	} {
		names, o := []string{"subject", "report_date", "close", "split"}, dataset.SourceOptions{Table: table}
		if c.isLong {
			names, o.Mapping = []string{"subject", "day", "metric", "v"}, long
		}
		converter, err := dataset.NewConverter(names, "", o)
		if err != nil {
			t.Fatal(err)
		}
		p := &Plan{Converter: converter, Mapped: converter.Used(), subject: converter.SubjectFields(), Key: converter.Identity(),
			Fields: make([]sqldb.Column, len(names))}
		bad, _ := p.convert(&dataset.Row{Fields: bytes.Split([]byte(c.row), []byte(","))}, new(dataset.Record))
		if bad == nil || !slices.Equal(p.lost, c.lost) {
			t.Errorf("%s loses %q, want %q; the fault is %v", c.row, p.lost, c.lost, bad)
		}
	}
}

func TestManyBadPricesHideNoUncontainedFault(t *testing.T) {
	for _, lost := range []string{"split", beyondLimit} {
		f := &Feed{ratios: []string{"split"}}
		for row := range uint64(maxBadRows + 1) {
			f.bad.set(row+1, "bad", "close")
		}
		before := f.uncontainedSince(70)
		f.bad.set(0, "bad", lost)
		during := f.uncontainedSince(70)
		f.bad.set(0, "")
		if after := f.uncontainedSince(70); before != 0 || during != 70 || after != 0 {
			t.Errorf("before, during and after the loss of %q, the delays begin at %d, %d and %d", lost, before, during, after)
		}
	}
}
