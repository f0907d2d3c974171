package schema

import (
	"reflect"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Settings are the settings of a table, in the order of the wire.
var Settings = []Setting{
	{
		Key: "series", Title: "Series", AtCreation: true,
		Help:  `report types that form one series, and the ` + "`months`" + ` that their flows span: "quarter:3m, annual:12m"`,
		None:  "each type is its own series",
		value: func(t *protocol.Table) any { return &t.Series }, check: checkWith(protocol.ParseSeries),
	},
	{
		Key: "cadence", Title: "Cadence", AtCreation: true,
		Help: "reporting `frequency`: quarter, month or day", Choices: []string{"quarter", "month", "day"},
		value: func(t *protocol.Table) any { return &t.Cadence },
	},
	{
		Key: "keep", Title: "Retention",
		Help: "drop reports that are older than this `span` before the newest one, now and later: 90d, 18m, 8q, 10y", None: "keep all",
		value: func(t *protocol.Table) any { return &t.Keep }, check: checkWith(protocol.ParseRetention),
	},
	{
		Key: "report_types", Title: "Default report types",
		Help: "report `types` for queries that name none, the preferred one first", None: "all",
		value: func(t *protocol.Table) any { return &t.ReportTypes }, check: checkWith(protocol.ParseReportTypes),
	},
	{
		Key:  "amendments",
		Help: "`rule` for a later declaration: merge inherits the values that it lacks, replace does not", Choices: []string{"replace", "merge"},
		value: func(t *protocol.Table) any { return &t.Amendments },
	},
	{
		Key: "splits", Title: "Splits",
		Help: "`indicator` with the split ratios that adjust per-share values and share counts, such as px.split", None: "no adjustment",
		value: func(t *protocol.Table) any { return &t.Splits },
	},
	{
		Key: "placement", AtCreation: true, Final: true,
		Help: "`where` the reports are: everywhere, or split over the shards, which with several shards is final", Choices: []string{"everywhere", "split"},
		value: func(t *protocol.Table) any { return &t.Placement },
	},
	{
		Key: "market_zone", Title: "Market zone", AtCreation: true,
		Help: "IANA time `zone` whose calendar days are the table's days, such as America/New_York", None: "the days of UTC",
		value: func(t *protocol.Table) any { return &t.MarketZone }, check: checkWith(marketzone.Load),
	},
	{
		Key: "local_midnights", AtCreation: true, Migration: true,
		Help: "`true` if each report date stands for the start of its day in the market zone, as on the legacy server", Choices: []string{"false", "true"},
		value: func(t *protocol.Table) any { return Flag{Set: &t.LocalMidnights, Clear: &t.NoLocalMidnights} },
	},
	{
		Key: "rows_table", Migration: true, NamesTable: true,
		Help: "for table 1: another `table` that the routes of /data/v1 use for the number 1", None: "table 1 itself",
		value: func(t *protocol.Table) any { return &t.RowsTable },
	},
	{
		Key: "overdue", Title: "Overdue after",
		Help:  "a report is overdue, and no longer current in screens, if it is older than this `span`: 30d, 6m, 2q, 1y or never",
		None:  "twice the usual interval of the reports of a subject, and at least 14 days in a daily table, 3 months in a monthly one and otherwise 550 days; no limit in a table of events",
		value: func(t *protocol.Table) any { return &t.Overdue }, check: protocol.CheckOverdue,
	},
	{
		Key: "forecasts", Title: "Forecasts",
		Help: "`true` if a monthly or quarterly table holds estimates, " +
			"or if queries without a date see the future reports of a daily table",
		Choices: []string{"false", "true"},
		value:   func(t *protocol.Table) any { return Flag{Set: &t.Forecasts, Clear: &t.NoForecasts} },
	},
}

// Setting is one setting of a table. A write that leaves it zero does not change it.
type Setting struct {
	Key string
	// Title is the label in the console, which does not show a setting without one.
	Title string
	// Help describes it in lower case. A word in backquotes names the value of its flag.
	Help string
	// Choices are its possible values, the default first. A setting without choices is cleared by
	// protocol.NoSetting, and None says what then applies.
	Choices []string
	None    string
	// AtCreation marks a setting that an import must give a new table before its first row.
	AtCreation bool
	// Final marks a setting that cannot always be changed back, so that a catalog file never resets
	// it by omission.
	Final bool
	// Migration marks a setting of tables from the legacy server. INI files and mappings do not
	// have it.
	Migration bool
	// NamesTable marks a setting that refers to a table of its own cluster. Exports do not have it.
	NamesTable bool

	value func(*protocol.Table) any
	check func(text string) error
}

func checkWith[T any](parse func(string) (T, error)) func(string) error {
	return func(text string) error {
		_, err := parse(text)
		return err
	}
}

// Find returns the setting with a key, or the zero Setting if there is none.
func Find(key string) Setting {
	for _, s := range Settings {
		if s.Key == key {
			return s
		}
	}
	return Setting{}
}

// Of returns the setting as a field of a table.
func (s Setting) Of(t *protocol.Table) Field {
	return Field{Key: s.Key, Value: s.value(t), Check: s.check, Clearable: len(s.Choices) == 0}
}

// IsSet reports whether a stored table has the setting, or a write changes it.
func (s Setting) IsSet(t *protocol.Table) bool { return s.Of(t).Text() != "" }

// Flag returns the name of its flag.
func (s Setting) Flag() string { return strings.ReplaceAll(s.Key, "_", "-") }

// Default returns the text that resets it.
func (s Setting) Default() string {
	if len(s.Choices) > 0 {
		return s.Choices[0]
	}
	return protocol.NoSetting
}

// Reset makes a write restore the default.
func (s Setting) Reset(write *protocol.Table) {
	if err := s.Of(write).Parse(s.Default()); err != nil {
		panic("BUG: the default of " + s.Key + " is invalid: " + err.Error())
	}
}

// Copy gives one table the value that another has.
func (s Setting) Copy(to, from *protocol.Table) {
	if flag, ok := s.value(to).(Flag); ok {
		text := s.Of(from).Text()
		*flag.Set, *flag.Clear = text == "true", text == "false"
		return
	}
	reflect.ValueOf(s.value(to)).Elem().Set(reflect.ValueOf(s.value(from)).Elem())
}

// Omit makes a write leave the setting unchanged.
func (s Setting) Omit(write *protocol.Table) { s.Copy(write, &protocol.Table{}) }

// INIKeys returns the keys of the settings that INI files and mappings may give a new table.
func INIKeys() (keys []string) {
	for _, s := range Settings {
		if !s.Migration {
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// ParseINI reads one of INIKeys. The table is new, so protocol.NoSetting has nothing to clear, and
// is dropped.
func ParseINI(t *protocol.Table, key, text string) error {
	f := Find(key).Of(t)
	if f.Clearable && (text == "" || text == protocol.NoSetting) {
		return nil
	}
	if err := f.Parse(text); err != nil {
		return err
	}
	series, err := protocol.ParseSeries(t.Series)
	t.Series = series.String() // Callers compare it with the form that a node stores.
	return err
}
