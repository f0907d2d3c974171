package jsontarget

import "github.com/kamaitachi/kamaitachi/protocol"

func (t *Target) Catalog() *protocol.Catalog {
	var data []struct {
		protocol.Table
		DefaultReportType string   `json:"default_report_type"`
		ReportTypes       []string `json:"report_types"`
		Indicators        []struct {
			protocol.Indicator
			PerShare bool `json:"per_share"`
		}
	}
	c := &protocol.Catalog{Version: t.Model.Catalog().Version}
	applied, err := t.call("GET", "/api/v2/tables", "", &data, nil)
	if err != nil {
		t.TB.Errorf("tables: %v", err)
	}
	c.Applied = applied
	for _, listed := range data {
		table := listed.Table
		table.DefaultReportType, table.ReportTypes = listed.DefaultReportType, listed.ReportTypes
		for _, in := range listed.Indicators {
			in.Indicator.PerShare = in.PerShare
			table.Indicators = append(table.Indicators, in.Indicator)
		}
		c.Tables = append(c.Tables, &table)
	}
	return c
}
