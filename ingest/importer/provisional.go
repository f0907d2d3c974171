package importer

import "github.com/kamaitachi/kamaitachi/protocol"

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
