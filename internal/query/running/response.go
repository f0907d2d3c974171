package running

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Size estimates the length of an encoded response. A result only refers to its texts, so
// it can be far smaller than its encoding.
type Size struct {
	Values int // numbers
	Texts  int // bytes
	Labels int // bytes of the names and attributes that JSON repeats in each row
}

// SizeOf measures a response.
func SizeOf(response protocol.Message) (s Size) {
	switch r := response.(type) {
	case *protocol.Result:
		s.Values = len(r.Values) + r.Rows()*protocol.HeadWords
		s.Labels = r.Rows() * (rowLabels + textBytes(r.IDs))
		for i, subject := range r.Subjects {
			if subject != nil && r.With&protocol.WithSubjects != 0 && (i == 0 || subject != r.Subjects[i-1]) {
				s.Texts += len(subject.Key) + len(subject.Name)
			}
		}
	case *protocol.ScreenResult:
		s.addColumns(r.Columns)
		for i := range r.Rows {
			s.Texts, s.Labels = s.Texts+len(r.Rows[i].Subject)+len(r.Rows[i].Name), s.Labels+rowLabels
		}
	case *protocol.GroupList:
		s.addColumns(r.Columns)
		s.addColumns(r.DateColumns)
	case *protocol.Performance:
		for _, c := range slices.Concat(r.Periods, r.Holdings, r.Days) {
			s.addColumns([]protocol.ScreenValues{{Name: c.Name, Numbers: c.Numbers, Texts: c.Texts}})
		}
	case *protocol.PanelBatch:
		s.Values, s.Texts, s.Labels = len(r.Times)*3/2, textBytes(r.Keys), len(r.Times)*rowLabels
		for _, c := range r.Columns {
			s.addColumns([]protocol.ScreenValues{protocol.ScreenValues(c)})
		}
	case *protocol.SubjectList:
		for _, subject := range r.Subjects {
			s.Texts += len(subject.Key) + len(subject.Name) + textBytes(subject.Topics)
			for _, tag := range subject.Tags {
				s.Texts += len(tag.Text)
			}
		}
	}
	return s
}

// rowLabels is the JSON of a row besides its values.
const rowLabels = 64

func (s *Size) addColumns(columns []protocol.ScreenValues) {
	for i := range columns {
		c := &columns[i]
		s.Values, s.Texts = s.Values+len(c.Numbers), s.Texts+textBytes(c.Texts)
		s.Labels += (len(c.Numbers) + len(c.Texts) + len(c.Sets)) * (len(c.Name) + len(`"":`))
		for _, set := range c.Sets {
			s.Texts += textBytes(set.Texts)
		}
	}
}

func textBytes(texts []string) (n int) {
	for _, text := range texts {
		n += len(text) + 1
	}
	return n
}

// Bytes returns the length of an encoding with or without labels.
func (s Size) Bytes(labeled bool) int {
	if !labeled {
		s.Labels = 0
	}
	return 8*s.Values + s.Texts + s.Labels
}

// HoldResponse reserves the memory in which a response is encoded: a buffer, and its copy while it
// grows or is handed to the connection.
func (q *Query) HoldResponse(response protocol.Message, labeled bool) error {
	if !q.Limited() {
		return nil
	}
	return q.Hold(Response, SizeOf(response).Bytes(labeled)*5/2)
}
