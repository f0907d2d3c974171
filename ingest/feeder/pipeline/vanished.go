package pipeline

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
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

// losses finds the vanished columns of a feed.
type losses struct {
	o      *Options
	record *record.Record
	mapper *Mapper
}

// check lists the vanished columns in a plan. It fails if a formula, a saved screen or splits reads
// one of them, or if the feeder's user cannot rule that out.
func (l *losses) check(ctx context.Context, p *Plan) error {
	known := l.record.Known()
	p.lost = l.stillLost(p, &p.table, known.Lost)
	if known.Compared == 0 || known.Columns == p.digest() && known.Definition == l.mapper.digest {
		return nil
	}
	vanished, err := l.findVanished(ctx, p)
	if err != nil || len(vanished) == 0 {
		return err
	}
	catalog, err := l.record.Catalog(ctx)
	if err != nil {
		return err
	}
	for _, name := range vanished {
		if reader := readerOf(catalog, &p.table, name); reader != "" {
			return fault.Stopf("%s", l.text(vanished, fmt.Sprintf(", and %s reads %s, so the table is kept as it was", reader, name)))
		}
	}
	hidden, err := l.hiddenTable(ctx, catalog)
	if err != nil {
		return err
	}
	if hidden != "" {
		return fault.Stopf("%s", l.text(vanished, ", and this user cannot check the formulas of "+hidden+", so the table is kept as it was"))
	}
	p.lost = shortened(append(vanished, p.lost...))
	return nil
}

// findVanished returns the vanished columns that the cursor does not list yet.
func (l *losses) findVanished(ctx context.Context, p *Plan) ([]string, error) {
	known := l.record.Known()
	isRole := func(name string) bool { return hasRole(known, name) && l.lacks(p, name) }
	var vanished []string
	if known.Roles != "" && known.Roles != p.roles() {
		attributes, err := l.storedAttributes(ctx)
		if err != nil {
			return nil, err
		}
		vanished = slices.DeleteFunc(attributes, func(name string) bool { return !isRole(name) })
	}
	candidates := l.lackingIndicators(p, &p.table)
	for _, name := range slices.Sorted(maps.Keys(reportFields)) {
		if isRole(name) {
			candidates = append(candidates, name)
		}
	}
	columns, err := l.storedColumns(ctx, &p.table, candidates)
	return slices.DeleteFunc(append(columns, vanished...), func(name string) bool { return slices.Contains(known.Lost, name) }), err
}

// lacks reports whether a plan has no values for a column, although the operator has neither
// ignored the column nor given it another use.
func (l *losses) lacks(p *Plan, name string) bool {
	bare := strings.TrimPrefix(name, protocol.TagPrefix)
	inSource := slices.ContainsFunc(p.Fields, func(c sqldb.Column) bool { return c.Name == name || c.Name == bare })
	return !inSource && !slices.Contains(p.filled, name) && !p.Provides(name) && !l.o.Mapping.Ignores(name) && !l.o.Mapping.Ignores(bare)
}

func (l *losses) lackingIndicators(p *Plan, t *protocol.Table) (ids []string) {
	if !p.HasReports() || p.IsLong() { // in long format, indicators come and go with rows
		return nil
	}
	for _, in := range t.Indicators {
		if !in.Retired && l.lacks(p, in.ID) && (in.Code == "" || l.lacks(p, in.Code)) {
			ids = append(ids, in.ID)
		}
	}
	return ids
}

// stillLost returns the columns of a list that are neither back, nor ignored, nor deleted.
func (l *losses) stillLost(p *Plan, t *protocol.Table, lost []string) (still []string) {
	lacking := l.lackingIndicators(p, t)
	for _, name := range lost {
		isIndicator := slices.ContainsFunc(t.Indicators, func(in protocol.Indicator) bool { return in.ID == name })
		switch {
		case name == otherColumns:
			still = append(still, lacking...)
		case slices.Contains(lacking, name), !isIndicator && l.lacks(p, name):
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
	next.Lost = s.Feed.losses.stillLost(p, &table, next.Lost)
	return s.Advance(ctx, &protocol.FeedWrite{}, next)
}

// text names vanished columns, a consequence and the remedies.
func (l *losses) text(lost []string, consequence string) string {
	return fmt.Sprintf("the source no longer has the column %s%s; map a new name with %s, or accept the loss with %s; then %s",
		strings.Join(lost, ", "), consequence, l.mapper.aliasOption(lost[0]),
		l.record.Policy.Option("ignore", strings.Trim(l.o.Words["ignore"]+","+strings.Join(lost, ","), ",")), l.record.Policy.Restart)
}
