package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/catalogfile"
	"github.com/kamaitachi/kamaitachi/cmd/internal/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func catalogCommand(l link) *cobra.Command {
	set := command.New(catalogSetText, command.Any, func(f *pflag.FlagSet) command.Run {
		c := &catalogChange{link: l}
		c.flags(f)
		return c.run
	})
	with := func(t command.Text, args int, flags func(*pflag.FlagSet, link) command.Run) *cobra.Command {
		return command.New(t, args, func(f *pflag.FlagSet) command.Run { return flags(f, l) })
	}
	list := func(kind, short string, ask func(*pflag.FlagSet, *asked) asker) *cobra.Command {
		return queryKindCommand(l, query{kind, short, ask, "\n  kamaitachi catalog " + kind})
	}
	return command.Group(catalogText, set, list("list", "list the tables with their settings", askSettings),
		with(catalogDefineText, command.Any, defineFlags), list("formulas", "list the formulas", askFormulas),
		with(catalogSaveText, 2, saveFlags), list("screens", "list the saved screens", askScreens), with(catalogShowText, 1, showFlags),
		with(catalogDeleteText, 0, undefineFlags), with(catalogDumpText, 0, catalogDumpFlags), with(catalogApplyText, 1, catalogApplyFlags),
		with(catalogLibraryText, command.Any, catalogLibraryFlags))
}

// catalogChange has the flags of `kamaitachi catalog set`.
type catalogChange struct {
	link                                  link
	ask                                   confirmation
	display                               displayFlags
	fresh                                 freshFlag
	table, series, cadence, placement     string
	keep, reportTypes, amendments, splits string
	marketZone, localMidnights, rowsTable string

	before, after []*protocol.Table // the catalog, as preview found and predicted it
}

func (c *catalogChange) flags(f *pflag.FlagSet) {
	c.link.flags(f)
	f.StringVar(&c.table, "table", "1", "`table` by name or number")
	f.StringVar(&c.series, "series", "", "report types that form one series, and the `months` that their flows span: \"quarter:3m, "+
		"annual:12m\"; none = each type is its own series")
	f.StringVar(&c.cadence, "cadence", "", "reporting `frequency`: quarter, month or day")
	choices(f, "cadence", "quarter", "month", "day")
	f.StringVar(&c.keep, "keep", "", "drop reports that are older than this `span` before the newest one, now and later: 90d, 18m, 8q, "+
		"10y; none = keep all")
	f.StringVar(&c.reportTypes, "report-types", "", "report `types` for queries that name none, the preferred one first; none = all")
	f.StringVar(&c.amendments, "amendments", "", "`rule` for a later declaration: merge inherits the values that it lacks, replace does not")
	choices(f, "amendments", "merge", "replace")
	f.StringVar(&c.splits, "splits", "", "`indicator` with the split ratios that adjust per-share values and share counts, such as px.split; or none")
	f.StringVar(&c.placement, "placement", "", "`where` the reports are: everywhere, or split over the shards, which with several shards is final")
	choices(f, "placement", "everywhere", "split")
	f.StringVar(&c.marketZone, "market-zone", "", "IANA time `zone` whose calendar days are the table's days, such as America/New_York; or none")
	f.StringVar(&c.localMidnights, "local-midnights", "", "`true` if each report date stands for the start of its day in the market zone, as on "+
		"the legacy server; or false")
	choices(f, "local-midnights", "true", "false")
	f.StringVar(&c.rowsTable, "rows-table", "", "for table 1: another `table` that the routes of /data/v1 use for the number 1; or none")
	c.display.define(f, "named indicators and formulas")
	c.fresh.define(f)
	f.BoolVar(&c.ask.dry, "dry-run", false, "show the result and count what -keep would drop; change nothing")
	f.BoolVar(&c.ask.yes, "yes", false, "do not ask before -keep drops reports; required in the shell, and if standard input is not a terminal")
}

