package dataset

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/keycode"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// kind is the use of a field.
type kind uint8

const (
	kindIgnore kind = iota
	kindSubject
	kindReportDate
	kindDeclareDate
	kindDeclareTime // the time of day of the declare date
	kindKnownBy     // a time by which the values were known
	kindReportType
	kindPeriod
	kindYear
	kindName
	kindStatus
	kindListingDate
	kindCategory
	kindFiscalYearEnd
	kindEffective
	kindDelistingDate
	kindTopics
	kindTag
	kindJoin // the key by which a name is looked up
	kindValue
	kindIndicator // the name of the indicator whose value is in kindCell
	kindCell
	kindEmpty // a column without a name
)

// subjectColumn is the column with the keys of subjects.
const subjectColumn = "subject"

// canonical names the columns that are not indicators.
var canonical = map[string]kind{
	subjectColumn: kindSubject, protocol.ReportDateField: kindReportDate, "report_type": kindReportType,
	declareDateColumn: kindDeclareDate, "period": kindPeriod, "year": kindYear, "name": kindName, "status": kindStatus,
	"listing_date": kindListingDate, "category": kindCategory, protocol.FiscalYearEndField: kindFiscalYearEnd, "topics": kindTopics,
	protocol.EffectiveField: kindEffective, DelistingDateColumn: kindDelistingDate,
}

// action is one use of a field: a canonical column has one, a mapped column may have several.
type action struct {
	kind   kind
	column string       // as the file names it
	slot   int          // kindValue: the column of Report.Values
	tag    string       // kindTag
	layout cells.Layout // dates
	row    int64        // number of the last row that used it, to find names that a JSON object repeats

	// What only mappings use:
	from, to int               // the part of the text that is used, in bytes; to 0 = to its end
	prefix   string            // kindSubject
	values   map[string]string // kindReportType, kindPeriod: translations; nil = as it stands
	fallback string            // for texts that values does not have, and for an empty field
	rank     int               // kindDeclareDate: the position among several columns, from 1; 0 = the only one
	nulls    []string          // kindDeclareDate: texts that stand for no date
	min, max int32             // kindYear: outside = the report's year; max 0 = no such check
}

// ignoresEmpty reports whether an empty field leaves the record as it is.
func (a *action) ignoresEmpty() bool {
	return a.fallback == "" && a.kind != kindTopics && a.kind != kindJoin && a.kind != kindDelistingDate
}

// assembler makes records out of fields.
type assembler struct {
	file    string
	columns *columns

	constants      protocol.SubjectUpdate // attributes of every subject, unless the row has others
	constantKey    string                 // the subject of all rows; "" = each row has its own
	allDated       bool                   // dates.constant has the report date of all rows
	reportType     string                 // of rows without one
	period         string                 // likewise
	numbers        cells.Numbers          // how values are written
	layout         cells.Layout           // of dates in canonical columns
	mapping        *Mapping               // nil = none
	typeWarnings   map[string]string      // of the mapping, by report type
	pivoted        bool                   // indicators are named in rows: see pivot
	slot           int                    // of the one indicator that columns named by dates or subjects have
	onRead         func(rows int)
	edit           func(columns []string, r *protocol.Report) // nil = none
	comma          *string                                    // what stands for commas in names; nil = they are refused
	pad            int                                        // the minimum number of digits of a numeric subject code
	assumeUTC      bool
	guesses        *Guesses
	skipNoSubject  bool
	skipNoDate     bool
	skipEmpty      bool
	marksAbsent    bool
	nulls          []string          // texts that stand for an empty field
	attributesOnly bool              // rows without report_date may describe their subject
	bareSubjects   bool              // in a list of subjects, a row may have no attribute
	names          map[string]string // by kindJoin
	uses           map[kind]bool     // kinds that a column has

	lasting   bool         // records stay valid as long as the texts of their rows
	cellTypes []cells.Type // of the fields of the current row: see Row
	typed     cells.Type   // of the current field: see setCell
	indicator string       // kindIndicator
	value     float64

	currencies []Currency // of the values of the current row

	allDeclared bool // dates.constant has the declare date of all rows
	hasKnownBy  bool // the mapping has a column known_by
	afterPeriod bool // see chooseAfterPeriod
	declared    declaration
	dates       dating

	row      int64 // number of the current record
	report   protocol.Report
	update   protocol.SubjectUpdate
	delisted protocol.Instant
	shift    Shift
	dated    bool
	zero     bool          // the report date is the digit 0
	said     bool          // the row has a field of a report besides its date and values
	valued   bool          // the row has a value
	clock    int64         // kindDeclareTime, if its column has a time of day alone
	clockOf  *cells.Layout // that read clock
	moment   int64         // kindDeclareTime; MinTime = none, since times before the declare date do not count
	join     string
	noTopics bool           // the row says that there are none
	noTags   []protocol.Tag // of kinds of which it says that
	key      []byte         // subject with prefix
	types    interner
	periods  interner
}

