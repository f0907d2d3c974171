package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// importReport prints the results of an import, or of a feed's copy. It is a job.Reporter.
type importReport struct {
	Streams
	*rejects    // nil for a feed, which logs its bad rows
	dryRun, yes bool
}

func (i *importReport) Infof(path, format string, args ...any) {
	fmt.Fprintf(i.Out, "%s: %s\n", path, fmt.Sprintf(format, args...))
}

func (i *importReport) Warnf(path, format string, args ...any) {
	fmt.Fprintf(i.Err, "%s: warning: %s\n", path, fmt.Sprintf(format, args...))
}

func (i *importReport) Meter(label string) *progress.Meter { return progress.NewMeter(i.Err, label) }

func (i *importReport) Mirrored(path string, sum *importer.MirrorSummary) {
	printRemovals(i.Out, path, i.dryRun, sum)
	warnOfMirror(i.Err, path, i.dryRun && !i.yes, sum)
}

// warnOfScreens warns about reports from which screens will get wrong results.
func (i *importReport) warnOfScreens(w io.Writer, path string, sum *importer.Summary) {
	for _, text := range sum.Guesses {
		if text != "" {
			fmt.Fprintf(w, "%s: warning: %s\n", path, text)
		}
	}
	for _, t := range sum.TypeWarnings {
		fmt.Fprintf(w, "%s: warning: %d reports have the type %s: %s\n", path, t.Reports, t.Type, t.Text)
	}
	if sum.Late > 0 {
		fmt.Fprintf(w, "%s: warning: %d reports are dated by a later filing that repeats them, so backtests see them about a year late "+
			"or more; the first is on %s\n", path, sum.Late, sum.FirstLate)
	}
}

// Summary prints the outcome of an import into a table.
func (i *importReport) Summary(path string, t *protocol.Table, sum *importer.Summary, err error) {
	did := "imported"
	switch {
	case i.dryRun:
		did = "checked"
	case err != nil:
		did = "read"
	}
	if err == nil || sum.Rows > 0 {
		printSummary(i.Out, path, did, i.dryRun, sum)
	}
	if sum.Table != nil && sum.Table.Name != "" {
		t = sum.Table
		text := settingsText(t)
		if t.Cadence == protocol.CadenceUnknown {
			text += "; one date shows no cadence, so use catalog set -cadence if this one is wrong"
		}
		fmt.Fprintf(i.Out, "%s: new table %s: %s\n", path, t.Name, text)
	}
	if sum.PreferredTypes != nil && err == nil && !i.dryRun {
		fmt.Fprintf(i.Out, "%s: table %s: set -report-types to %q\n", path, t.Name, strings.Join(sum.PreferredTypes, ","))
	}
	i.warn(i.Err, path, sum, err)
	for _, text := range sum.Unset {
		remedy := "catalog set"
		if strings.HasPrefix(text, "calendars:") { // Only a catalog file can set them.
			remedy = "catalog apply"
		}
		fmt.Fprintf(i.Err, "%s: warning: set this later with kamaitachi %s: %s\n", path, remedy, text)
	}
	if err == nil {
		warnOfHidden(i.Err, path, t, sum)
	}
}

// warnOfHidden warns about reports and values that are stored in a table, but that queries do not
// see.
func warnOfHidden(w io.Writer, path string, t *protocol.Table, sum *importer.Summary) {
	if len(t.ReportTypes) > 0 && sum.Unlisted > 0 {
		fmt.Fprintf(w, "%s: warning: %d reports have types that only a query which names them sees (%s); the table's default types are "+
			"%s (catalog set -report-types)\n", path, sum.Unlisted, strings.Join(sum.UnlistedTypes, ", "), strings.Join(t.ReportTypes, ", "))
	}
	if sum.Hiding != "" {
		fmt.Fprintf(w, "%s: warning: a later declaration hides the values of an earlier one that it lacks, such as %s; "+
			"with catalog set -amendments merge it inherits them\n", path, sum.Hiding)
	}
}

