package dataframe

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// TableKey names the description of a table in the metadata of Arrow and Parquet: what Described
// returns.
const TableKey = "kamaitachi.table"

// aboutTable returns what is known of a table.
func aboutTable(t *protocol.Table) [][2]string {
	if t == nil {
		return nil
	}
	return [][2]string{{TableKey, string(Described(t))}}
}

// described is a table as GET /api/v1/tables shows it, without its number and its rows table.
type described struct {
	Name           string               `json:"name"`
	ReportType     string               `json:"default_report_type,omitempty"`
	Series         string               `json:"series,omitempty"`
	Cadence        string               `json:"cadence,omitempty"`
	Keep           string               `json:"keep,omitempty"`
	ReportTypes    []string             `json:"report_types,omitempty"`
	Amendments     protocol.Amendments  `json:"amendments,omitempty"`
	Splits         string               `json:"splits,omitempty"`
	Placement      protocol.Placement   `json:"placement,omitempty"`
	MarketZone     string               `json:"market_zone,omitempty"`
	LocalMidnights bool                 `json:"local_midnights,omitempty"`
	Indicators     []describedIndicator `json:"indicators"`
	definitions
}

type describedIndicator struct {
	ID     string `json:"id"`
	Code   string `json:"code,omitempty"`
	Title  string `json:"title,omitempty"`
	Unit   string `json:"unit,omitempty"`
	Format string `json:"format,omitempty"`
	Kind   string `json:"kind,omitempty"`
	// PerShare is omitted where the unit implies it.
	PerShare *bool `json:"per_share,omitempty"`
	Shares   bool  `json:"shares,omitempty"`
}

// Described returns the description of a table as JSON. Indicators that were deleted are left out.
func Described(t *protocol.Table) []byte {
	d := described{Name: t.Name, ReportType: t.DefaultReportType, Series: t.Series, Cadence: t.Cadence.String(), Indicators: []describedIndicator{}}
	d.Keep, d.ReportTypes, d.Amendments, d.Splits, d.Placement = t.Keep, t.ReportTypes, t.Amendments, t.Splits, t.Placement
	d.MarketZone, d.LocalMidnights = t.MarketZone, t.LocalMidnights
	for _, in := range t.Indicators {
		own := describedIndicator{ID: in.ID, Code: in.Code, Title: in.Title, Unit: in.Unit, Format: in.Format, Kind: in.Kind.String(), Shares: in.Shares}
		if in.PerShare != in.UnitIsPerShare() {
			own.PerShare = &in.PerShare
		}
		if !in.Retired {
			d.Indicators = append(d.Indicators, own)
		}
	}
	d.definitions = definitionsOf(t)
	return marshal(d)
}

// ReadDescribed reads what Described returns. Names and texts are checked by whoever writes them
// into a catalog.
func ReadDescribed(text []byte) (*protocol.Table, error) {
	var d described
	r := json.NewDecoder(bytes.NewReader(text))
	r.DisallowUnknownFields()
	if err := r.Decode(&d); err != nil {
		return nil, fmt.Errorf("table description: %w", err)
	}
	t := &protocol.Table{Name: d.Name, DefaultReportType: d.ReportType, Series: d.Series, LocalMidnights: d.LocalMidnights,
		Keep: d.Keep, ReportTypes: d.ReportTypes, Amendments: d.Amendments, Splits: d.Splits, Placement: d.Placement, MarketZone: d.MarketZone}
	if d.Cadence != "" {
		if err := t.Cadence.UnmarshalText([]byte(d.Cadence)); err != nil {
			return nil, fmt.Errorf("table description: cadence %.40q: %w", d.Cadence, err)
		}
	}
	for _, in := range d.Indicators {
		own := protocol.Indicator{ID: in.ID, Code: in.Code, Title: in.Title, Unit: in.Unit, Format: in.Format, Shares: in.Shares}
		if own.PerShare = own.UnitIsPerShare() && !in.Shares; in.PerShare != nil {
			own.PerShare, own.NotPerShare = *in.PerShare, !*in.PerShare
		}
		if in.Kind != "" {
			if err := own.Kind.UnmarshalText([]byte(in.Kind)); err != nil {
				return nil, fmt.Errorf("table description: kind %.40q of %.80q: %w", in.Kind, in.ID, err)
			}
		}
		t.Indicators = append(t.Indicators, own)
	}
	if err := d.addTo(t); err != nil {
		return nil, fmt.Errorf("table description: %w", err)
	}
	return t, nil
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
