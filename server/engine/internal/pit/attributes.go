package pit

import (
	"encoding/binary"

	"github.com/kamaitachi/kamaitachi/internal/base/daytext"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file reads attributes, which are the inputs of an expression other than indicators. An
// attribute belongs to a subject, such as its name, tags and topics, or to a report, such as its
// year and type. The attributes of a subject change over time, so the Reader chooses the day as of
// which they are read.

// UseAttributesOf makes the reader return the attributes that subjects had on the day of a
// selection. By default it returns today's attributes.
func (r *Reader) UseAttributesOf(s *model.Selection) {
	r.pastAttributes, r.attributesAt = s.Past, s.Day
}

// PastAttributes reports whether the reader returns the attributes of a day other than today.
func (r *Reader) PastAttributes() bool { return r.pastAttributes }

// AppendAttributesKey appends to the key of a cache as of which day the reader returns attributes.
func (r *Reader) AppendAttributesKey(key []byte) []byte {
	if !r.pastAttributes {
		return append(key, 0)
	}
	return binary.AppendVarint(append(key, 1), r.attributesAt)
}

// Subject returns a subject with its attributes on the day of the query.
func (r *Reader) Subject(number uint32) *protocol.Subject {
	if r.pastAttributes {
		return r.Root.SubjectAt(number, r.attributesAt)
	}
	return r.Root.Subject(number)
}

// TopicMembers returns the visible subjects of a topic on the day of the query. The empty topic has
// all visible subjects.
func (r *Reader) TopicMembers(topic string) []uint32 {
	switch {
	case topic == "":
		return r.Root.VisibleSubjects()
	case r.pastAttributes:
		return r.Root.TopicAt(topic, r.attributesAt)
	}
	return r.Root.TopicMembers(topic)
}

// Heads fills dst with an attribute of the current reports in a table, such as their year, as a
// number (see attributeOf). Labels converts the numbers of report types and periods back to text.
// The value is missing for a row without a report.
func (b *Block) Heads(slot int, a expr.Attribute, dst []float64) []float64 {
	reports := b.Current(slot)
	if a == expr.ReportDate && reports.section.Valid() {
		return b.indexedDays(reports, dst)
	}
	AllMissing(dst)
	for i := range b.Members.Rows {
		if r, ok := reports.Report(b, i); ok {
			dst[i] = attributeOf(r, a)
		}
	}
	return dst
}

// attributeOf returns an attribute of a report as a number. A date becomes its day since
// 1970-01-01, and a report type or a period label becomes its index in the root's list of names.
func attributeOf(r series.Report, a expr.Attribute) float64 {
	switch a {
	case expr.Year:
		return float64(r.Year())
	case expr.ReportDate:
		return float64(DayOf(r.Date))
	case expr.ReportType:
		return float64(r.Type())
	case expr.Period:
		return float64(r.Period())
	}
	// The remaining attribute is the declare date.
	if r.Declare == series.NoDate {
		return protocol.Missing
	}
	return float64(DayOf(r.Declare))
}

// listingDay parses a listing date into its day. The result is missing if the text is invalid or
// ambiguous.
func listingDay(text string) float64 {
	if seconds, ok := daytext.Parse(text); ok {
		return float64(DayOf(seconds))
	}
	return protocol.Missing
}

// Values implements expr.Source. It returns a numeric attribute: the day of the query, the listing
// date, or an attribute of the current report in the query's own table.
func (b *Block) Values(a expr.Attribute, dst []float64) []float64 {
	if a == expr.At {
		for i := range dst {
			dst[i] = float64(b.reader.Day())
		}
		return dst
	}
	if a == expr.ListingDate {
		for i := range dst {
			dst[i] = protocol.Missing
			if b.Members.Has(i) {
				dst[i] = listingDay(b.reader.Subject(b.Number(i)).ListingDate)
			}
		}
		return dst
	}
	return b.Heads(b.reader.Own(), a, dst)
}

// Texts implements expr.Source. It returns a textual attribute of each member, or of the member's
// current report in the query's own table.
func (b *Block) Texts(a expr.Attribute, dst []string) []string {
	if a == expr.ReportType || a == expr.Period {
		var numbers [expr.BlockSize]float64
		return Labels(b.reader.Root, a, b.Heads(b.reader.Own(), a, numbers[:len(dst)]), dst)
	}
	for i := range dst {
		dst[i] = ""
		if b.Members.Has(i) {
			dst[i] = textOf(b.reader.Subject(b.Number(i)), a)
		}
	}
	return dst
}

// textOf returns a textual attribute of a subject.
func textOf(subject *protocol.Subject, a expr.Attribute) string {
	switch a {
	case expr.SubjectKey:
		return subject.Key
	case expr.Name:
		return subject.Name
	case expr.Status:
		return subject.Status
	case expr.Category:
		return subject.Category
	}
	return ""
}

// Sets implements expr.Source. It returns each member's tags of a kind, or its topics if kind is
// empty.
func (b *Block) Sets(kind string, dst *expr.Sets) *expr.Sets {
	wantsTopics := kind == ""
	for i := range b.Len {
		if b.Members.Has(i) {
			subject := b.reader.Subject(b.Number(i))
			if wantsTopics {
				for _, topic := range subject.Topics {
					dst.Add(topic)
				}
			}
			for j := range subject.Tags {
				if !wantsTopics && subject.Tags[j].Kind == kind {
					dst.Add(subject.Tags[j].Text)
				}
			}
		}
		// Every row gets a set. The set is empty if the row is not a member.
		dst.End()
	}
	return dst
}

// Labels fills dst with the names of the report types or periods that have the given numbers. A
// missing number gives the empty string.
func Labels(root *model.Root, a expr.Attribute, numbers []float64, dst []string) []string {
	names := root.Types()
	if a == expr.Period {
		names = root.Periods()
	}
	for i, n := range numbers {
		dst[i] = ""
		if present := n == n; present {
			dst[i] = names[int(n)]
		}
	}
	return dst
}
