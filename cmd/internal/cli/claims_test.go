package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// datedRows returns a row for each word of cells, on consecutive days or quarter ends. The word -
// leaves a date out.
func datedRows(subject, cadence, cells string) (text string) {
	for n, row := range strings.Fields(cells) {
		date := time.Date(2020, time.Month(4+3*n), 0, 0, 0, 0, 0, time.UTC)
		if cadence == "day" {
			date = time.Date(2020, 1, 1+n, 0, 0, 0, 0, time.UTC)
		}
		if row != "-" {
			text += subject + "," + date.Format(time.DateOnly) + "," + row + "\n"
		}
	}
	return text
}

func TestClaimsAtTheirBoundaries(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{Engine: engine.Options{MaxValues: 6}}) // so histories are read in parts
	const flagged, spans = "-splits s close=per_share", "-series q:3m,h:6m,n:9m,y:12m "
	for n, c := range []struct{ name, cadence, columns, cells, claim, want string }{
		{"a year to June", "quarter", "x", "30 40 11 22 33 44 12 24 36 48", "x=flow", "x=ytd"},
		{"a year to June, declared", "quarter", "x", "30 40 11 22 33 44 12 24 36 48", "x=ytd", ""},
		{"losses", "quarter", "x", "-1 -2 -3 -4 -1 -2 -3 -4", "x=flow", "x=ytd"},
		{"fast growth", "quarter", "x", "1 2 3 4 5 10 15 20", "x=flow", ""},
		{"seasons", "quarter", "x", "10 11 12 30 11 12 13 33", "x=flow", ""},
		{"steady growth", "quarter", "x", "50 51 52 53 54 55 56 57", "x=ytd", "x=flow"},
		{"one payment a year", "quarter", "x", "5 5 5 5 6 6 6 6", "x=ytd", ""},
		{"annual reports", "quarter", "x,report_type", "1,q 1,q 1,q 4,y 1,q 1,q 1,q 4,y", spans + "x=ytd", "x=flow"},
		{"growing spans", "quarter", "x,report_type", "1,q 2,h 3,n 4,y 1,q 2,h 3,n 4,y", spans + "x=flow", ""},
		{"a quoted name", "quarter", "$(x)", "1 2 3 4 1 2 3 4", "$(x)=flow", "'$(x)=ytd'"},
		{"3 for 2", "day", "close,s", "50, 51,1.5", flagged, "close=not_per_share"},
		{"2 for 3", "day", "close,s", "50, 51,0.6667", flagged, "close=not_per_share"},
		{"a small ratio", "day", "close,s", "50, 51,1.4", flagged, ""},
		{"half of the splits", "day", "close,s", "50, 51,2 50, 10,5", flagged, ""},
		{"a misdated split", "day", "close,s", "50, 51,2 25,", flagged, ""},
		{"adjusted when declared", "day", "close,s,declare_date", "50,,2020-03-01 51,2,2020-03-01", flagged, ""},
		{"a reverse split in a halt", "day", "close,s", "5, - 0,0.1 - 52,", "-splits s", "close=per_share"},
		{"a long halt", "day", "close,s", "50, " + strings.Repeat("- ", 60) + "51,2", flagged, ""},
		{"another name", "day", "kurs,s", "50, 51, 25,2 26,", "-splits s", "kurs=per_share"},
		{"a volume", "day", "volume,s", "35, 50, 25,2 40,", "-splits s", ""},
		{"a carried figure", "day", "eps,s", "3, 3, 3,2 3,", "-splits s eps=per_share", ""},
		{"ones between splits", "day", "close,s", "50,1 50,1 50,1 25,2 25,1 25,1", flagged, ""},
		{"a small factor", "day", "close,s", "9,1.05 9,1.05 9,1.05", flagged, "-splits none"},
	} {
		table := fmt.Sprint("t", n)
		target.output("subject,report_date,"+c.columns+"\n"+datedRows("A", c.cadence, c.cells), 0, "",
			"import", "-", "-create", "-table", table, "-cadence", c.cadence)
		said := target.output("", 0, "", strings.Fields("catalog set -table "+table+" "+c.claim)...)
		if strings.Contains(said, "warning") != (c.want != "") || !strings.HasSuffix(said, c.want+"\n") {
			t.Errorf("%s: want the remedy %q, got: %s", c.name, c.want, said)
		}
	}
}

