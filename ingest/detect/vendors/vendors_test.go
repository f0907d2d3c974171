package vendors

import (
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// No mapping may hide another one, and each must still parse after its options are edited.
func TestEachVendorIsRecognizedByItsOwnColumns(t *testing.T) {
	if len(All()) == 0 {
		t.Fatal("no mapping has a section [vendor]")
	}
	for _, v := range All() {
		var header []string
		for _, group := range v.columns {
			header = append(header, strings.ToUpper(group[0]))
		}
		if got := Recognize(append(header, "loaded_at")); got != v || v.Title == "" {
			t.Errorf("%s, titled %q: the columns %q are recognized as %+v", v.Name, v.Title, header, got)
		}
		if got := Recognize(header[1:]); got == v {
			t.Errorf("%s is recognized without %s", v.Name, header[0])
		}
		text := v.With([]Option{{Key: "subject", Value: "=A", Comment: "a constant"}, {Key: "delimiter", Value: "tab"}})
		m, err := dataset.ParseMapping([]byte(text), v.Name)
		if err != nil || m.Form().Delimiter != '\t' || slices.ContainsFunc(m.Roles(), func(r dataset.Role) bool { return r.Option == "subject" }) {
			t.Errorf("%s with options: %v\n%s", v.Name, err, text)
		}
	}
}

func TestTushareTablesAreToldApart(t *testing.T) {
	for header, want := range map[string]string{
		"ts_code trade_date open high low close pre_close change pct_chg vol amount": "tushare-daily",
		"ts_code trade_date open close adj_factor":                                   "tushare-daily",
		"ts_code trade_date adj_factor":                                              "tushare-adj-factor",
		"ts_code trade_date close turnover_rate pe pe_ttm total_share":               "tushare-daily-basic",
		"ts_code symbol name area industry market list_date":                         "tushare-stock-basic",
		"ts_code ann_date f_ann_date end_date report_type total_assets":              "tushare",
		"ts_code ann_date end_date eps roe":                                          "tushare-fina-indicator",
		"ts_code name start_date end_date ann_date change_reason":                    "", // former names
		"ts_code trade_date name industry area list_date":                            "", // the list of each day
		"ts_code trade_date price vol amount buyer seller":                           "", // block trades, in other units
		"ts_code ann_date end_date type net_profit_min":                              "", // forecasts
		"ticker date open high low close volume":                                     "",
	} {
		got := ""
		if v := Recognize(strings.Fields(header)); v != nil {
			got = v.Name
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", header, got, want)
		}
	}
}
