package replica

import "github.com/kamaitachi/kamaitachi/protocol"

// Memory of the parts of a write besides the bytes of their texts and values: their structs,
// rounded.
const (
	sizeWrite   = 128
	sizeReport  = 128
	sizeSubject = 160
	sizeTable   = 88
	sizeItem    = 96 // An item is an indicator, a formula, a calendar or a saved screen.
	sizeString  = 16
	sizeValue   = 8
)

// size estimates the memory of a write in bytes.
func size(w *protocol.Write) int {
	fence := w.Fence()
	n := sizeWrite + len(fence.Feed) + len(fence.Cursor) + len(w.Survey)
	if w.Put != nil {
		n += putSize(w.Put)
	}
	if w.Feed != nil {
		n += feedSize(w.Feed)
	}
	if w.Delete != nil {
		n += len(w.Delete.Table) + texts(w.Delete.Subjects)
	}
	if w.Subjects != nil {
		n += len(w.Subjects.Source)
		for i := range w.Subjects.Subjects {
			n += subjectSize(&w.Subjects.Subjects[i].Subject)
		}
	}
	if w.Tables != nil {
		n += tablesSize(w.Tables)
	}
	if w.Remove != nil {
		n += len(w.Remove.Table) + len(w.Remove.Indicator) + texts(w.Remove.Subjects) + texts(w.Remove.Types)
	}
	if w.Rename != nil {
		n += len(w.Rename.From) + len(w.Rename.To)
	}
	return n
}

func putSize(p *protocol.Put) int {
	n := len(p.Table) + len(p.Source) + texts(p.IDs)
	for i := range p.Reports {
		r := &p.Reports[i]
		n += sizeReport + len(r.Subject) + len(r.Type) + len(r.Period) + sizeValue*len(r.Values)
	}
	return n
}

func feedSize(f *protocol.FeedWrite) int {
	n := putSize(&f.Put) + texts([]string{f.Name, f.Expected, f.Cursor, f.Source, f.Status.Error})
	for i := range f.Removals {
		n += sizeReport + len(f.Removals[i].Subject) + len(f.Removals[i].Type)
	}
	for i := range f.Subjects {
		n += subjectSize(&f.Subjects[i].Subject)
	}
	return n
}

func texts(list []string) int {
	n := sizeString * len(list)
	for _, s := range list {
		n += len(s)
	}
	return n
}

func subjectSize(s *protocol.Subject) int {
	n := sizeSubject + len(s.Key) + len(s.Name) + len(s.Status) + len(s.ListingDate) + len(s.Category) + texts(s.Topics)
	for _, t := range s.Tags {
		n += 2*sizeString + len(t.Kind) + len(t.Text)
	}
	return n
}

// tablesSize measures the texts by their encoding, which includes every field. Such writes are
// rare.
func tablesSize(p *protocol.PutTables) int {
	n := len(p.AppendTo(nil))
	for i := range p.Tables {
		t := &p.Tables[i]
		n += sizeTable + sizeItem*(len(t.Indicators)+len(t.Formulas)+len(t.Calendars)+len(t.Screens))
	}
	return n
}
