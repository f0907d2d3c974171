package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestImportRejectsCorrectionsWithoutDeclareDates(t *testing.T) {
	const dated, filing = "subject,report_date,declare_date,x ", "Z,2023,2024-02-15,110"
	var others strings.Builder // They fill more than one write before the correction.
	for i := range 5_000 {
		fmt.Fprintf(&others, "S%d,2023,1 ", i)
	}
	runIntentCases(t, []intentCase{
		{name: "correction", before: dated + filing, rows: xHeader + "Z,2023,115", rejection: "-declare-date",
			remedy: "-declare-date =2024-02-15", column: "x", want: "115"},
		{name: "last row", before: dated + filing, rows: xHeader + others.String() + "Z,2023,115", rejection: "-declare-date"},
		{name: "mirror", before: dated + filing, flags: "-mirror", remedy: "-yes", rows: xHeader + "Z,2023,115", column: "x", want: "115"},
		{name: "dates arrive", before: xHeader + "Z,2023,110", rows: dated + filing, column: "declare_date", want: "2024-02-15"},
		{name: "restatement", before: xHeader + "Z,2023,100", rows: dated + filing, column: "x", want: "100,110"},
		{name: "export", before: dated + filing + " Z,2023,,110", rows: dated + filing + " Z,2023,,110", column: "x", want: "110,110"},
	})
}
