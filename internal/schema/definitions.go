package schema

import "github.com/kamaitachi/kamaitachi/protocol"

// The lists below leave out the name or the ID of their item, which in YAML is the key of the item
// itself.

// TableFields returns the default report type and the settings of a table.
func TableFields(t *protocol.Table) []Field {
	fields := []Field{{Key: "default_report_type", Value: &t.DefaultReportType, Always: true}}
	for _, s := range Settings {
		fields = append(fields, s.Of(t))
	}
	return fields
}

// IndicatorFields returns the fields of an indicator.
func IndicatorFields(in *protocol.Indicator) []Field {
	return []Field{
		{Key: "code", Value: &in.Code, Always: true},
		{Key: "title", Value: Description{&in.Title, &in.Set, protocol.SetTitle}, Always: true},
		{Key: "unit", Value: Description{&in.Unit, &in.Set, protocol.SetUnit}, Always: true},
		{Key: "format", Value: Description{&in.Format, &in.Set, protocol.SetFormat}},
		{Key: "kind", Value: &in.Kind},
		{Key: "per_share", Value: Flag{&in.PerShare, &in.NotPerShare}},
		{Key: "shares", Value: Flag{&in.Shares, &in.NotShares}},
	}
}

// FormulaFields returns the fields of a formula.
func FormulaFields(f *protocol.Formula) []Field {
	return []Field{
		{Key: "expression", Value: &f.Expression, Always: true},
		{Key: "title", Value: &f.Title},
		{Key: "unit", Value: &f.Unit},
		{Key: "format", Value: &f.Format},
		{Key: "topic", Value: &f.Topic},
		{Key: "fresh", Value: &f.Fresh},
	}
}

// CalendarFields returns the fields of a calendar.
func CalendarFields(c *protocol.Calendar) []Field {
	return []Field{
		{Key: "tag", Value: &c.Tag},
		{Key: "zone", Value: &c.Zone, Always: true},
		{Key: "weekdays", Value: &c.Weekdays},
		{Key: "hours", Value: &c.Hours},
		{Key: "due", Value: &c.Due},
		{Key: "every", Value: &c.Every},
		{Key: "closed", Value: &c.Closed},
		{Key: "short", Value: &c.Short},
	}
}

// NoCalendars returns the calendars of a write that removes all calendars of its table.
func NoCalendars() []protocol.Calendar { return []protocol.Calendar{{Name: protocol.NoSetting}} }
