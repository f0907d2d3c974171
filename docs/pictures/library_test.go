package main

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/bench/compare"
)

func TestTheLibraryIsPublishedFromARunOfItsOwn(t *testing.T) {
	report := inventedDay()
	report.Contests = report.Contests[:3]
	for i, name := range strings.Fields(libraryTable[0].names) {
		b := report.Contests[i]
		b.ID, b.Sides, b.Lines = name, b.Sides[:2], b.Lines[:1]
		b.Sides[1].Label, b.Lines[0].Peer, b.Lines[0].ID = "baseline", "baseline", name+"/baseline"
	}
	for want, report := range map[string]*compare.Report{libraryNotMeasured: nil, "| `library-rsi`:": report} {
		files, err := generate(withReport(t, libraryReport, report))
		if err != nil || !strings.Contains(files[benchmarksPage], want) {
			t.Errorf("the page lacks %q: %v", want, err)
		}
	}

	report.Contests = report.Contests[:2]
	if _, err := generate(withReport(t, libraryReport, report)); err == nil || !strings.Contains(err.Error(), "library-rsi") {
		t.Errorf("a report without library-rsi: %v", err)
	}
}