// warn prints warnings about probable mistakes in a file.
func (i *importReport) warn(w io.Writer, path string, sum *importer.Summary, err error) {
	if err == nil {
		i.warnOfScreens(w, path, sum)
	}
	if sum.Early > 0 {
		fmt.Fprintf(w, "%s: warning: %d reports are declared before their report_date, the first on %s\n", path, sum.Early, sum.FirstEarly)
	}
	if sum.ZeroDates > 0 {
		fmt.Fprintf(w, "%s: warning: %d reports have the report_date 0, which is 1970-01-01; leave it empty where there is no date; the first is on %s\n",
			path, sum.ZeroDates, sum.FirstZeroDate)
	}
	for _, text := range sum.MarketDays.Warnings() {
		fmt.Fprintf(w, "%s: warning: %s\n", path, text)
	}
	if merged := sum.MarketDays.Merged; sum.FirstSuperseded != "" && (merged == 0 || sum.Superseded > merged) {
		fmt.Fprintf(w, "%s: warning: rows of one report (same subject, report_date, report_type, declare_date) differ, and the last one "+
			"wins; the first that replaces another is on %s\n", path, sum.FirstSuperseded)
	}
	for _, warning := range sum.Losses {
		fmt.Fprintf(w, "%s: warning: %s\n", path, warning)
	}
	if err == nil && sum.Rows == 0 {
		fmt.Fprintf(w, "%s: warning: the file has a header but no rows\n", path)
	}
}

// printSummary prints a line about what an import did, or would do.
func printSummary(w io.Writer, path, did string, dry bool, s *importer.Summary) {
	atLeast, about := "", ""
	if s.Unknown > 0 {
		atLeast = "at least "
	}
	if s.Uncounted {
		about = "about "
	}
	written := fmt.Sprintf("%s%s%d reports of %d subjects written", atLeast, about, s.Written, s.Subjects)
	if dry {
		written = fmt.Sprintf("would write %s%d reports of %d subjects", about, s.Written, s.Subjects)
	}
	if s.Described > 0 {
		written += fmt.Sprintf(" and %d rows with only attributes", s.Described)
	}
	written += changesText(&s.Changes)
	fmt.Fprintf(w, "%s: %s %d rows: %s, %s%d superseded, %s%d repeated, %d rejected, %d skipped in %.2f s (%.0f rows/s)\n",
		path, did, s.Rows, written, about, s.Superseded, about, s.Repeated, s.Rejected, s.Skipped, s.Elapsed.Seconds(),
		float64(s.Rows)/max(s.Elapsed.Seconds(), 1e-9))
	if len(s.Created) > 0 {
		fmt.Fprintf(w, "%s: new indicators: %v\n", path, s.Created)
	}
}

// changesText returns the counts of changes in brackets; "" = they were not counted.
func changesText(c *importer.Changes) string {
	if !c.Counted {
		return ""
	}
	about := ""
	if c.Inexact {
		about = "about "
	}
	return fmt.Sprintf(" (%s%d new, %s%d changed, %s%d unchanged; %s%d values changed)", about, c.New, about, c.Changed, about, c.Same,
		about, c.Values)
}

// printRemovals prints what a mirror removed, or would remove. A dry run names the first ones.
func printRemovals(w io.Writer, path string, dry bool, sum *importer.MirrorSummary) {
	verb := "removed"
	if dry {
		verb = "would remove"
	}
	if sum.OfAttributes {
		fmt.Fprintf(w, "%s: the attributes of %d subjects differed; %s those of %d of %d subjects, which the file lacks\n", path,
			sum.SubjectsChanged, verb, sum.SubjectsCleared, sum.Stored)
	} else {
		fmt.Fprintf(w, "%s: %s %d of %d stored reports, which the file lacks\n", path, verb, sum.Removed, sum.Stored)
	}
	if !dry {
		return
	}
	for _, text := range sum.Removals {
		fmt.Fprintf(w, "  %s\n", text)
	}
	if more := sum.Removed + sum.SubjectsCleared - len(sum.Removals); more > 0 {
		fmt.Fprintf(w, "  and %d more\n", more)
	}
}

func warnOfMirror(w io.Writer, path string, unconfirmed bool, sum *importer.MirrorSummary) {
	if unconfirmed && sum.NeedsYes() {
		fmt.Fprintf(w, "%s: warning: that is more than half, so the import needs -yes\n", path)
	}
	if sum.Expired > 0 {
		fmt.Fprintf(w, "%s: warning: %d of these reports are not kept: they are before the cutoff of the table's retention\n", path, sum.Expired)
	}
}