// canonicalAction returns the action of a canonical column, and whether its indicator already had
// one.
func (a *assembler) canonicalAction(name string) (act *action, old bool, err error) {
	if k, ok := canonical[name]; ok && !a.columns.has(name) { // a table may have an indicator whose name was taken later
		a.uses[k] = true
		return &action{kind: k, column: name, layout: a.layout}, false, nil
	}
	if tag, ok := strings.CutPrefix(name, protocol.TagPrefix); ok {
		return &action{kind: kindTag, column: name, tag: tag}, false, checkTagKind(tag)
	}
	slot, old, err := a.columns.resolve(name)
	return &action{kind: kindValue, column: name, slot: slot}, old, err
}

// begin starts a record.
func (a *assembler) begin() {
	a.row++
	values, topics, tags := a.report.Values[:0], a.update.Topics[:0], a.update.Tags[:0]
	if a.lasting {
		values, topics, tags = room(a.report.Values, len(a.columns.ids)), room(a.update.Topics, 1), room(a.update.Tags, 1)
	}
	for range a.columns.ids {
		values = append(values, protocol.Missing)
	}
	a.report = protocol.Report{Values: values, Type: a.reportType, Period: a.period}
	a.update = protocol.SubjectUpdate{Subject: protocol.Subject{Topics: topics, Tags: tags}}
	a.dated, a.zero, a.said, a.valued, a.moment, a.join = a.allDated, false, false, false, protocol.MinTime, ""
	a.dates.row, a.report.DeclareDate.Given, a.declared = a.dates.constant, a.allDeclared, declaration{offers: a.declared.offers[:0]}
	a.indicator, a.value, a.clock, a.shift = "", protocol.Missing, 0, Shift{}
	a.noTopics, a.noTags, a.delisted = false, a.noTags[:0], protocol.Instant{}
	a.currencies, a.numbers.Currency = nil, ""
}

// set uses a field. The record borrows the text.
func (a *assembler) set(act *action, text string) (err error) {
	if act.from|act.to != 0 || a.nulls != nil {
		text = a.textOf(act, text)
	}
	if act.kind >= kindName && act.kind <= kindJoin {
		return a.setAttribute(act, text)
	}
	text = trim(text)
	if text == "" && act.fallback == "" || act.kind == kindIgnore {
		return nil
	}
	switch act.kind {
	case kindValue:
		v, err := a.number(act, text)
		a.valued = a.valued || v == v
		a.report.Values[act.slot] = v
		return err
	case kindCell:
		a.value, err = a.number(act, text)
		a.valued = a.valued || a.value == a.value
	case kindIndicator:
		a.indicator = text
	case kindEmpty:
		return unnamedValue(act.column)
	case kindSubject:
		return a.subject(act, text)
	case kindReportDate:
		a.dated, a.zero = true, isZero(text)
		a.dates.row.report, a.shift.ReportDate, err = a.time(act, text)
	case kindDeclareDate, kindKnownBy:
		if isZero(text) && !a.typed.IsTime() || act.nulls != nil && slices.Contains(act.nulls, wholeText(text)) {
			return nil
		}
		if act.rank > 0 || act.kind == kindKnownBy {
			return a.setDeclared(act, text)
		}
		a.said = true
		a.report.DeclareDate.Given = true
		a.dates.row.declare, a.shift.DeclareDate, err = a.time(act, text)
	case kindDeclareTime:
		return a.setDeclareTime(act, text)
	case kindReportType:
		a.said = true
		a.report.Type, err = a.types.name(act, text)
	case kindPeriod:
		a.said = true
		a.report.Period, err = a.periods.name(act, text)
	case kindYear:
		a.said = true
		a.report.Year, err = act.year(text)
	}
	return err
}

// isZero reports whether a date is the digit 0, which many programs write for no date.
func isZero(text string) bool { return text == "0" || text == "0.0" }

// textOf returns the text of a field that an action uses.
func (a *assembler) textOf(act *action, text string) string {
	if act.from > 0 || act.to > 0 {
		text = part(text, act.from, act.to)
	}
	if a.nulls != nil && slices.Contains(a.nulls, trim(text)) {
		return ""
	}
	return text
}

