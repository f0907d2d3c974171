package importer_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestTheFirstDescriptionWithASettingDecidesIt(t *testing.T) {
	first, second := []protocol.Calendar{{Name: "first"}}, []protocol.Calendar{{Name: "second"}}
	var got protocol.Table
	for _, about := range []*protocol.Table{{Keep: "10y"}, nil, {Keep: "1y", Calendars: first}, {Calendars: second}, {Splits: "px.split"}} {
		got = importer.Planned(got, about)
	}
	if diff := cmp.Diff(protocol.Table{Keep: "10y", Calendars: first, Splits: "px.split"}, got); diff != "" {
		t.Error(diff)
	}
}
