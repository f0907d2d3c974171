package importer_test

import (
	"bytes"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var smallTable = protocol.Table{Number: 1, Name: "small", DefaultReportType: "0408", Indicators: []protocol.Indicator{
	{ID: "income", Code: "1001"}, {ID: "profit", Code: "1002"}, {ID: "收入", Code: "1003"},
}}

func newCSV(t testing.TB, text string, o dataset.SourceOptions) (dataset.Source, error) {
	t.Helper()
	o.Name = "test.csv"
	if o.Table.Name == "" {
		o.Table = smallTable
	}
	return dataset.NewCSV(input(t, []byte(text)), o)
}

func input(tb testing.TB, text []byte) dataset.Input {
	tb.Helper()
	return dataset.NewInput(bytes.NewReader(text))
}
