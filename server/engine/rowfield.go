package engine

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Columns that stand for what a row says besides its values (docs/internals/spec/semantics.md, rule
// 11a). byReportDate is the first of them; there are sorted indexes of it alone, the others are
// ranked anew each time.
const (
	byReportDate = model.DateColumn - iota
	byDeclareDate
	byReportType
	byPeriod
	byYear
	byName
	bySubjectKey
)

// rowFields are the names that a ranking may have besides indicators. Among ids all but the first
// may stand.
var rowFields = []string{protocol.SubjectKeyField, protocol.ReportDateField, protocol.EndDateField, protocol.DeclareDateField,
	protocol.ReportTypeField, protocol.PeriodField, protocol.YearField, protocol.NameField}

// rowColumn returns the column that stands for a row field; ok is false where the name is none.
func rowColumn(name string) (column int, ok bool) {
	switch name {
	case protocol.ReportDateField, protocol.EndDateField:
		return byReportDate, true
	case protocol.DeclareDateField:
		return byDeclareDate, true
	case protocol.ReportTypeField:
		return byReportType, true
	case protocol.PeriodField:
		return byPeriod, true
	case protocol.YearField:
		return byYear, true
	case protocol.NameField:
		return byName, true
	case protocol.SubjectKeyField:
		return bySubjectKey, true
	}
	return 0, false
}

// byHead reports whether a page is ranked by a row field other than the report date.
func (p *plan) byHead() bool { return p.Column < byReportDate }

// byText reports whether a page is ranked by a text, so that there are sort keys only once all
// candidates are known.
func (p *plan) byText() bool { return p.byHead() && p.Column != byDeclareDate && p.Column != byYear }

// headKey returns the sort key of a candidate by what its report and subject say; of a page that is
// ranked by a text it appends that to sc.texts instead.
func (p *plan) headKey(rep series.Report, number uint32, sc *scratch) uint64 {
	switch p.Column {
	case byDeclareDate:
		if at := rep.DeclareDate(); at.Given {
			return p.Direction.OfInt(at.Seconds)
		}
		return rank.Last
	case byYear:
		return p.Direction.OfInt(int64(rep.Year()))
	case byReportType:
		sc.texts = append(sc.texts, p.Root.Types()[rep.Type()])
	case byPeriod:
		sc.texts = append(sc.texts, p.Root.Periods()[rep.Period()])
	case byName:
		sc.texts = append(sc.texts, p.subject(number).Name)
	case bySubjectKey:
		sc.texts = append(sc.texts, p.Root.Subject(number).Key)
	}
	return 0
}