func TestASampleFindsTheOnlySubjectWithEvidence(t *testing.T) {
	var rows strings.Builder
	rows.WriteString("subject,report_date,close,s\n")
	for n := range 1500 {
		rows.WriteString(datedRows(fmt.Sprint("S", n), "day", "50, 51,"))
	}
	rows.WriteString("S701,2020-01-03,25,2\nS703,2020-01-02T15:31:07Z,52,\n")
	mapping := tempFile(t, "m.ini", "[subject]\ncolumn = subject\n[report_date]\ncolumn = report_date\n[indicators]\n* = *\n[table]\nsplits = t.s\n")
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		load := []string{"import", tempFile(t, "px.csv", rows.String()), "-create", "-table", "t", "-cadence", "day", "-map", mapping}
		target.remedy(target.output("", 0, "", append(load, "-dry-run")...), 0)
		for _, mirror := range []string{"-mirror=false", "-mirror"} {
			said := target.output("", 0, "", append(load, mirror)...)
			setsFlag := strings.Contains(said, "so set close=per_share")
			if len(printedRemedy.FindAllString(said, -1)) != 1 || setsFlag != (mirror == "-mirror=false") {
				t.Error(said)
			}
		}
		// Old rows are not mentioned again by each later import.
		target.remedy(target.output("subject,report_date,close\nS702,2020-02-03,5\n", 0, "", "import", "-", "-table", "t"), 0)
		if target.flags[0] == "-addr" {
			target.remedy(target.output("", 0, "", "catalog", "set", "-table", "t", "close=per_share"), 0)
			target.output("", 0, "S701", "catalog", "set", "-table", "t", "close=not_per_share")
		}
	})
}

func TestOneOddSubjectDoesNotChangeTheCatalog(t *testing.T) {
	s, header := newScript(t), "subject,report_date,close,s\n"
	s.pipe(header+datedRows("A", "day", "50, 25,2")+datedRows("B", "day", "50, 25,2"), 0, "import - -create -table t -cadence day")
	s.ok("catalog set -table t -splits s close=per_share", "!warning")
	s.pipe(header+datedRows("C", "day", "50, 51,2"), 0, "import - -table t", "!catalog set", "unseen-split", "(C on ")
	s.ok("check -table t", "!catalog set", "unseen-split", "(C on ")
	if status, out, err := run(t, s.env, "check", "-table", "t", "-subjects", "C"); status != 0 || out != "" || !printedRemedy.MatchString(err) {
		t.Errorf("status %d, %q, %q", status, out, err)
	}
	s.ok("check -table t -subjects C -rules scale", "!warning")
}

