package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// confirmation has the flags of commands that delete or rename: the address, and whether to ask.
type confirmation struct {
	addr     string
	dry, yes bool
}

func (c *confirmation) flags(f *pflag.FlagSet, s Streams) {
	addrFlag(f, s, &c.addr)
	f.BoolVar(&c.dry, "dry-run", false, "count only, change nothing")
	f.BoolVar(&c.yes, "yes", false, "do not ask for confirmation; required if standard input is not a terminal")
}

// deletion has the flags of `kamaitachi delete`.
type deletion struct {
	confirmation
	w                      protocol.Remove
	all, empty, sameDay    bool
	whole, subjects, types []string
	wholeTable             string
	importID               string
	listImports            bool
	set                    *pflag.FlagSet
}

func (d *deletion) flags(f *pflag.FlagSet, s Streams) {
	d.confirmation.flags(f, s)
	f.StringVar(&d.w.Table, "table", "", "`table` of the reports or the indicator, by name or number; required for them")
	f.StringArrayVar(&d.subjects, "subject", nil, "only reports of this `subject`; may be repeated")
	momentVar(f, &d.w.Range.From, "from", times.Lower, "only reports on or after this `date` or UTC second")
	momentVar(f, &d.w.Range.To, "to", times.Upper, "only reports up to this `date` or UTC second")
	f.StringArrayVar(&d.types, "type", nil, "only this report `type`; may be repeated")
	momentVar(f, &d.w.Declared.From, "declared-from", times.Lower, "only reports declared on or after this `date` or UTC second")
	momentVar(f, &d.w.Declared.To, "declared-to", times.Upper, "only reports declared up to this `date` or UTC second")
	f.BoolVar(&d.w.Undeclared, "undeclared", false, "only reports without a declare date")
	f.BoolVar(&d.empty, "empty", false, "only the reports of a daily table that have no value")
	f.BoolVar(&d.sameDay, "same-day", false, "only the extra reports of a day in a daily table; the final report of each day stays")
	f.BoolVar(&d.all, "all", false, "delete all reports of the table")
	f.StringArrayVar(&d.whole, "whole-subject", nil, "delete this `subject`, its attributes and its reports in all tables; may be repeated")
	f.StringVar(&d.w.Indicator, "indicator", "", "delete the indicator with this `id` or code; its position is not reused")
	f.StringVar(&d.wholeTable, "whole-table", "", "delete this `table`, by name or number, with its reports")
	f.StringVar(&d.importID, "import", "", "delete the reports that the import with this `id` created and that have not changed since")
	f.BoolVar(&d.listImports, "list-imports", false, "list the most recent imports, and delete nothing")
}

// what fills the write from the flags. It returns an error if they do not name exactly one kind of
// thing.
func (d *deletion) what() error {
	w := &d.w
	w.Subjects, w.Types = d.subjects, d.types
	surplus := d.empty || d.sameDay
	narrowed := w.Narrowed() || surplus
	kinds := 0
	pick := func(chosen bool, kind protocol.RemoveKind) {
		if chosen {
			w.Kind = kind
			kinds++
		}
	}
	pick(narrowed || d.all, protocol.RemoveReports)
	pick(len(d.whole) > 0, protocol.RemoveSubjects)
	pick(w.Indicator != "", protocol.RemoveIndicator)
	pick(d.wholeTable != "", protocol.RemoveTable)
	pick(d.importID != "", protocol.RemoveImport)
	tabled := w.Kind == protocol.RemoveReports || w.Kind == protocol.RemoveIndicator
	switch {
	case kinds == 0:
		return usageError("specify what to delete: reports (-subject, -from, -to, -type, -declared-from, -declared-to, -undeclared, " +
			"-empty, -same-day or -all), -whole-subject, -indicator, -whole-table or -import")
	case kinds > 1:
		return usageError("specify only one of: reports, -whole-subject, -indicator, -whole-table or -import")
	case surplus && (w.Undeclared || w.Declared != protocol.Range{}):
		return usageError("-empty and -same-day delete all declarations of a report; omit -declared-from, -declared-to and -undeclared")
	case narrowed && d.all:
		return usageError("-all means every report of the table; omit it to delete only some")
	case tabled && w.Table == "":
		return usageError("specify the table with -table; -whole-subject deletes a subject from all tables")
	case !tabled && w.Table != "":
		return usageError("-table applies only to reports and indicators")
	}
	w.AllSubjects = w.Kind == protocol.RemoveReports && d.subjects == nil
	if w.Kind == protocol.RemoveSubjects {
		w.Subjects = d.whole
	}
	if w.Kind == protocol.RemoveTable {
		w.Table = d.wholeTable
	}
	if w.Kind == protocol.RemoveImport {
		var err error
		if w.Import, err = protocol.ParseImportID(d.importID); err != nil {
			return usageError("-import: %v; -list-imports shows them", err)
		}
	}
	return nil
}

// printImports lists the most recent imports.
func (d *deletion) printImports(ctx context.Context, s Streams) error {
	r, err := destination.OpenRemote(ctx, d.addr)
	if err != nil {
		return err
	}
	defer r.Close()
	var l protocol.ImportList
	if err := r.Client.Imports(ctx, &l); err != nil {
		return err
	}
	printImports(s.Out, l.Imports)
	return nil
}

func deleteCommand(s Streams) *cobra.Command {
	return command.New(deleteText, 0, func(f *pflag.FlagSet) command.Run {
		d := &deletion{set: f}
		d.flags(f, s)
		return func(ctx context.Context, _ []string) error { return d.run(ctx, s) }
	})
}