func (c *catalogChange) run(ctx context.Context, args []string) (err error) {
	change, err := c.change(args)
	if err != nil {
		return err
	}
	r := &destination.Remote{Client: c.link.shared}
	if r.Client == nil {
		if r, err = destination.OpenRemote(ctx, c.link.addr); err != nil {
			return err
		}
		defer r.Close()
	}
	w := &protocol.PutTables{Tables: []protocol.Table{change}}
	t, err := c.preview(ctx, r, w)
	if err != nil {
		return err
	}
	warnOfCatalog(c.link.Err, catalogfile.SplitWarnings(c.before, c.after))
	would, err := c.confirmKeep(ctx, r, t)
	if err != nil {
		return err
	}
	if c.ask.dry {
		fmt.Fprint(c.link.Out, "would set ")
	} else if err := reportingLost(ctx, c.link.Err, r, func() error { return r.PutTables(ctx, w) }); err != nil {
		return err
	} else if would.Reports > 0 {
		fmt.Fprintf(c.link.Out, "dropped the reports before %s\n", times.Format(would.Cutoff.Seconds))
	}
	printDescription(c.link.Out, t, &w.Tables[0])
	if !c.ask.dry {
		warnOfClaims(ctx, c.link.Err, r, c.before, c.after)
	}
	return c.warnOfUnusedTypes(ctx, r.Client, t)
}

// preview completes a write for the table of -table, and returns what it will make of it.
func (c *catalogChange) preview(ctx context.Context, r *destination.Remote, w *protocol.PutTables) (*protocol.Table, error) {
	tables, err := r.Tables(ctx)
	if err != nil {
		return nil, err
	}
	at, err := destination.FindTable(tables, c.table)
	if err != nil {
		return nil, err
	}
	change := &w.Tables[0]
	change.Name = tables[at].Name
	change.Splits = byname.StoredSplits(tables, change.Splits)
	c.display.addTo(change, tables[at])
	if err := c.fresh.addTo(change, tables[at], c.link.Err); err != nil {
		return nil, err
	}
	for i := range change.Indicators { // nothing is created by a misspelt name
		if err := identify(tables[at], &change.Indicators[i]); err != nil {
			return nil, err
		}
	}
	grown, err := destination.GrowTables(tables, w)
	if err != nil {
		return nil, err
	}
	if c.ask.dry {
		warnOfLost(c.link.Err, shipped.Lost(tables, grown))
	}
	c.before, c.after = tables, grown
	return grown[at], nil
}

// confirmKeep prints what the retention of -keep would drop, and asks if that is anything.
func (c *catalogChange) confirmKeep(ctx context.Context, r *destination.Remote, t *protocol.Table) (would protocol.Removed, err error) {
	if c.keep == "" || t.Keep == "" {
		return would, nil
	}
	if would, err = r.Expired(ctx, &protocol.Remove{Kind: protocol.RemoveExpired, Table: t.Name, Dry: true, Keep: t.Keep}); err != nil {
		return would, err
	}
	s := c.link.Streams
	if !would.Newest.Given {
		fmt.Fprintln(s.Out, "would drop nothing: the table has no reports")
		return would, nil
	}
	fmt.Fprintf(s.Out, "would drop %d reports of %d subjects: those before %s, which is %s before the newest report, of %s\n",
		would.Reports, would.Subjects, times.Format(would.Cutoff.Seconds), t.Keep, times.Format(would.Newest.Seconds))
	switch {
	case c.ask.dry || would.Reports == 0:
		return would, nil
	case c.link.shared != nil && !c.ask.yes: // the shell owns the input
		return would, usageError("confirm with -yes")
	}
	return would, c.ask.confirm(s)
}

