package protocol

// Defaults of a subject that is written without attributes (docs/internals/spec/semantics.md, rule
// 22).
const (
	DefaultStatus   = "213001"
	DefaultCategory = "stock"
)

// StatusDelisted is the status of a subject that no longer trades. With this status, in any letter
// case, a subject leaves the universe of screens.
const StatusDelisted = "delisted"

// OperatingIncome is the indicator that a ranking is sorted by when no field is asked for and the
// table has it.
const OperatingIncome = "operating_income"

// What a row says of its report and subject besides values, as a query names it: all of them are
// fields to sort by, and all but SubjectKeyField may stand among its ids
// (docs/internals/spec/semantics.md, rule 11a).
const (
	ReportDateField  = "report_date"
	EndDateField     = "end_date" // the same as ReportDateField; where it is shown, its UTC day
	DeclareDateField = "declare_date"
	ReportTypeField  = "report_type"
	PeriodField      = "period"
	YearField        = "year"
	NameField        = "name"
	SubjectKeyField  = "subject"
)

// RowField returns what an answer must carry for it to show the field of that name among the ids of
// a query; ok is false where the name is no such field.
func RowField(name string) (with With, ok bool) {
	switch name {
	case ReportDateField, EndDateField, DeclareDateField, ReportTypeField, PeriodField, YearField:
		return WithReports, true
	case NameField:
		return WithSubjects, true
	}
	return 0, false
}

// IsSortField reports whether a ranking can be sorted by what the name says without it being an
// indicator.
func IsSortField(name string) bool {
	_, ok := RowField(name)
	return ok || name == SubjectKeyField
}

// Indicator is a named number of a table. ID and Code share one namespace within their table: none
// of them names two indicators.
type Indicator struct {
	ID    string `wire:"id"`    // "operating_income"
	Code  string `wire:"code"`  // "1001"; may be empty
	Title string `wire:"title"` // for people
	Unit  string `wire:"unit"`  // "CNY", "USD/share", ...; may be empty
	// Retired says that the indicator was deleted. Its position in the table stays and has no
	// values; neither its id nor its code names anything or may be given to another.
	Retired bool `wire:"retired,feature=numbers"`
	// Kind is what its values measure.
	Kind Measure `wire:"kind,feature=numbers"`
	// PerShare marks values that are adjusted for the table's Splits. A PutTables sets the flag by
	// PerShare, clears it by NotPerShare, and otherwise leaves it as it is, or for a new indicator
	// as UnitIsPerShare says. Responses never have NotPerShare.
	PerShare    bool `wire:"per_share,feature=settings"`
	NotPerShare bool `wire:"+,feature=settings"`
	// Format is how its values are displayed, in the form of ParseFormat; "" = with all digits. A
	// PutTables that gives one sets it.
	Format string `wire:"format,feature=formulas"`
	// Set names the texts that a PutTables changes if the indicator exists. Its other texts stay as
	// they are, so that a program can repeat the write that created it. Responses never have Set.
	Set IndicatorField `wire:"set,feature=formulas"`
	// Shares marks numbers of shares, such as a volume, which the table's Splits adjust inversely
	// to PerShare. A PutTables sets the flag by Shares and clears it by NotShares. Setting either
	// of Shares and PerShare clears the other. Responses never have NotShares.
	Shares    bool `wire:"shares,feature=share_counts"`
	NotShares bool `wire:"+,feature=share_counts"`
}

