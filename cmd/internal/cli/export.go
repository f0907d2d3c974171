package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/rescue"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/export"
	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// exporter has the flags of `kamaitachi export`.
type exporter struct {
	from           origin
	out            frameOutput
	table, catalog string
	superseded     bool
	o              export.Options
	set            *pflag.FlagSet
}

func exportCommand(s Streams) *cobra.Command {
	return command.New(exportText, 1, func(f *pflag.FlagSet) command.Run {
		e := &exporter{set: f}
		e.from.flags(f, s)
		f.StringVar(&e.table, "table", "1", "`table` by name or number")
		e.out.flags(f)
		listVar(f, &e.o.IDs, "ids", "only these `indicators`, by id or code, comma separated")
		listVar(f, &e.o.Subjects, "subjects", "only these subject `keys`, comma separated")
		f.StringVar(&e.o.Topic, "topic", "", "only subjects of this `topic`")
		momentVar(f, &e.o.Range.From, "from", times.Lower, "reports on or after this `date` or UTC second")
		momentVar(f, &e.o.Range.To, "to", times.Upper, "reports up to this `date` or UTC second")
		momentVar(f, &e.o.KnownAt, "known-at", reaching, "only reports declared by this `date` or UTC second")
		listVar(f, &e.o.ReportTypes, "report-type", "only these report `types`, comma separated")
		f.BoolVar(&e.superseded, "superseded", true, "every declaration as it was filed; false = only the latest of each date and type, with the values that it inherits")
		f.StringVar(&e.catalog, "catalog", "", "also write the description of the table, its indicators, formulas and saved screens to "+
			"this `file`, for import -catalog; Arrow and Parquet files embed it")
		f.BoolVar(&e.o.WithoutReports, "all-subjects", false, "include subjects without a report in the table")
		return func(ctx context.Context, args []string) error { return e.run(ctx, command.First(args), s) }
	})
}

func (e *exporter) run(ctx context.Context, path string, s Streams) error {
	err := e.out.choose(path, s.Out)
	if err == nil {
		err = e.from.check()
	}
	if err != nil {
		return err
	}
	if e.from.db != "" {
		return e.runStopped(ctx, path, s)
	}
	c, err := client.Connect(ctx, client.Options{Addresses: credentials.List(e.from.addr), Name: "kamaitachi export",
		Timeouts: client.Timeouts{Request: destination.RequestTimeout}, OnRequest: noteDelay})
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, delay := watchDelay(ctx)
	if err := e.export(ctx, &destination.Remote{Client: c}, sdkReader{c}, s); err != nil {
		return err
	}
	printNotices(s.Err, delay.addTo(nil))
	return nil
}

// runStopped exports from the directory of -db. Its temporary copy lies beside the output file, or
// else in the system's temporary directory.
func (e *exporter) runStopped(ctx context.Context, path string, s Streams) error {
	parent := os.TempDir()
	if !isOutput(path) {
		parent = filepath.Dir(path)
	}
	if e.catalog != "" {
		if err := rescue.CheckOutside(e.from.db, filepath.Dir(e.catalog)); err != nil {
			return fmt.Errorf("-catalog %s: %w", e.catalog, err)
		}
	}
	c, err := e.from.openStopped(ctx, parent, s.Err)
	if err != nil {
		return err
	}
	return errors.Join(e.export(ctx, destination.CatalogOf(c.Engine()), c, s), c.Close())
}

// export looks the table up in catalog and writes its rows from r.
func (e *exporter) export(ctx context.Context, catalog destination.Catalog, r export.Reader, s Streams) error {
	tables, err := catalog.Tables(ctx)
	if err != nil {
		return err
	}
	at, err := destination.FindTable(tables, e.table)
	if err != nil {
		return err
	}
	e.o.Table = *byname.Portable(tables)[at]
	if err := convertScope(ctx, r, &e.o, e.set); err != nil {
		return err
	}
	e.o.Latest, e.o.Ahead, e.o.AsFiled = !e.superseded, true, true
	e.o.Described = e.out.format == formatArrow || e.out.format == formatParquet
	began := time.Now()
	x, err := export.Open(ctx, r, e.o)
	if err != nil {
		return err
	}
	warnOfRenamed(s.Err, "export", x.Renamed)
	if e.catalog != "" {
		err = os.WriteFile(e.catalog, append(tablejson.Describe(x.Columns().Table), '\n'), 0o600)
	}
	if err == nil {
		err = e.out.write(ctx, x.Columns(), x.Next)
	}
	if err != nil {
		return err
	}
	took := time.Since(began).Seconds()
	fmt.Fprintf(s.Err, "exported %d reports of %d subjects from table %s in %.2f s (%.0f reports/s)\n", x.Reports, x.Subjects, e.o.Table.Name,
		took, float64(x.Reports)/max(took, 1e-9))
	return nil
}

// sdkReader asks a cluster for the pages of an export.
type sdkReader struct{ c *client.Client }

func (s sdkReader) Subjects(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return s.c.Subjects(ctx, q, l)
}

func (s sdkReader) Query(ctx context.Context, q protocol.Query, result *protocol.Result) error {
	return s.c.Query(ctx, q, result)
}