// setAttribute uses a field that describes the subject.
func (a *assembler) setAttribute(act *action, text string) error {
	if trimmed := trim(text); len(trimmed) < len(text) && !strings.Contains(text, "\n") { // a line break is not padding
		text = trimmed
	}
	switch act.kind {
	case kindName:
		return a.name(text)
	case kindStatus:
		return a.text(&a.update.Status, text, protocol.FieldStatus)
	case kindListingDate:
		return a.text(&a.update.ListingDate, a.listingDate(text), protocol.FieldListingDate)
	case kindCategory:
		return a.text(&a.update.Category, text, protocol.FieldCategory)
	case kindFiscalYearEnd:
		return a.fiscalYearEnd(trim(text))
	case kindEffective:
		return a.effective(trim(text))
	case kindDelistingDate:
		return a.delistingDate(trim(text))
	case kindTopics:
		return a.topics(text)
	case kindTag:
		return a.tags(act.tag, text)
	}
	a.join = cells.Key(trim(text))
	return nil
}

// text sets an attribute to a text.
func (a *assembler) text(dst *string, text string, field protocol.SubjectField) error {
	if text == "" {
		return nil
	}
	*dst = text
	a.update.Set |= field
	return protocol.CheckText(text)
}

// plainName returns the name of a subject or indicator without commas, if the user said what stands
// in their place.
func (a *assembler) plainName(text string) string {
	if a.comma == nil || strings.IndexByte(text, ',') < 0 {
		return text
	}
	return strings.TrimSpace(strings.ReplaceAll(text, ",", *a.comma))
}

func (a *assembler) subject(act *action, text string) error {
	if cells.IsErrorValue(text) {
		return a.errorValue(text)
	}
	text = a.plainName(cells.Key(text))
	if a.pad > 0 || strings.HasPrefix(text, "=") {
		text = keycode.Pad(unwrappedCode(text), a.pad)
	}
	if act.prefix != "" {
		key := a.key[:0]
		if a.lasting {
			key = room(a.key, len(act.prefix)+len(text))
		}
		a.key = append(append(key, act.prefix...), text...)
		text = borrow(a.key)
	}
	a.report.Subject = text
	return protocol.CheckName(text)
}

func (a *action) year(text string) (int32, error) {
	if a.max == 0 {
		return parseYear(text)
	}
	year, err := parseYear(text)
	if err != nil && !allDigits(text) {
		return 0, err
	}
	if err != nil || year < a.min || year > a.max {
		return 0, nil // 0 stands for the year of the report date
	}
	return year, nil
}

// fault says why a record is bad: the canonical column, the reason, and whether the row is skipped
// without an error.
type fault struct {
	column string
	reason error
	skip   bool
}

// finish completes the record.
func (a *assembler) finish(rec *Record) *fault {
	if a.report.Subject == "" {
		a.report.Subject = a.constantKey
	}
	if a.report.Subject == "" {
		return &fault{subjectColumn, ErrEmpty, a.skipNoSubject}
	}
	a.clearLists()
	rec.NoReport, rec.ZeroDate = !a.dated, a.zero
	if rec.NoReport && (!a.attributesOnly || a.said || a.valued || !a.describes()) {
		return &fault{protocol.ReportDateField, ErrEmpty, a.skipNoDate}
	}
	if f := a.finishDates(rec); f != nil {
		return f
	}
	rec.Empty = a.skipEmpty && a.dated && !a.valued
	rec.NoReport = rec.NoReport || rec.Empty
	rec.TypeWarning = a.typeWarning(a.report.Type)
	if name, ok := a.names[a.join]; ok && a.update.Set&protocol.FieldName == 0 {
		a.update.Name = name
		a.update.Set |= protocol.FieldName
	}
	a.addConstants()
	a.finishDelisting()
	if a.edit != nil {
		a.edit(a.columns.ids, &a.report)
	}
	a.update.Key = a.report.Subject
	rec.Report, rec.Attributes, rec.Shift, rec.Guesses = a.report, a.update, a.shift, a.currentGuesses()
	rec.Delisted = a.delisted
	return nil
}

// addConstants adds the constants of the mapping where the row has no such attribute. Constant tags
// are always added.
func (a *assembler) addConstants() {
	c, u := &a.constants, &a.update
	if c.Set == 0 {
		return
	}
	missing := c.Set &^ u.Set
	for _, t := range []struct {
		field protocol.SubjectField
		dst   *string
		text  string
	}{
		{protocol.FieldName, &u.Name, c.Name}, {protocol.FieldStatus, &u.Status, c.Status},
		{protocol.FieldListingDate, &u.ListingDate, c.ListingDate}, {protocol.FieldCategory, &u.Category, c.Category},
	} {
		if missing&t.field != 0 {
			*t.dst = t.text
		}
	}
	if missing&protocol.FieldFiscalYearEnd != 0 {
		u.FiscalYearEnd = c.FiscalYearEnd
	}
	if missing&protocol.FieldTopics != 0 {
		u.Topics = append(u.Topics, c.Topics...)
	}
	u.Tags = append(u.Tags, c.Tags...)
	u.Set |= c.Set
}
