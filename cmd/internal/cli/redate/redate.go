// Package redate repairs a table whose report dates are local midnights that were stored as
// instants. It moves each report to its calendar day, and then gives the table local midnights.
//
// The table is read twice. The first pass only looks for conflicts and for a wrong zone, so that
// either changes nothing. In the second pass a report is removed and written on its day in one
// atomic write, so an interrupted repair loses nothing and can be repeated.
package redate

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The reasons for which a repair changes nothing.
var (
	errConflict = errors.New("twin reports conflict")
	errStray    = errors.New("report dates are not midnights in the zone")
)

// Options say what is repaired.
type Options struct {
	Table  string // by name or number
	Zone   string // an IANA name
	DryRun bool
}

// Summary is the outcome of a repair.
type Summary struct {
	Table     string
	Moved     int      // reports whose date changes
	Merged    int      // reports that become part of another report
	Conflicts int      // days whose reports cannot be merged
	Strays    int      // report dates with a time of day that is not midnight in the zone
	Examples  []string // descriptions of the first conflicts and strays
}

// maxExamples is the number of obstacles that a Summary describes.
const maxExamples = 20

// maxInstants bounds the dates from which a zone is proposed. They are midnights of 27 years.
const maxInstants = 10_000

// maxWriteBytes is the estimated size at which a write is sent. It is far below the default
// maximum of a request.
const maxWriteBytes = 128 << 10

// repair is one run.
type repair struct {
	target destination.Target
	table  protocol.Table
	market times.Market // The table has this market after the repair.

	instants map[int64]bool // These are the distinct report dates that have a time of day.
}

// Run repairs a table. The summary is valid with an error too.
func Run(ctx context.Context, target destination.Target, o Options) (Summary, error) {
	table, err := destination.TableOf(ctx, target, o.Table, false)
	if err != nil {
		return Summary{}, err
	}
	if table.MarketZone != "" && table.MarketZone != o.Zone {
		return Summary{}, fmt.Errorf("table %s has the market zone %s, not %s", table.Name, table.MarketZone, o.Zone)
	}
	settings := protocol.Table{Name: table.Name, MarketZone: o.Zone, LocalMidnights: true}
	r := repair{target: target, table: table, instants: map[int64]bool{}}
	if r.market, err = times.MarketOf(&settings); err != nil {
		return Summary{}, err
	}
	found, err := r.pass(ctx, false)
	switch {
	case errors.Is(err, errStray):
		return found, fmt.Errorf("%w; nothing was changed. %s", err, r.strayRemedy(o.Zone))
	case errors.Is(err, errConflict):
		return found, fmt.Errorf("%w; nothing was changed. Import the right value at the time of the wrong one, and then run only "+
			"repair-dates again", err)
	case err != nil || o.DryRun:
		return found, err
	}
	if found.Moved > 0 {
		if found, err = r.move(ctx); err != nil {
			return found, err
		}
	}
	if err := r.putTable(ctx, settings); err != nil {
		return found, fmt.Errorf("set local midnights: %w", err)
	}
	return found, target.Sync()
}

// strayRemedy names the zone in which all dates are midnights, or else says how to correct dates.
func (r *repair) strayRemedy(zone string) string {
	misfits := func(z marketzone.Zone) (n int) {
		for date := range r.instants {
			if z.Midnight(z.Day(date)) != date {
				n++
			}
		}
		return n
	}
	table := shellword.Quote(r.table.Name)
	if fitting := marketzone.Fitting(len(r.instants), misfits); fitting != "" && fitting != zone {
		if r.table.MarketZone == "" {
			return fmt.Sprintf("The zone that fits is %s: use -market-zone %s", fitting, shellword.Quote(fitting))
		}
		return fmt.Sprintf("The zone that fits is %s: clear the table's zone (kamaitachi catalog set -table %s -market-zone none), and use "+
			"-market-zone %s", fitting, table, shellword.Quote(fitting))
	}
	return fmt.Sprintf("If -market-zone %s is right, export the table (kamaitachi export -table %s copy.csv), write the plain days of these "+
		"reports into the copy, import it (kamaitachi import -mirror -table %[2]s copy.csv), and run repair-dates again", shellword.Quote(zone), table)
}

func (r *repair) putTable(ctx context.Context, t protocol.Table) error {
	return r.target.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{t}})
}

// move moves the reports. It first clears local midnights, since a node would otherwise convert the
// instants that are to be removed. That write also fails, before anything has changed, if the user
// may not change the catalog or a node does not know the setting.
func (r *repair) move(ctx context.Context) (Summary, error) {
	if r.table.MarketZone != "" && r.table.Cadence == protocol.CadenceDay {
		return Summary{}, fmt.Errorf("table %s is daily, so its instants cannot be removed while it has a market zone; clear the zone first "+
			"with kamaitachi catalog set -table %s -market-zone none -local-midnights false", r.table.Name, shellword.Quote(r.table.Name))
	}
	if err := r.putTable(ctx, protocol.Table{Name: r.table.Name, NoLocalMidnights: true}); err != nil {
		return Summary{}, fmt.Errorf("nothing was changed: %w", err)
	}
	moved, err := r.pass(ctx, true)
	if err != nil {
		return moved, fmt.Errorf("only some reports were moved, and none is lost; run repair-dates again: %w", err)
	}
	return moved, nil
}

// pass reads the whole table and counts its moves. With write, it also makes them.
func (r *repair) pass(ctx context.Context, write bool) (Summary, error) {
	sum, ids := Summary{Table: r.table.Name}, r.table.IDs()
	asked := append([]string{protocol.ReportDateField}, ids...) // A table without indicators can be read too.
	for page, err := range destination.Reports(ctx, r.target, r.table.Name, asked) {
		if err != nil {
			return sum, err
		}
		for i := range page.Heads {
			if date := page.Heads[i].ReportDate; times.Timed(protocol.At(date)) && len(r.instants) < maxInstants {
				r.instants[date] = true
			}
		}
		moves := movesOf(page, r.market)
		for i := range moves {
			sum.add(&moves[i])
		}
		if write && sum.Conflicts+sum.Strays == 0 {
			if err := r.write(ctx, ids, moves); err != nil {
				return sum, err
			}
		}
	}
	if sum.Strays > 0 {
		return sum, fmt.Errorf("%d %w", sum.Strays, errStray)
	}
	if sum.Conflicts > 0 {
		return sum, fmt.Errorf("%w in %d cases", errConflict, sum.Conflicts)
	}
	return sum, nil
}

func (s *Summary) add(m *move) {
	s.Moved += len(m.from)
	s.Merged += m.twins
	switch {
	case m.stray != "":
		s.Strays++
	case m.conflict != "":
		s.Conflicts++
	default:
		return
	}
	if len(s.Examples) < maxExamples {
		s.Examples = append(s.Examples, cmp.Or(m.stray, m.conflict))
	}
}

// write sends moves in as many writes as their size requires.
func (r *repair) write(ctx context.Context, ids []string, moves []move) error {
	for len(moves) > 0 {
		w := protocol.FeedWrite{Put: protocol.Put{Table: r.table.Name, IDs: ids}}
		for size := 0; size < maxWriteBytes && len(moves) > 0; moves = moves[1:] {
			m := &moves[0]
			for _, old := range m.from {
				w.Remove(m.to.Subject, old.ReportDate, old.Type, old.DeclareDate)
			}
			w.Put.Reports = append(w.Put.Reports, m.to)
			size += m.size()
		}
		if err := r.target.Feed(ctx, &w); err != nil {
			return err
		}
	}
	return nil
}
