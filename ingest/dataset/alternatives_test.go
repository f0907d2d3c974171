package dataset

import (
	"strings"
	"testing"
)

func TestFaultsOfAlternativesAndAdjustments(t *testing.T) {
	const base = "[subject]\ncolumn = s\n[report_date]\ncolumn = d\n[indicators]\nc = close\nr = ratio\n"
	for text, want := range map[string]string{
		base + "[alternatives]\nclose = a, b":                                        "[indicators] has this indicator too",
		base + "[alternatives]\nx = ,":                                               "expected a list",
		base + "[alternatives]\nx = a\n[file]\nindicator = k\nvalue = v":             "needs a column for each indicator",
		base + "[adjusted]\nper_share = close":                                       "splits is missing",
		base + "[adjusted]\nsplits = x":                                              "splits = x: [indicators] has no such indicator",
		base + "[adjusted]\nsplits = ratio\nshares = x":                              "shares = x: [indicators] has no such indicator",
		base + "[adjusted]\nsplits = ratio\nper_share = close\nshares = close":       "close is given twice",
		base + "[adjusted]\nsplits = ratio\nper_share = close\n[kinds]\nc* = shares": "close has a flag in [kinds]",
		base + "[optional.notes]\nx = text":                                          "the mapping has no column x",
		"[subject]\nwithout_column = {file}":                                         "without_column needs one whole column",
		"[subject]\ncolumn = s\nkeys = cik":                                          "expected the column of the code and",
	} {
		if _, err := ParseMapping([]byte(text), "m"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %v, want %q", text, err, want)
		}
	}
}
