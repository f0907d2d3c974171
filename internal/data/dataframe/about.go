package dataframe

import (
	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TableKey names the description of a table in the metadata of Arrow and Parquet: what
// tablejson.Describe returns.
const TableKey = "kamaitachi.table"

// aboutTable returns what is known of a table.
func aboutTable(t *protocol.Table) [][2]string {
	if t == nil {
		return nil
	}
	return [][2]string{{TableKey, string(tablejson.Describe(t))}}
}

// aboutIndicator returns what is known of an indicator.
func aboutIndicator(in *protocol.Indicator) (pairs [][2]string) {
	if in == nil {
		return nil
	}
	for _, pair := range [][2]string{{"code", in.Code}, {"title", in.Title}, {"unit", in.Unit}, {"kind", in.Kind.String()}} {
		if pair[1] != "" {
			pairs = append(pairs, pair)
		}
	}
	return pairs
}

// AsIndicator returns the description of a formula's values.
func AsIndicator(f *protocol.Formula) protocol.Indicator {
	in := protocol.Indicator{ID: f.ID, Title: f.Title, Unit: f.Unit, Format: f.Format}
	in.PerShare = in.UnitIsPerShare()
	return in
}