func TestDeleteKeepsTheFinalReportOfADay(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	target.output(`subject,report_date,declare_date,report_type,close,paid
dated,2020-01-02,,a,1,
dated,2020-01-02T15:00:01Z,,a,99,
timed,2020-01-02,,a,7,
timed,2020-01-02T15:00:01Z,,a,99,
timed,2020-01-02T16:00:01Z,,a,1,
types,2020-01-02,,a,1,
types,2020-01-02T15:00:01Z,,b,1,
withdrawn,2020-01-02,2020-01-02,a,1,
withdrawn,2020-01-02,2020-01-03,a,,
parts,2020-01-02,,a,1,
parts,2020-01-02T15:00:01Z,,a,,1
`, 0, "first import their values", "import", "-", "-create", "-table", "t", "-cadence", "day", "-amendments", "replace")
	target.output("subject,report_date,report_type,close\ntimed,2020-01-02,a,\n", 0, "", "import", "-", "-table", "t", "-replace")
	said := target.output("", 1, "rows without any value", "check", "-table", "t")
	target.output("", 0, "would delete 2 reports with 1 values", "delete", "-table", "t", "-empty", "-same-day", "-subject", "timed", "-dry-run")
	target.output("", 2, "omit -declared-from", "delete", "-table", "t", "-empty", "-undeclared")
	target.remedy(said, 2)
	target.output("", 0, "8 reports with 7 values", "delete", "-table", "t", "-all", "-dry-run")
	if out := target.output("", 0, "", "export", "-table", "t"); strings.Contains(out, ",99") {
		t.Error(out)
	}
	target.remedy(target.output("subject,report_date,report_type,paid\nparts,2020-01-02,a,1\n", 0, "", "import", "-", "-table", "t"), 1)

	ended := protocol.Put{Table: "t", Reports: []protocol.Report{{Subject: "gone", ReportDate: protocol.SecondsPerDay}}}
	if _, err := n.Feed(t.Context(), &protocol.FeedWrite{Name: "f", Cursor: `{"undated_before":86400}`, Put: ended}); err != nil {
		t.Fatal(err)
	}
	target.claimsHold("t")
	target.output("", 1, "dated-by", "delete", "-table", "t", "-empty", "-yes")
	target.output("", 0, "", "catalog", "set", "-table", "t", "-cadence", "month")
	target.output("", 1, "cadence day", "delete", "-table", "t", "-same-day", "-yes")
}

func TestDeleteOfExtraReportsLosesNoIndicator(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	// Exactly the reports with a close of 99 are extra.
	target.remedy(target.output(`subject,report_date,declare_date,close,split
split,2020-01-02T20:00:01Z,,1,4
split,2020-01-02T21:00:01Z,,1,
hourly,2020-01-02T00:00:00Z,,99,
hourly,2020-01-02T01:00:01Z,,99,
hourly,2020-01-02T02:00:01Z,,1,
hourly,2020-01-03T00:00:00Z,,1,
withdrawn,2020-01-02T15:00:01Z,,1,
withdrawn,2020-01-02T16:00:01Z,2020-01-03,99,
withdrawn,2020-01-02T16:00:01Z,2020-01-04,,
event,2020-01-02,,,4
event,2020-01-02T15:00:01Z,,99,
event,2020-01-02T21:00:01Z,,1,
`, 0, "", "import", "-", "-create", "-table", "t", "-cadence", "day", "-amendments", "replace"), 1)
	target.output("", 0, "7 reports with 8 values", "delete", "-table", "t", "-all", "-dry-run")
	if out := target.output("", 0, "", "export", "-table", "t", "-superseded"); strings.Contains(out, ",99") {
		t.Error(out)
	}
}

func TestDetectDoesNotProposeToSkipAWithdrawal(t *testing.T) {
	for _, header := range []string{"subject,report_date,declare_date,v", "ticker,period_end,filed,v"} {
		file := tempFile(t, "rows.csv", header+"\nA,2020-03-31,2020-04-20,1.5\nB,2020-03-31,2020-04-21,2.5\nA,2020-03-31,2020-04-22,\n")
		if status, out, errs := run(t, nil, "import", "-detect", file); status != 0 || strings.Contains(out+errs, "skip-empty") {
			t.Errorf("status %d: %s%s", status, out, errs)
		}
	}
}

func TestTheRemedyForAPriceNamesItsVolume(t *testing.T) {
	s, header := newScript(t), "subject,report_date,close,volume,s\n"
	s.pipe(header+datedRows("A", "day", "50,9, 50,9,2"), 0, "import - -create -table adjusted -cadence day")
	s.ok("catalog set -table adjusted -splits s close=per_share volume=shares", "add volume=not_shares")
	s.ok("catalog set -table adjusted close=not_per_share volume=not_shares", "!warning")
	s.pipe(header+datedRows("A", "day", "50,9, 25,18,2"), 0, "import - -create -table traded -cadence day")
	s.ok("catalog set -table traded -splits s", "add volume=shares")
	s.ok("catalog set -table traded close=per_share volume=shares", "!warning")
	for _, table := range []string{"adjusted", "traded"} {
		s.ok("screen -o csv -columns x=mean(close*volume,2d) -table "+table, ",450\n")
	}
}
