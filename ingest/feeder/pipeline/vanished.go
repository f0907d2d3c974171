package pipeline

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A column has vanished if the cluster has its values, and the source no longer has the column. It
// is named after its indicator, or after its canonical role, such as declare_date or tag.sector.

// These limits keep a cursor within protocol.MaxCursorLen.
const (
	maxRoles  = 32
	roleBytes = 4
)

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

// check fails if a column has vanished. A copy would erase its values, and no catalog shows which
// columns the applications read.
func (l *losses) check(ctx context.Context, p *Plan) error {
	known := l.record.Known()
	vanished := l.stillLost(p, known.Lost)
	if known.Compared != 0 && (known.Columns != p.digest() || known.Definition != l.mapper.digest) {
		found, err := l.findVanished(ctx, p)
		if err != nil {
			return err
		}
		vanished = append(vanished, found...)
	}
	if len(vanished) == 0 {
		return nil
	}
	list, policy := strings.Join(vanished, ","), l.record.Policy
	return fault.OfColumn(fault.Stopf("the source no longer has the column %s, so the table is kept as it was; "+
		"map a new name with %s, or accept the loss with %s; then %s", strings.Join(vanished, ", "), l.mapper.aliasOption(vanished[0]),
		policy.Option("ignore", strings.Trim(l.o.Words["ignore"]+","+list, ",")), policy.Restart))
}

// findVanished returns the vanished columns that the cursor does not list.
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
	bare := strings.TrimPrefix(strings.TrimPrefix(name, protocol.TagPrefix), tagkind.AliasPrefix)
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

// stillLost returns the columns of record.Cursor.Lost that are neither back, nor ignored, nor
// deleted. That list may end with "...", which stands for every indicator that the source lacks.
func (l *losses) stillLost(p *Plan, lost []string) (still []string) {
	lacking := l.lackingIndicators(p, &p.table)
	if slices.Contains(lost, "...") {
		return lacking
	}
	for _, name := range lost {
		isIndicator := slices.ContainsFunc(p.table.Indicators, func(in protocol.Indicator) bool { return in.ID == name })
		if slices.Contains(lacking, name) || !isIndicator && l.lacks(p, name) {
			still = append(still, name)
		}
	}
	return still
}
