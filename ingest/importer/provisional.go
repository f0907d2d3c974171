package importer

import (
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// provisionalCutoff returns the cutoff that the newest provisional report causes.
func (m *mirror) provisionalCutoff(keep protocol.Retention) int64 {
	if !m.mo.Newest.Given {
		return protocol.MinTime
	}
	return keep.Cutoff(m.mo.Newest.Seconds)
}

// isProvisional reports whether a stored report has a value for MirrorOptions.Provisional.
func (d *differ) isProvisional(res *protocol.Result, i int) bool {
	return d.marker >= 0 && !protocol.IsMissing(res.Value(i, d.marker))
}

// hasBegun reports whether the day of the first of some sorted rows has begun in every zone. A
// mirror does not know the zones of subjects, so it leaves a more recent row's provisional reports
// to the writer of that row.
func hasBegun(rows []sourceRow) bool {
	const westernmostLag = 12 * time.Hour
	return len(rows) > 0 && rows[0].ReportDate <= time.Now().Add(-westernmostLag).Unix()
}
