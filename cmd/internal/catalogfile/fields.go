package catalogfile

import (
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// field is a key of the file. Reading, dumping and comparing all use the same lists of fields.
type field struct {
	key   string
	value any // a pointer, a list of nested fields, or one of the types below
}

type (
	// setting is a text of a table that protocol.NoSetting clears.
	setting struct {
		text  *string
		check func(string) error
	}
	// description is a text of an indicator, which a write changes only if Set has its bit.
	description struct {
		text *string
		set  *protocol.IndicatorField
		bit  protocol.IndicatorField
	}
	// flag is a boolean that a write sets, clears or leaves unchanged.
	flag struct{ set, clear *bool }
	// universeAt is "now" if the boolean is set.
	universeAt struct{ now *bool }
	// dates and knownAt each span several fields of a screen.
	dates   struct{ *protocol.SavedScreen }
	knownAt struct{ *protocol.SavedScreen }
)

func checkWith[T any](parse func(string) (T, error)) func(string) error {
	return func(text string) error {
		if text == "" {
			return errors.New("the value is empty; write none to clear the setting")
		}
		if text == protocol.NoSetting {
			return nil
		}
		if _, err := parse(text); err != nil {
			return fmt.Errorf("%.80q: %w", text, err)
		}
		return nil
	}
}

func tableFields(t *protocol.Table) []field {
	anyText := func(text string) (string, error) { return text, nil }
	return []field{
		{"default_report_type", &t.DefaultReportType},
		{"cadence", &t.Cadence},
		{"series", setting{&t.Series, checkWith(protocol.ParseSeries)}},
		{"market_zone", setting{&t.MarketZone, checkWith(marketzone.Load)}},
		{"local_midnights", flag{&t.LocalMidnights, &t.NoLocalMidnights}},
		{"rows_table", setting{&t.RowsTable, checkWith(anyText)}},
		{"keep", setting{&t.Keep, checkWith(protocol.ParseRetention)}},
		{"report_types", &t.ReportTypes},
		{"amendments", &t.Amendments},
		{"splits", setting{&t.Splits, checkWith(anyText)}},
		{"placement", &t.Placement},
	}
}

func indicatorFields(in *protocol.Indicator) []field {
	return []field{
		{"code", &in.Code},
		{"kind", &in.Kind},
		{"per_share", flag{&in.PerShare, &in.NotPerShare}},
		{"shares", flag{&in.Shares, &in.NotShares}},
		{"title", description{&in.Title, &in.Set, protocol.SetTitle}},
		{"unit", description{&in.Unit, &in.Set, protocol.SetUnit}},
		{"format", description{&in.Format, &in.Set, protocol.SetFormat}},
	}
}

func formulaFields(f *protocol.Formula) []field {
	return []field{{"expression", &f.Expression}, {"title", &f.Title}, {"unit", &f.Unit}, {"format", &f.Format}, {"topic", &f.Topic}, {"fresh", &f.Fresh}}
}

func screenFields(s *protocol.SavedScreen) []field {
	q, by := &s.Screen, &s.Screen.Selection
	fields := []field{
		{"title", &s.Title}, {"where", &q.Where}, {"topic", &q.Topic}, {"subjects", &q.Subjects},
		{"selection", []field{{"id", &by.Kind}, {"topic", &by.Topic}, {"subject", &by.Subject}, {"keyword", &by.Keyword}, {"match", &by.Match}}},
		{"universe_at", universeAt{&q.Today}},
	}
	for _, o := range screenoption.All {
		fields = append(fields, field{o.Name, o.Field(q)})
	}
	return append(fields, []field{
		{"columns", &q.Columns}, {"sort", &q.Sort}, {"top_per", []field{{"by", &q.TopPer.By}, {"limit", &q.TopPer.Limit}}},
		{"at", dates{s}}, {"known_at", knownAt{s}}, {"offset", &q.Offset}, {"limit", &q.Limit},
	}...)
}

func columnFields(c *protocol.ScreenColumn) []field { return []field{{"as", &c.As}, {"of", &c.Of}} }

func sortFields(k *protocol.ScreenKey) []field { return []field{{"of", &k.Of}, {"order", &k.Order}} }
