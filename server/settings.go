package server

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// withoutImpliedFlags returns p without the per-share flags that only repeat what the units imply.
// The built-in catalog, and a copy of it, then suit a cluster with members of release 0.1.0.
func withoutImpliedFlags(p *protocol.PutTables, catalog []*protocol.Table) *protocol.PutTables {
	if !slices.ContainsFunc(p.Tables, func(t protocol.Table) bool { return t.SetsSettings() }) {
		return p
	}
	deviates := map[string]bool{} // tables in which a flag differs, or may come to differ, from its unit
	for _, t := range catalog {
		deviates[t.Name] = slices.ContainsFunc(t.Indicators, func(in protocol.Indicator) bool { return in.PerShare != in.UnitIsPerShare() })
	}
	out := *p
	out.Tables = slices.Clone(p.Tables)
	units := map[[2]string]bool{} // by table and id: the unit that the indicator has or gets is per share
	for _, t := range catalog {
		for i := range t.Indicators {
			units[[2]string{t.Name, t.Indicators[i].ID}] = t.Indicators[i].UnitIsPerShare()
		}
	}
	for i := range out.Tables {
		t := &out.Tables[i]
		t.Indicators = slices.Clone(t.Indicators)
		for j := range t.Indicators {
			in := &t.Indicators[j]
			key := [2]string{t.Name, in.ID}
			if _, exists := units[key]; !exists {
				units[key] = in.UnitIsPerShare()
			}
			deviates[t.Name] = deviates[t.Name] || in.Shares // which clears per_share
			if in.PerShare == in.NotPerShare {
				continue
			}
			if deviates[t.Name] = deviates[t.Name] || in.PerShare != units[key]; !deviates[t.Name] {
				in.PerShare, in.NotPerShare = false, false
			}
		}
	}
	return &out
}