func (d *deletion) run(ctx context.Context, s Streams) error {
	if d.listImports {
		return d.printImports(ctx, s)
	}
	if err := d.what(); err != nil {
		return err
	}
	return d.carryOut(ctx, s, "delete", "deleted", func(ctx context.Context, c *client.Client, dry bool) (protocol.Removed, error) {
		if dry { // which precedes every delete
			if err := d.convertBounds(ctx, c, s.Err); err != nil {
				return protocol.Removed{}, err
			}
			err := warnOfUnknown(ctx, c, "delete", d.w.Subjects, s.Err)
			if err != nil && !errors.Is(err, protocol.ErrForbidden) { // who may delete may not always read
				return protocol.Removed{}, err
			}
		}
		if catalog := new(protocol.Catalog); dry && d.w.Indicator != "" && c.Catalog(ctx, catalog) == nil {
			warnOfLost(s.Err, shipped.Reading(catalog.Tables, &d.w))
		}
		if d.empty || d.sameDay {
			return d.removeSurplus(ctx, c, dry)
		}
		d.w.Dry = dry
		return c.Remove(ctx, &d.w)
	})
}

// convertBounds converts the ranges for their table. Who may delete may not always read, and a
// local midnight then stays an instant.
func (d *deletion) convertBounds(ctx context.Context, c *client.Client, warnings io.Writer) error {
	converted := d.w
	err := convertBounds(ctx, c, &converted, boundsOf(d.set))
	if errors.Is(err, protocol.ErrForbidden) {
		fmt.Fprintf(warnings, "kamaitachi delete: warning: a midnight with an offset is taken as that instant; for its day, omit the time: %v\n", err)
		return nil
	}
	d.w = converted
	return err
}

func subjectCommand(s Streams) *cobra.Command {
	return command.Group(subjectText, command.New(renameText, 2, func(f *pflag.FlagSet) command.Run {
		var c confirmation
		c.flags(f, s)
		join := f.Bool("join", false, "merge OLD into the existing subject NEW; fails if both have the same report")
		reuse := f.Bool("reuse-keys", false, "allow NEW to be a former key of another subject, which then loses it")
		return func(ctx context.Context, args []string) error {
			if len(args) != 2 {
				return usageError("subject rename needs the old and the new key; got %d arguments", len(args))
			}
			w := protocol.Rename{From: args[0], To: args[1], Join: *join, ReuseKeys: *reuse}
			verb, done := "rename", "renamed"
			if w.Join {
				verb, done = "join", "joined"
			}
			return c.carryOut(ctx, s, verb, done, func(ctx context.Context, c *client.Client, dry bool) (protocol.Removed, error) {
				w.Dry = dry
				return c.Rename(ctx, &w)
			})
		}
	}))
}

// carryOut counts what a write would change, asks for confirmation, and sends it.
func (c *confirmation) carryOut(ctx context.Context, s Streams, verb, done string,
	send func(context.Context, *client.Client, bool) (protocol.Removed, error)) error {
	r, err := destination.OpenRemote(ctx, c.addr)
	if err != nil {
		return err
	}
	defer r.Close()
	would, err := send(ctx, r.Client, true)
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "would %s %s\n", verb, counts(&would))
	switch {
	case c.dry:
		return nil
	case nothing(&would):
		fmt.Fprintln(s.Out, "nothing to do")
		return nil
	}
	if err := c.confirm(s); err != nil {
		return err
	}
	did, err := send(ctx, r.Client, false)
	switch {
	case err != nil:
		return err
	case did.Repeated:
		_, err = fmt.Fprintf(s.Out, "%s, by log entry %d; the response was lost, so the counts are unknown\n", done, did.Index)
	default:
		_, err = fmt.Fprintf(s.Out, "%s %s, by log entry %d\n", done, counts(&did), did.Index)
	}
	return err
}

// confirm asks for confirmation on a terminal. Elsewhere -yes is required.
func (c *confirmation) confirm(s Streams) error {
	if c.yes {
		return nil
	}
	in, ok := s.In.(io.Writer) // a file; only one can be a terminal
	if !ok || !progress.OnTerminal(in) {
		return usageError("standard input is not a terminal: confirm with -yes, or count with -dry-run")
	}
	fmt.Fprint(s.Out, "continue? type yes: ")
	answer, err := bufio.NewReader(s.In).ReadString('\n')
	if err != nil && err != io.EOF {
		return err
	}
	if strings.TrimSpace(answer) != "yes" {
		return fmt.Errorf("not confirmed: nothing was changed")
	}
	return nil
}

// nothing reports whether a write would change nothing.
func nothing(r *protocol.Removed) bool {
	return r.Reports == 0 && r.Values == 0 && r.Subjects == 0 && r.Indicators == 0 && r.Tables == 0
}

// counts describes what was removed.
func counts(r *protocol.Removed) string {
	text := fmt.Sprintf("%d reports with %d values", r.Reports, r.Values)
	for _, more := range []struct {
		n    int
		what string
	}{{r.Subjects, "subjects"}, {r.Indicators, "indicators"}, {r.Tables, "tables"}} {
		if more.n > 0 {
			text += fmt.Sprintf(", %d %s", more.n, more.what)
		}
	}
	if r.Left > 0 {
		text += fmt.Sprintf("; %d reports are kept, as they were not created by the import or have changed since", r.Left)
	}
	return text
}
