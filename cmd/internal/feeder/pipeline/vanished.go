package pipeline

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A column has vanished if the cluster has its values, and the source no longer has the column. It
// is named after its indicator, or after its canonical role, such as declare_date or tag.sector.

// Limits that keep a cursor within protocol.MaxCursorLen.
const (
	maxLostBytes = 120
	maxRoles     = 32
	roleBytes    = 4
)

// otherColumns ends a list of vanished columns that is too long. It then stands for every indicator
// that the source lacks.
const otherColumns = "..."

func roleDigest(name string) string { return Digest(name)[:roleBytes] }

// roles returns record.Cursor.Roles. A feed owns all indicators of its table, so the catalog shows
// which of them it has filled. Only its cursor can show that of attributes.
func (p *Plan) roles() (digests string) {
	for _, name := range p.mappedNames() {
		if !strings.HasPrefix(name, protocol.TagPrefix) {
			name = strings.ToLower(name)
		}
		required := name == "subject" || name == protocol.ReportDateField
		if p.Provides(name) && !required && len(digests) < maxRoles*roleBytes {
			digests += roleDigest(name)
		}
	}
	return digests
}

func hasRole(c *record.Cursor, name string) bool {
	for digest := range slices.Chunk([]byte(c.Roles), roleBytes) {
		if string(digest) == roleDigest(name) {
			return true
		}
	}
	return false
}

// Inspect is Describe, and also finds the columns that have vanished. It fails if a formula, a
// saved screen or splits reads one of them, or if the feeder's user cannot rule that out.
func (f *Feed) Inspect(ctx context.Context) (*Plan, error) {
	p, err := f.Describe(ctx)
	if err == nil {
		err = f.inspectIDs(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	known := f.Record.Known()
	p.lost = f.stillLost(p, &p.table, known.Lost)
	if known.Compared == 0 || known.Columns == p.digest() && known.Definition == f.digest {
		return p, nil
	}
	vanished, err := f.findVanished(ctx, p)
	if err != nil || len(vanished) == 0 {
		return p, err
	}
	catalog, err := f.Record.Catalog(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range vanished {
		if reader := readerOf(catalog, &p.table, name); reader != "" {
			return nil, fault.Stopf("%s", f.lossText(vanished, fmt.Sprintf(", and %s reads %s, so the table is kept as it was", reader, name)))
		}
	}
	hidden, err := f.hiddenTable(ctx, catalog)
	if err != nil {
		return nil, err
	}
	if hidden != "" {
		return nil, fault.Stopf("%s", f.lossText(vanished, ", and this user cannot check the formulas of "+hidden+", so the table is kept as it was"))
	}
	p.lost = shortened(append(vanished, p.lost...))
	return p, nil
}

// findVanished returns the vanished columns that the cursor does not list yet.
func (f *Feed) findVanished(ctx context.Context, p *Plan) ([]string, error) {
	known := f.Record.Known()
	isRole := func(name string) bool { return hasRole(known, name) && f.lacks(p, name) }
	var vanished []string
	if known.Roles != "" && known.Roles != p.roles() {
		attributes, err := f.storedAttributes(ctx)
		if err != nil {
			return nil, err
		}
		vanished = slices.DeleteFunc(attributes, func(name string) bool { return !isRole(name) })
	}
	candidates := f.lackingIndicators(p, &p.table)
	for _, name := range slices.Sorted(maps.Keys(reportFields)) {
		if isRole(name) {
			candidates = append(candidates, name)
		}
	}
	columns, err := f.storedColumns(ctx, &p.table, candidates)
	return slices.DeleteFunc(append(columns, vanished...), func(name string) bool { return slices.Contains(known.Lost, name) }), err
}

// lacks reports whether a plan has no values for a column, although the operator has neither
// ignored the column nor given it another use.
func (f *Feed) lacks(p *Plan, name string) bool {
	bare := strings.TrimPrefix(name, protocol.TagPrefix)
	inSource := slices.ContainsFunc(p.Fields, func(c sqldb.Column) bool { return c.Name == name || c.Name == bare })
	return !inSource && !slices.Contains(p.filled, name) && !p.Provides(name) && !f.Mapping.Ignores(name) && !f.Mapping.Ignores(bare)
}

func (f *Feed) lackingIndicators(p *Plan, t *protocol.Table) (ids []string) {
	if !p.HasReports() || p.IsLong() { // in long format, indicators come and go with rows
		return nil
	}
	for _, in := range t.Indicators {
		if !in.Retired && f.lacks(p, in.ID) && (in.Code == "" || f.lacks(p, in.Code)) {
			ids = append(ids, in.ID)
		}
	}
	return ids
}

// stillLost returns the columns of a list that are neither back, nor ignored, nor deleted.
func (f *Feed) stillLost(p *Plan, t *protocol.Table, lost []string) (still []string) {
	lacking := f.lackingIndicators(p, t)
	for _, name := range lost {
		isIndicator := slices.ContainsFunc(t.Indicators, func(in protocol.Indicator) bool { return in.ID == name })
		switch {
		case name == otherColumns:
			still = append(still, lacking...)
		case slices.Contains(lacking, name), !isIndicator && f.lacks(p, name):
			still = append(still, name)
		}
	}
	return shortened(still)
}

// shortened returns the distinct names of a list, as far as a cursor has room for them.
func shortened(names []string) (short []string) {
	for _, name := range names {
		if slices.Contains(short, name) {
			continue
		}
		text, _ := json.Marshal(append(short, name)) // every string has a JSON form
		if len(text) > maxLostBytes {
			return append(short, otherColumns)
		}
		short = append(short, name)
	}
	return short
}

// reviewLost ends the state "degraded" once the loss of the vanished columns is accepted, and until
// then keeps them in the feed's last error. It does so at most once per heartbeat.
func (s *Session) reviewLost(ctx context.Context, p *Plan) error {
	if len(s.Cursor.Lost) == 0 || time.Since(s.reviewed) < s.Feed.Heartbeat {
		return nil
	}
	s.reviewed = time.Now()
	table, err := s.Feed.Table(ctx)
	if err != nil {
		return err
	}
	next := s.Cursor
	next.Lost = s.Feed.stillLost(p, &table, next.Lost)
	return s.Advance(ctx, &protocol.FeedWrite{}, next)
}

// lossText names vanished columns, a consequence and the remedies.
func (f *Feed) lossText(lost []string, consequence string) string {
	return fmt.Sprintf("the source no longer has the column %s%s; map a new name with %s, or accept the loss with %s; then %s",
		strings.Join(lost, ", "), consequence, f.aliasOption(lost[0]),
		f.Policy.Option("ignore", strings.Trim(f.Words["ignore"]+","+strings.Join(lost, ","), ",")), f.Policy.Restart)
}
