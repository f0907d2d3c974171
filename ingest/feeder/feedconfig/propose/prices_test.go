package propose

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAllCommandsAgreeOnTheNamesOfClosingPrices(t *testing.T) {
	closes := slices.Concat(colkind.Names("close"), []string{"last", "Adj Close", "s_dq_close", "OfficialClosePrice"})
	others := []string{"volume", "eps", "last_dividend", "price_target"}
	for _, name := range slices.Concat(closes, others) {
		for command, takesForPrice := range map[string]func(*testing.T, string) bool{
			"feed init": feedHasPrices, "import -detect": fileHasPrices, "check": checkFindsSplit, "the check after a write": writeIsWarnedOf,
		} {
			if got, want := takesForPrice(t, name), slices.Contains(closes, name); got != want {
				t.Errorf("%s takes %s for a price: %v, want %v", command, name, got, want)
			}
		}
	}
}

func feedHasPrices(_ *testing.T, name string) bool {
	return closeOf(&schema.Table{Bare: "bars", Columns: []*schema.Column{{Name: name, Class: schema.Number}}}) != nil
}

// fileHasPrices reports whether the rows of a file keep their days. Other figures are dated by the
// quarter that precedes the day.
func fileHasPrices(t *testing.T, name string) bool {
	t.Helper()
	sample := detect.Sample{Name: "bars.csv", CSV: true}
	sample.Open = func(dataset.SourceOptions) (dataset.Source, error) {
		return nil, errors.New("the test needs no preview")
	}
	for i, line := range []string{"ticker,date,statement," + name, "A,2024-01-25,2023-12-31,1.5", "A,2024-04-19,2024-03-31,2.5",
		"A,2024-07-21,2024-06-30,2.7"} {
		sample.Rows = append(sample.Rows, detect.Row{Line: int64(i + 1), Fields: strings.Split(line, ",")})
	}
	mapping, err := detect.Describe(sample)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains(mapping.Text, "\ndate = date")
}

// halving returns two days on which a value halves. They are too few to tell a price by its moves.
func halving(name string) (protocol.Table, *protocol.Put) {
	table := protocol.Table{Number: 1, Name: "bars", Cadence: protocol.CadenceDay, Splits: "bars.split",
		Indicators: []protocol.Indicator{{ID: name}, {ID: "split"}}}
	return table, &protocol.Put{Table: table.Name, IDs: table.IDs(), Reports: []protocol.Report{
		{Subject: "a", ReportDate: protocol.SecondsPerDay, Values: []float64{100, 1}},
		{Subject: "a", ReportDate: 2 * protocol.SecondsPerDay, Values: []float64{50, 2}},
	}}
}

// checkFindsSplit reports whether the halving is a finding while its split is not recorded.
func checkFindsSplit(t *testing.T, name string) bool {
	t.Helper()
	table, put := halving(name)
	checker, err := check.NewChecker(&table, check.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range put.Reports {
		err = errors.Join(err, checker.Add(check.Report{Head: protocol.Head{ReportDate: r.ReportDate}, Values: r.Values}))
	}
	if err := errors.Join(err, checker.Flush()); err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(checker.Take(), func(f check.Finding) bool { return f.Rule == check.RuleSplit })
}

// writeIsWarnedOf reports whether the halving at a recorded split suggests the flag per_share.
func writeIsWarnedOf(t *testing.T, name string) bool {
	t.Helper()
	table, put := halving(name)
	model := oracle.New()
	create := &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}
	if err := errors.Join(model.Apply(1, create), model.Apply(2, &protocol.Write{Put: put})); err != nil {
		t.Fatal(err)
	}
	var written check.Written
	written.Add(put)
	warnings := check.AfterWrite(t.Context(), modelSource{model}, table.Name, &written)
	return strings.Contains(strings.Join(warnings, "\n"), name+"=per_share")
}

// modelSource lets the checks read the oracle.
type modelSource struct{ model *oracle.Model }

func (m modelSource) Tables(context.Context) ([]*protocol.Table, error) {
	return m.model.Catalog().Tables, nil
}

func (m modelSource) Subjects(_ context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
	return m.model.Subjects(q, list)
}

func (m modelSource) Period(_ context.Context, q *protocol.Period, result *protocol.Result) error {
	return m.model.Period(q, result)
}

func (m modelSource) Feeding(context.Context, string) (fed, undated bool, err error) {
	return false, false, nil
}
