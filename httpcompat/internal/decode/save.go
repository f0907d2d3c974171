package decode

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// saveFields are the fields of /data/v1/save.
var saveFields = []string{"id", "data", "report_type", "declare_date", "createTime", "updateTime"}

// saveBody is the body of /data/v1/save.
type saveBody struct {
	subject     string
	reportType  string
	declareDate protocol.Instant
	declared    times.Reading // declareDate with its offset
	created     protocol.Instant
	updated     protocol.Instant
	reports     []protocol.Report // of which only ReportDate and Values are filled
	keys        []string          // per report, its date as the body has it
}

// read reads the body. Its strings are valid as long as the data of the reader.
func (s *saveBody) read(r *reader) error {
	if r.Open('{', "a JSON object") {
		for first := true; r.Next('}', &first); {
			r.Field = r.Key()
			switch known(r.Field, saveFields...) {
			case "id":
				s.subject = r.OptionalText()
			case "data":
				s.readData(r)
			case "report_type":
				s.reportType = r.OptionalText()
			case "declare_date":
				s.declareDate = r.timeOrZero(times.Span.Date)
				s.declared = r.reading(s.declareDate)
			case "createTime":
				s.created = readCreateTime(r)
			case "updateTime":
				s.updated = protocol.Instant{}
				if !r.Null() {
					s.updated = protocol.At(r.Int())
				}
			default:
				r.ignore("", r.Field, slices.Values(saveFields))
			}
		}
	}
	if err := r.end(); err != nil {
		return err
	}
	if s.subject == "" || len(s.reports) == 0 {
		return protocol.Errorf(protocol.CodeBadRequest, "id or data is empty")
	}
	return nil
}

// readCreateTime reads a time in the form in which get shows it; "" and null = not given.
func readCreateTime(r *reader) protocol.Instant {
	text := r.OptionalText()
	if text == "" {
		return protocol.Instant{}
	}
	seconds, ok := protocol.ParseTime(text)
	if !ok {
		r.Fail("%.40q is not a time; expected UTC as in 2024-01-01 00:00:00", text)
	}
	return protocol.At(seconds)
}

// readData reads the reports: an object from report dates to values.
func (s *saveBody) readData(r *reader) {
	s.reports, s.keys = s.reports[:0], s.keys[:0]
	if r.Null() || !r.Open('{', "an object") {
		return
	}
	for first := true; r.Next('}', &first); {
		key, date := r.keyDate()
		report := protocol.Report{ReportDate: date, Values: readValues(r)}
		if len(s.reports) == protocol.MaxWriteRows {
			r.Fail("more than %d reports in one write", protocol.MaxWriteRows)
			return
		}
		s.reports, s.keys = append(s.reports, report), append(s.keys, key)
	}
	s.checkKeys(r)
}

// checkKeys refuses two spellings of one date, of which only one report would stay
// (docs/internals/spec/semantics.md, rule 10). Of a key that is repeated as it stands the last one
// counts, as in any JSON.
func (s *saveBody) checkKeys(r *reader) {
	if len(s.reports) < 2 || r.Failed() {
		return
	}
	spelled := make(map[int64]string, len(s.reports))
	for i, key := range s.keys {
		date := s.reports[i].ReportDate
		if other, ok := spelled[date]; ok && other != key {
			r.Fail("%q and %q are the same date; specify only one", other, key)
			return
		}
		spelled[date] = key
	}
}

// readValues reads a list of numbers and nulls.
func readValues(r *reader) []float64 {
	var values []float64
	if !r.Open('[', "a list of numbers") {
		return nil
	}
	for first := true; r.Next(']', &first); {
		value := protocol.Missing
		if !r.Null() {
			value = r.Float()
		}
		if len(values) == protocol.MaxIndicators {
			r.Fail("more than %d values in one report", protocol.MaxIndicators)
			return nil
		}
		values = append(values, value)
	}
	return values
}

// put returns the write of the body.
func (s *saveBody) put(table string) *protocol.Put {
	for i := range s.reports {
		r := &s.reports[i]
		r.Subject, r.Type, r.DeclareDate = s.subject, s.reportType, s.declareDate
	}
	return &protocol.Put{Table: table, Reports: s.reports, CreateTime: s.created, UpdateTime: s.updated}
}
