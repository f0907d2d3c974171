package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/internal/schema"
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
		return queryKindCommand(l, query{kind, short, ask, "\n  kamaitachi catalog " + shellword.Quote(kind)})
	}
	return command.Group(catalogText, set, list("list", "list the tables with their settings", askSettings),
		with(catalogDefineText, command.Any, defineFlags), list("formulas", "list the formulas", askFormulas),
		with(catalogSaveText, 2, saveFlags), list("screens", "list the saved screens", askScreens), with(catalogShowText, 1, showFlags),
		with(catalogDeleteText, 0, undefineFlags), with(catalogDumpText, 0, catalogDumpFlags), with(catalogApplyText, 1, catalogApplyFlags),
		with(catalogLibraryText, command.Any, catalogLibraryFlags))
}

// catalogChange has the flags of `kamaitachi catalog set`.
type catalogChange struct {
	link     link
	ask      confirmation
	fields   fieldFlags
	table    string
	settings map[string]*string // by the keys of schema.Settings

	before, after []*protocol.Table // the catalog, as preview found and predicted it
}

func (c *catalogChange) flags(f *pflag.FlagSet) {
	c.link.flags(f)
	f.StringVar(&c.table, "table", "1", "`table` by name or number")
	c.settings = map[string]*string{}
	for _, s := range schema.Settings {
		if len(s.Choices) == 0 {
			c.settings[s.Key] = f.String(s.Flag(), "", s.Help+"; none = "+s.None)
		} else {
			c.settings[s.Key] = f.String(s.Flag(), "", s.Help)
			choices(f, s.Flag(), s.Choices...)
		}
	}
	c.fields = newFieldFlags(f, "named indicators and formulas")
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
		afterCatalogChange(ctx, c.link.Err, r, c.before, c.after)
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
	if err := c.fields.addTo(change, tables[at], c.link.Err); err != nil {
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
	if *c.settings["keep"] == "" || t.Keep == "" {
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
	if would.Reports == 0 && would.Values > 0 {
		fmt.Fprintf(s.Out, "would drop %d values of older reports that stay for their split ratios\n", would.Values)
	}
	switch {
	case c.ask.dry || would.Reports+would.Values == 0:
		return would, nil
	case c.link.shared != nil && !c.ask.yes: // the shell owns the input
		return would, usageError("confirm with -yes")
	}
	return would, c.ask.confirm(s)
}

// warnOfUnusedTypes warns of default report types that no report has: a misspelt one hides reports.
func (c *catalogChange) warnOfUnusedTypes(ctx context.Context, to *client.Client, t *protocol.Table) error {
	if *c.settings["report_types"] == "" {
		return nil
	}
	for _, typ := range t.ReportTypes {
		var found protocol.ScreenResult
		err := to.Screen(ctx, &protocol.Screen{Table: t.Name, ReportTypes: []string{typ}, Fresh: protocol.FreshNone, Limit: 1}, &found)
		if errors.Is(err, protocol.ErrForbidden) { // the user may not read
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
	if _, hasFresh := c.fields["fresh"]; len(args) == 0 && hasFresh && len(c.fields) == 1 {
		return t, usageError("name the formulas that get -fresh")
	}
	if len(args) == 0 && len(c.fields) > 0 {
		return t, usageError("name the indicators or formulas that get this title, unit or format")
	}
	for _, s := range schema.Settings {
		text := *c.settings[s.Key]
		if text == "" {
			continue
		}
		if err := s.Of(&t).Parse(text); err != nil {
			return t, usageError("-%s %q: %v", s.Flag(), text, err)
		}
	}
	if len(args) == 0 && !slices.ContainsFunc(schema.Settings, func(s schema.Setting) bool { return s.IsSet(&t) }) {
		return t, usageError("specify what to set: INDICATOR=KIND, -title, -unit, -format, %s", schema.Or(settingFlags("-")))
	}
	for _, arg := range args {
		at := strings.LastIndexByte(arg, '=')
		if at < 0 && len(c.fields) > 0 {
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

// settingFlags returns the flags of all settings of a table, each after a prefix.
func settingFlags(prefix string) (flags []string) {
	for _, s := range schema.Settings {
		flags = append(flags, prefix+s.Flag())
	}
	return flags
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
			if flag := dataset.FlagOf(*in); flag != "" {
				text += ", " + string(flag)
			}
			if one.Set != 0 {
				text += fieldsText(schema.IndicatorFields(in))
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
	for _, s := range schema.Settings {
		if s.Key != "series" && s.Key != "cadence" && s.IsSet(t) {
			text += ", " + strings.TrimSuffix(strings.ReplaceAll(s.Key, "_", " ")+" "+s.Of(t).Text(), " true")
		}
	}
	return text
}

// askSettings is `kamaitachi catalog list`.
func askSettings(*pflag.FlagSet, *asked) asker {
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		var catalog protocol.Catalog
		err := c.Catalog(ctx, &catalog)
		g := &grid{columns: []string{"table", "name", "series", "cadence", "keep", "report_types", "amendments", "splits", "per_share", "placement", "shares"}}
		for _, s := range schema.Settings {
			if !slices.Contains(g.columns, s.Key) {
				g.columns = append(g.columns, s.Key)
			}
		}
		for _, t := range catalog.Tables {
			texts := listedSettings(t)
			row := []cell{intCell(int64(t.Number))}
			for _, column := range g.columns[1:] {
				row = append(row, textCell(texts[column]))
			}
			g.rows = append(g.rows, row)
		}
		return g, err
	}
}

// listedSettings returns the cells of a table in catalog list, by their columns.
func listedSettings(t *protocol.Table) map[string]string {
	texts := map[string]string{"name": t.Name}
	for _, in := range t.Indicators {
		if flag := string(dataset.FlagOf(in)); flag != "" { // Each flag has a column of its name.
			texts[flag] = strings.TrimPrefix(texts[flag]+","+in.ID, ",")
		}
	}
	for _, s := range schema.Settings {
		texts[s.Key] = s.Of(t).Text()
		if len(s.Choices) > 0 {
			texts[s.Key] = cmp.Or(texts[s.Key], s.Default())
		}
	}
	return texts
}
