package timeindex

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// A limit that grows allows each table so many stored columns, and so many columns of results.
// Only the parts that queries use are built.
const (
	allowedColumns = 64
	allowedResults = 32
)

// GrowTo lets the limit follow the size of the tables, up to so many bytes. It must precede all
// queries.
func (c *Cache) GrowTo(bytes int) { c.most = max(bytes, c.least) }

// Growth returns by how many bytes the limit exceeds that of NewCache.
func (c *Cache) Growth() int { return int(c.limit.Load()) - c.least }

// resize sets the limit for the tables of a root, and returns it. Parts beyond a lower limit stay
// until they are idle.
func (c *Cache) resize(rt *model.Root) int {
	if c.most == c.least {
		return c.least
	}
	wanted := 0
	for slot := range rt.Slots() {
		if info, t := rt.Catalog().Table(slot), rt.Table(slot); info.Cadence != protocol.CadenceDay && fits(t, c.most) {
			wanted += t.ReportCount() * (entryBytes + 8*(min(len(info.Indicators), allowedColumns)+allowedResults))
		}
	}
	limit := min(max(wanted, c.least), c.most)
	if c.limit.Load() != int64(limit) {
		c.limit.Store(int64(limit))
	}
	return limit
}

// fits reports whether a table is small enough for an index within a limit.
func fits(t *model.Table, limit int) bool {
	return t.ReportCount() <= maxMeanReports*t.SeriesCount() && t.ReportCount()*(entryBytes+8*minColumns) < limit
}