// Table is a numbered, named, ordered set of indicators that are reported together. Its indicators
// are only ever appended to: a row that was written before has no value for those that came later.
type Table struct {
	Number            uint32      `wire:"number"`              // from 1
	Name              string      `wire:"name"`                // not all digits
	DefaultReportType string      `wire:"default_report_type"` // of reports that are written without one
	Indicators        []Indicator `wire:"indicators,max=MaxIndicators"`
	Series            string      `wire:"series,feature=numbers"` // the form of ParseSeries; "" = each report type is alone
	Cadence           Cadence     `wire:"cadence,feature=numbers"`

	// The settings below are unchanged by a PutTables that leaves them zero. NoSetting clears them.

	// Keep is the retention, in the form of ParseRetention; "" = all reports are kept. Setting it
	// deletes the older reports: RemoveExpired with Dry counts them beforehand.
	Keep string `wire:"keep,feature=settings"`
	// ReportTypes apply to queries that name none, the preferred one first; at most MaxReportTypes.
	ReportTypes []string   `wire:"report_types,max=MaxTags,feature=settings"`
	Amendments  Amendments `wire:"amendments,feature=settings"`
	// Splits names the indicator that holds split ratios, as TABLE.ID. A PutTables may give a
	// number or a code, and omit the table if it is this one.
	Splits string `wire:"splits,feature=settings"`

	// A PutTables changes only the formulas and saved screens that it lists.
	Formulas []Formula     `wire:"formulas,max=MaxFormulas,feature=formulas"`
	Screens  []SavedScreen `wire:"screens,max=MaxSavedScreens,feature=formulas"`

	// Placement says whether a cluster with several shards divides the reports among them.
	Placement Placement `wire:"placement,feature=shards"`

	// MarketZone is the IANA name of the zone whose calendar days are the table's days, such as
	// America/New_York; "" = none. A PutTables that leaves it empty does not change it, and
	// NoSetting clears it.
	MarketZone string `wire:"market_zone,feature=market_zone"`

	// Calendars say when data is expected. A PutTables that lists any replaces all of them; see
	// also ClearsCalendars.
	Calendars []Calendar `wire:"calendars,max=MaxCalendars,feature=calendars"`

	// LocalMidnights says that a report date stands for the start of its day in MarketZone, as in a
	// database of the legacy server. The table then stores days, whatever its cadence. A PutTables
	// sets the flag by LocalMidnights and clears it by NoLocalMidnights, which responses never
	// have.
	LocalMidnights   bool `wire:"local_midnights,feature=local_midnights"`
	NoLocalMidnights bool `wire:"+,feature=local_midnights"`

	// RowsTable is a setting of table 1. It names the table that the routes of /data/v1 use where a
	// request gives the number 1, or no table. A PutTables that leaves it empty does not change it,
	// and NoSetting clears it.
	RowsTable string `wire:"rows_table,feature=rows_table"`

	// Overdue is the age above which a report is overdue (docs/reference/as-of.md): a span such as
	// "30d", or OverdueNever. If it is empty, the default of the cadence applies. A PutTables that
	// leaves it empty does not change it, and NoSetting clears it.
	Overdue string `wire:"overdue,feature=overdue"`

	// Forecasts says that the table's reports may be dated in the future, so that a query without a
	// date sees them even if the table is daily. A PutTables sets the flag by Forecasts and clears
	// it by NoForecasts, which responses never have.
	Forecasts   bool `wire:"forecasts,feature=forecasts"`
	NoForecasts bool `wire:"+,feature=forecasts"`
}

// IDs returns the ids of the indicators that were not deleted, in table order.
func (t *Table) IDs() []string {
	ids := make([]string, 0, len(t.Indicators))
	for _, in := range t.Indicators {
		if !in.Retired {
			ids = append(ids, in.ID)
		}
	}
	return ids
}

// Tag is one text under a kind: {"concept", "internet finance"}. A subject may carry several of one
// kind.
type Tag struct {
	Kind string `wire:"kind"`
	Text string `wire:"text"`
}

// Subject is what is measured, with its attributes on a day (docs/internals/spec/semantics.md, rule
// 5). A published Subject is immutable.
type Subject struct {
	Key         string   `wire:"key"` // "market:code"
	Name        string   `wire:"name"`
	Status      string   `wire:"status"`       // "213001" = listed
	ListingDate string   `wire:"listing_date"` // free text, usually YYYY-MM-DD; may be empty
	Category    string   `wire:"category"`     // "stock"
	Topics      []string `wire:"topics,max=MaxTopics"`
	Tags        []Tag    `wire:"tags,max=MaxTags"`
	// FiscalYearEnd is the month, 1 to 12, in which the fiscal year ends; 0 = not said.
	FiscalYearEnd uint8 `wire:"fiscal_year_end,feature=numbers"`
}

// NewSubject returns the subject that exists by being written without attributes
// (docs/internals/spec/semantics.md, rule 22).
func NewSubject(key string) Subject {
	return Subject{Key: key, Name: key, Status: DefaultStatus, Category: DefaultCategory}
}

// SubjectField is a bit set of subject attributes.
type SubjectField uint8

// The attributes that an update may set.
const (
	FieldName SubjectField = 1 << iota
	FieldStatus
	FieldListingDate
	FieldCategory
	FieldTopics
	FieldTags
	FieldFiscalYearEnd
)

// AllSubjectFields sets every attribute.
const AllSubjectFields = FieldName | FieldStatus | FieldListingDate | FieldCategory | FieldTopics | FieldTags | FieldFiscalYearEnd

// SubjectUpdate creates a subject or changes the attributes named in Set; the others stay as they
// are (or get the defaults of NewSubject). FieldTopics changes the topics as TopicMode says.
// FieldTags replaces the tags of each kind that Tags mentions and leaves other kinds alone; a tag
// with an empty Text removes its kind. Former keys are the exception: see AddsFormerKeys.
type SubjectUpdate struct {
	Subject `wire:",inline"`
	Set     SubjectField `wire:"set,at=1"`
	// Effective is any second of the UTC day from which on the DatedFields among Set count. Not
	// given = from the beginning, where no dated version says otherwise. Another version of the day
	// keeps what this one does not set; one that sets nothing removes the version of the day.
	Effective Instant `wire:"effective"`
	// TopicMode says whether Topics replace the stored topics, or are added. Only PutSubjects
	// accepts a mode other than ReplaceTopics.
	TopicMode TopicMode `wire:"topic_mode,feature=add_topics"`
}

// DefaultReportType is that of a table that is created without one.
const DefaultReportType = "0408"