// warnOfUnusedTypes warns of default report types that no report has: a misspelt one hides reports.
func (c *catalogChange) warnOfUnusedTypes(ctx context.Context, to *client.Client, t *protocol.Table) error {
	if c.reportTypes == "" {
		return nil
	}
	for _, typ := range t.ReportTypes {
		var found protocol.ScreenResult
		err := to.Screen(ctx, &protocol.Screen{Table: t.Name, ReportTypes: []string{typ}, Limit: 1}, &found)
		if errors.Is(err, protocol.ErrForbidden) || errors.Is(err, protocol.ErrUnsupported) { // the user may not read, or the node is old
			return nil
		}
		if err != nil {
			return err
		}
		if found.Universe == 0 {
			fmt.Fprintf(c.link.Err, "kamaitachi catalog: warning: table %s has no report of the type %q\n", t.Name, typ)
		}
	}
	return nil
}

// change returns what the arguments and flags say, without the name of the table.
func (c *catalogChange) change(args []string) (t protocol.Table, err error) {
	if len(args) == 0 && c.display.texts.Set != 0 {
		return t, usageError("name the indicators or formulas that get this title, unit or format")
	}
	if len(args) == 0 && c.fresh.given {
		return t, usageError("name the formulas that get -fresh")
	}
	settings := cmp.Or(c.series, c.cadence, c.keep, c.reportTypes, c.amendments, c.splits, c.placement, c.marketZone, c.localMidnights, c.rowsTable)
	if len(args) == 0 && settings == "" {
		return t, usageError("specify what to set: INDICATOR=KIND, -title, -unit, -format, -series, -cadence, -keep, -report-types, " +
			"-amendments, -splits, -placement, -market-zone, -local-midnights or -rows-table")
	}
	t.Series, t.Keep, t.Splits, t.MarketZone, t.RowsTable = c.series, c.keep, c.splits, c.marketZone, c.rowsTable
	if _, err := marketzone.Load(c.marketZone); err != nil && c.marketZone != protocol.NoSetting {
		return t, usageError("-market-zone: %v", err)
	}
	for _, flag := range []struct {
		name, value string
		parse       func(string) error
	}{
		{"series", c.series, func(v string) (err error) { _, err = protocol.ParseSeries(v); return err }},
		{"cadence", c.cadence, func(v string) error { return t.Cadence.UnmarshalText([]byte(v)) }},
		{"keep", c.keep, func(v string) (err error) { _, err = protocol.ParseRetention(v); return err }},
		{"report-types", c.reportTypes, func(v string) (err error) { t.ReportTypes, err = protocol.ParseReportTypes(v); return err }},
		{"amendments", c.amendments, func(v string) error { return t.Amendments.UnmarshalText([]byte(v)) }},
		{"placement", c.placement, func(v string) error { return t.Placement.UnmarshalText([]byte(v)) }},
		{"local-midnights", c.localMidnights, func(v string) error { return setLocalMidnights(&t, v) }},
	} {
		if flag.value == "" {
			continue
		}
		if err := flag.parse(flag.value); err != nil {
			return t, usageError("-%s %q: %v", flag.name, flag.value, err)
		}
	}
	for _, arg := range args {
		at := strings.LastIndexByte(arg, '=')
		if at < 0 && (c.display.texts.Set != 0 || c.fresh.given) {
			t.Indicators = append(t.Indicators, protocol.Indicator{ID: arg})
			continue
		}
		if at < 0 {
			return t, usageError("%q: expected INDICATOR=KIND, such as revenue=flow", arg)
		}
		in := protocol.Indicator{ID: arg[:at]}
		if err := in.SetKind(arg[at+1:]); err != nil {
			return t, usageError("%q: invalid kind: %v", arg, err)
		}
		t.Indicators = append(t.Indicators, in)
	}
	return t, nil
}

// setLocalMidnights gives a write the value of -local-midnights.
func setLocalMidnights(t *protocol.Table, value string) error {
	t.LocalMidnights, t.NoLocalMidnights = value == "true", value == "false"
	if !t.LocalMidnights && !t.NoLocalMidnights {
		return errors.New("expected true or false")
	}
	return nil
}

