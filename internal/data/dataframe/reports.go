package dataframe

import "github.com/kamaitachi/kamaitachi/protocol"

// Layout says which columns Reports have besides the fixed ones.
type Layout struct {
	Kinds         []string             // of tags
	Indicators    []protocol.Indicator // whose values the reports have, in this order
	FiscalYearEnd bool                 // the subjects have one
	Effective     bool                 // the subjects have dated versions
}

// Reports is a frame with the columns of a canonical CSV (package dataset), which an import reads
// back: equal reports, and equal attributes except for two things that files cannot express: an
// empty attribute, and spaces around a tag.
type Reports struct {
	Frame
	layout Layout
	// Places of columns that only some have; 0 = there is none.
	fiscalYearEnd, effective int
	tags, values             int // the first of each
}

// The fixed columns, which stand first and in this order.
const (
	atSubject = iota
	atReportDate
	atReportType
	atDeclareDate
	atPeriod
	atYear
	atName
	atStatus
	atListingDate
	atCategory
	atTopics
)

// NewReports returns a frame without rows.
func NewReports(l Layout) *Reports {
	r := &Reports{layout: l}
	r.Columns = []Column{
		atSubject:     {Name: protocol.SubjectKeyField, Type: Text},
		atReportDate:  {Name: protocol.ReportDateField, Type: Time},
		atReportType:  {Name: protocol.ReportTypeField, Type: Text},
		atDeclareDate: {Name: protocol.DeclareDateField, Type: Time},
		atPeriod:      {Name: protocol.PeriodField, Type: Text},
		atYear:        {Name: protocol.YearField, Type: Integer},
		atName:        {Name: protocol.NameField, Type: Text},
		atStatus:      {Name: "status", Type: Text},
		atListingDate: {Name: "listing_date", Type: Text},
		atCategory:    {Name: "category", Type: Text},
		atTopics:      {Name: "topics", Type: List},
	}
	if l.FiscalYearEnd {
		r.fiscalYearEnd = len(r.Columns)
		r.add(Column{Name: protocol.FiscalYearEndField, Type: Integer})
	}
	if l.Effective {
		r.effective = len(r.Columns)
		r.add(Column{Name: protocol.EffectiveField, Type: Time})
	}
	r.tags = len(r.Columns)
	for _, kind := range l.Kinds {
		r.add(Column{Name: protocol.TagPrefix + kind, Type: List})
	}
	r.values = len(r.Columns)
	for i := range l.Indicators {
		r.add(Column{Name: l.Indicators[i].ID, Type: Number, About: &l.Indicators[i], WritesNull: true})
	}
	return r
}

// Empty takes all rows out and keeps their memory.
func (r *Reports) Empty() {
	r.Rows = 0
	for i := range r.Columns {
		c := &r.Columns[i]
		clear(c.Texts) // do not keep an old root alive
		clear(c.Lists)
		c.Numbers, c.Integers, c.Texts, c.Lists = c.Numbers[:0], c.Integers[:0], c.Texts[:0], c.Lists[:0]
	}
}

// Report appends a report of a subject, without its values: the caller appends one to each of
// Values. described says that the row has the attributes of the subject.
func (r *Reports) Report(s *protocol.Subject, described bool, h *protocol.Head) {
	r.text(atSubject, s.Key)
	r.integer(atReportDate, h.ReportDate)
	r.text(atReportType, h.Type)
	r.integer(atDeclareDate, instant(h.DeclareDate))
	r.text(atPeriod, h.Period)
	r.integer(atYear, positive(int64(h.Year)))
	if !described {
		s = &protocol.Subject{}
	}
	r.attributes(s, None)
	r.Rows++
}

// Indicators returns the number of indicators of the layout.
func (r *Reports) Indicators() int { return len(r.layout.Indicators) }

// Subject appends a row that only describes a subject, without values as Report does.
func (r *Reports) Subject(s *protocol.Subject) { r.describe(s, None) }

// Version appends a dated version of a subject's attributes, likewise, unless it says only that
// some are empty, which files cannot express.
func (r *Reports) Version(v *protocol.SubjectVersion) {
	if v.Name == "" && v.Status == "" && v.Category == "" && v.FiscalYearEnd == 0 && v.Set&(protocol.FieldTopics|protocol.FieldTags) == 0 {
		return
	}
	r.describe(&protocol.Subject{Key: v.Subject, Name: v.Name, Status: v.Status, Category: v.Category, Topics: v.Topics, Tags: v.Tags,
		FiscalYearEnd: v.FiscalYearEnd}, v.Effective.Seconds)
	if v.Set&protocol.FieldTopics != 0 && len(v.Topics) == 0 {
		r.Columns[atTopics].Lists[r.Rows-1] = []string{} // there are none from then on
	}
}

// describe appends a row without a report.
func (r *Reports) describe(s *protocol.Subject, effective int64) {
	r.text(atSubject, s.Key)
	for _, at := range []int{atReportDate, atDeclareDate, atYear} {
		r.integer(at, None)
	}
	for _, at := range []int{atReportType, atPeriod} {
		r.text(at, "")
	}
	r.attributes(s, effective)
	r.Rows++
}

// Values returns the values of an indicator of the layout.
func (r *Reports) Values(i int) *[]float64 { return &r.Columns[r.values+i].Numbers }

func (r *Reports) attributes(s *protocol.Subject, effective int64) {
	r.text(atName, s.Name)
	r.text(atStatus, s.Status)
	r.text(atListingDate, s.ListingDate)
	r.text(atCategory, s.Category)
	r.list(atTopics, some(s.Topics))
	if r.fiscalYearEnd > 0 {
		r.integer(r.fiscalYearEnd, positive(int64(s.FiscalYearEnd)))
	}
	if r.effective > 0 {
		r.integer(r.effective, effective)
	}
	for i, kind := range r.layout.Kinds {
		texts := tagsOf(s.Tags, kind)
		if len(texts) == 1 && texts[0] == "" { // a version says that there are none
			texts = texts[:0]
		}
		r.list(r.tags+i, texts)
	}
}

func (r *Reports) text(at int, text string) { r.Columns[at].Texts = append(r.Columns[at].Texts, text) }
func (r *Reports) integer(at int, n int64) {
	r.Columns[at].Integers = append(r.Columns[at].Integers, n)
}
func (r *Reports) list(at int, texts []string) {
	r.Columns[at].Lists = append(r.Columns[at].Lists, texts)
}
