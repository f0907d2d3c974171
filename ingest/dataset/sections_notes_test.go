package dataset_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// firstError returns the first error of a CSV that is not a skipped row, or "".
func firstError(t *testing.T, text string, words map[string]string) string {
	t.Helper()
	m, err := dataset.ReadMapping("", words)
	if err != nil {
		t.Fatal(err)
	}
	src, err := newCSV(t, text, dataset.SourceOptions{Mapping: m, Create: true})
	for err == nil {
		err = src.Next(new(dataset.Record))
		if bad, ok := errors.AsType[*dataset.RowError](err); ok && bad.Skip {
			err = nil
		}
	}
	if err == io.EOF {
		return ""
	}
	return err.Error()
}

func TestErrorOfANoteNamesTheRemedy(t *testing.T) {
	const dated, undated, list = "subject,report_date,a\nA,2023,1\n", "subject,a\nA,1\n", "subject,name\n000001,平安银行\n"
	for _, c := range []struct {
		top, word, value string
		notes            []string
	}{
		{dated, "subject", "subject", []string{",,\n数据来源：Wind,,", `"Source: the exchange, January 2024.",,`, "Unit,,USD", ",,USD",
			"Source: a, b", "Source: a, b, c, d", `Source: "X" ltd`, "Source:,Wind,", "A,Total,1"}},
		{undated, "date", "=2023", []string{"数据来源：东方财富Choice数据,", "制表人：张三,", "Source:,Wind", `"Source: a, b",`, "Note: a, b, c"}},
		{list, "topic", "=x", []string{"注：以上数据未经审计,", "单位:元,", "数据来源：,Wind", ",\n以上数据未经审计,", "合计,100", "Total,"}},
	} {
		for _, note := range c.notes {
			text, words := c.top+note+"\n", map[string]string{c.word: c.value}
			if got := firstError(t, text, words); strings.Count(got, "-skip notes") != 1 || strings.Contains(got, "-comma") {
				t.Errorf("%q: %q", note, got)
			}
			words["skip"] = "notes"
			if got := firstError(t, text, words); got != "" {
				t.Errorf("%q with -skip notes: %s", note, got)
			}
		}
	}
	for _, row := range []string{"A,,2", "A,2O22,2", "A,2022,oops", `"Apple, Inc.",2022,2`} {
		if got := firstError(t, dated+row+"\n", nil); got == "" || strings.Contains(got, "-skip notes") {
			t.Errorf("%q is no note: %q", row, got)
		}
	}
	if got := firstError(t, "subject,a\n单位,元\nA,1\n", map[string]string{"date": "=2023"}); !strings.Contains(got, "-skip units") {
		t.Errorf("units: %q", got)
	}
}

func TestSubjectsOfAListAreNoNotes(t *testing.T) {
	const words = "subject=code topic==x skip=notes"
	checkLayouts(t, []layoutCase{
		{"tickers", "code,name\nA,\nSUM,\n\nBRK B,\n", words, "A; SUM; BRK B"},
		{"companies", "code,name\nShell,\nTotal,\n", words, "Shell; Total"},
		{"a named company", "code,name\nBP,\nTotal,TotalEnergies\n", words, "BP; Total"},
		{"exact keys", "code,name\nBP,\nTotal,\n", words + " pad=0", "BP; Total"},
		{"colons", "code,name\n中国：CPI,\n中国：PPI,\n指数:沪深300,\n注：未经审计,\n", words, "中国：CPI; 中国：PPI; 指数:沪深300; skip 5"},
	})
}

func TestBadHeaderBelowATitleNamesSkip(t *testing.T) {
	const text = ",Figures,,\n,,,\n,Item,2022,2023\n,Sales,1,2\n"
	words := map[string]string{"columns": "dates", "subject": "=A", "indicator": "column 2"}
	if got := firstError(t, text, words); !strings.HasSuffix(got, "add -skip 2") {
		t.Error(got)
	}
	words["skip"] = "2"
	if got := firstError(t, text, words); got != "" {
		t.Error(got)
	}
}