// identify replaces the name of an indicator, its id or code, by its id.
func identify(t *protocol.Table, in *protocol.Indicator) error {
	for have := range destination.Indicators(t) {
		if have.ID == in.ID || have.Code == in.ID && in.ID != "" {
			in.ID = have.ID
			return nil
		}
	}
	if t.Formula(in.ID) != nil {
		return fmt.Errorf("%s is a formula of table %s, and has no kind", in.ID, t.Name)
	}
	names := func(yield func(string) bool) {
		for have := range destination.Indicators(t) {
			if !yield(have.ID) {
				return
			}
		}
	}
	return fmt.Errorf("table %s has no indicator %q%s", t.Name, in.ID, suggest.Hint(in.ID, names))
}

// printDescription prints how a table is described now, with the indicators and formulas of a
// write.
func printDescription(w io.Writer, t, change *protocol.Table) {
	fmt.Fprintf(w, "table %s: series %s, %s\n", t.Name, cmp.Or(t.Series, protocol.NoSeries), settingsText(t))
	for _, one := range change.Indicators {
		for in := range destination.Indicators(t) {
			if in.ID != one.ID {
				continue
			}
			text := cmp.Or(in.Kind, protocol.MeasureNone).String()
			if in.PerShare {
				text += ", per_share"
			} else if in.Shares {
				text += ", shares"
			}
			if one.Set != 0 {
				text += displayText(in.Title, in.Unit, in.Format)
			}
			fmt.Fprintf(w, "%s: %s\n", in.ID, text)
		}
	}
	for i := range change.Formulas {
		fmt.Fprintln(w, formulaText(&change.Formulas[i]))
	}
}

// settingsText returns the cadence of a table, and the settings that it has.
func settingsText(t *protocol.Table) string {
	text := "cadence " + cmp.Or(t.Cadence, protocol.CadenceQuarter).String()
	for _, setting := range [][2]string{{"keep", t.Keep}, {"report types", strings.Join(t.ReportTypes, ",")},
		{"amendments", t.Amendments.String()}, {"splits", t.Splits}, {"placement", t.Placement.String()}, {"market zone", t.MarketZone},
		{"rows table", t.RowsTable}} {
		if setting[1] != "" {
			text += ", " + setting[0] + " " + setting[1]
		}
	}
	if t.LocalMidnights {
		text += ", local midnights"
	}
	return text
}

// askSettings is `kamaitachi catalog list`.
func askSettings(*pflag.FlagSet, *asked) asker {
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		var catalog protocol.Catalog
		err := c.Catalog(ctx, &catalog)
		g := &grid{columns: []string{"table", "name", "series", "cadence", "keep", "report_types", "amendments", "splits", "per_share", "placement", "shares"}}
		zoned := slices.ContainsFunc(catalog.Tables, func(t *protocol.Table) bool { return t.MarketZone != "" })
		if zoned {
			g.columns = append(g.columns, "market_zone")
		}
		migrated := slices.ContainsFunc(catalog.Tables, func(t *protocol.Table) bool { return t.LocalMidnights || t.RowsTable != "" })
		if migrated {
			g.columns = append(g.columns, "local_midnights", "rows_table")
		}
		for _, t := range catalog.Tables {
			var perShare, shares []string
			for in := range destination.Indicators(t) {
				if in.PerShare {
					perShare = append(perShare, in.ID)
				} else if in.Shares {
					shares = append(shares, in.ID)
				}
			}
			row := []cell{intCell(int64(t.Number))}
			for _, text := range []string{t.Name, t.Series, cmp.Or(t.Cadence, protocol.CadenceQuarter).String(), t.Keep, strings.Join(t.ReportTypes, ","),
				cmp.Or(t.Amendments, protocol.AmendmentsReplace).String(), t.Splits, strings.Join(perShare, ","),
				cmp.Or(t.Placement, protocol.PlacementEverywhere).String(), strings.Join(shares, ",")} {
				row = append(row, textCell(text))
			}
			if zoned {
				row = append(row, textCell(t.MarketZone))
			}
			if migrated {
				row = append(row, textCell(strconv.FormatBool(t.LocalMidnights)), textCell(t.RowsTable))
			}
			g.rows = append(g.rows, row)
		}
		return g, err
	}
}
