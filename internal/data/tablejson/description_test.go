package tablejson_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/data/jsonscan"
	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestDescriptionOfATableIsReadBack(t *testing.T) {
	table := &protocol.Table{Name: "finance", DefaultReportType: "0408", Series: "quarter:3m, annual:12m", Cadence: protocol.CadenceDay,
		Indicators: []protocol.Indicator{{ID: "eps", Code: "7", Title: "每股 \"收益\"", Unit: "CNY/share", Kind: protocol.MeasureRatio, PerShare: true},
			{ID: "x", PerShare: true}}, Keep: "10y", ReportTypes: []string{"annual", "quarter"}, Amendments: protocol.AmendmentsMerge, Splits: "px.split"}
	got, err := tablejson.ReadDescription(tablejson.Describe(table))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(table, got); diff != "" {
		t.Error(diff)
	}
}

func TestAScreenOfNoSubjectIsNotReadBackAsOneOfAll(t *testing.T) {
	none := []string{protocol.NoSubject}
	table := &protocol.Table{Name: "t", Screens: []protocol.SavedScreen{{Name: "s", Screen: protocol.Screen{Subjects: none}}}}
	got, err := tablejson.ReadDescription(tablejson.Describe(table))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(none, got.Screens[0].Screen.Subjects); diff != "" {
		t.Error(diff)
	}
}

func TestADescriptionClearsNoSetting(t *testing.T) {
	got, err := tablejson.ReadDescription([]byte(`{"cadence":"quarter","keep":"none","report_types":[],"local_midnights":false,"calendars":[]}`))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(&protocol.Table{Cadence: protocol.CadenceQuarter}, got); diff != "" {
		t.Error(diff)
	}
}

func TestAnUpdateNamesABadValue(t *testing.T) {
	for update, want := range map[string]string{
		`{"name":"a","cadence":"week"}`:                       `"week" is not known; expected`,
		`{"name":"a","indicators":[{"id":"x","kind":"odd"}]}`: `"odd" is not known; expected`,
		`{"name":"a","report_types":["q","q"]}`:               `"report_types": report type "q" is listed twice`,
		`{"name":"a","rows_table":1.5}`:                       "rows_table",
	} {
		var s jsonscan.Scanner
		s.Reset([]byte(update))
		tablejson.ReadUpdate(&s, nil)
		if err := s.End(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", update, err, want)
		}
	}
}

// FuzzReadDescription holds that what is read is written so that it reads back.
func FuzzReadDescription(f *testing.F) {
	for _, text := range []string{`{"name":"a","indicators":[{"id":"x","kind":"flow"}],"cadence":"day"}`, `{"cadence":"week"}`, `{"indicators":[{"kind":"none"}]}`, `[]`, `{"x":1}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		table, err := tablejson.ReadDescription(text)
		if err != nil {
			return
		}
		again := tablejson.Describe(table)
		if back, err := tablejson.ReadDescription(again); err != nil || !bytes.Equal(tablejson.Describe(back), again) {
			t.Errorf("%q is written %s (%v)", text, again, err)
		}
	})
}
