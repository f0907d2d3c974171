package decode

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// updateFields are the fields of a subject in POST /api/v2/subjects.
var updateFields = []string{"subject", "name", "status", "listing_date", "category", "fiscal_year_end", "topics", "tags", "effective"}

// readUpdates reads the body of POST /api/v2/subjects: a list of subjects.
func readUpdates(r *reader) ([]protocol.SubjectUpdate, error) {
	var updates []protocol.SubjectUpdate
	var effective []times.Reading
	if r.Open('[', "a list of subjects") {
		for first := true; r.Next(']', &first); {
			if len(updates) == protocol.MaxWriteRows {
				r.Fail("more than %d subjects in one write", protocol.MaxWriteRows)
				break
			}
			u := readUpdate(r)
			updates, effective = append(updates, u), append(effective, r.reading(u.Effective))
		}
	}
	if !slices.ContainsFunc(effective, func(e times.Reading) bool { return !e.IsDay() }) {
		for i := range updates {
			updates[i].Effective = r.Reaching(updates[i].Effective, effective[i].Offset)
		}
	}
	return updates, r.end()
}

// readUpdate reads one subject: its key and the attributes that are given.
func readUpdate(r *reader) protocol.SubjectUpdate {
	var u protocol.SubjectUpdate
	if !r.Open('{', "an object") {
		return u
	}
	for first := true; r.Next('}', &first); {
		r.Field = r.Key()
		switch known(r.Field, updateFields...) {
		case "subject":
			u.Key = r.Text()
		case "name":
			attribute(r, &u, &u.Name, protocol.FieldName)
		case "status":
			attribute(r, &u, &u.Status, protocol.FieldStatus)
		case "listing_date":
			attribute(r, &u, &u.ListingDate, protocol.FieldListingDate)
		case "category":
			attribute(r, &u, &u.Category, protocol.FieldCategory)
		case protocol.FiscalYearEndField:
			readFiscalYearEnd(r, &u)
		case protocol.EffectiveField:
			u.Effective = r.time(times.Span.Lower)
		case "topics":
			readTopics(r, &u)
		case "tags":
			readTags(r, &u)
		default:
			r.ignore("", r.Field, slices.Values(updateFields))
		}
	}
	if u.Key == "" {
		r.Field = "subject"
		r.Fail("the subject's key is required")
	}
	return u
}

// attribute reads one text; null leaves the attribute unchanged.
func attribute(r *reader, u *protocol.SubjectUpdate, dst *string, field protocol.SubjectField) {
	*dst, u.Set = "", u.Set&^field
	if !r.Null() {
		*dst, u.Set = r.Text(), u.Set|field
	}
}

// readFiscalYearEnd reads a month; 0 = none, and null leaves what there is.
func readFiscalYearEnd(r *reader, u *protocol.SubjectUpdate) {
	u.FiscalYearEnd, u.Set = 0, u.Set&^protocol.FieldFiscalYearEnd
	if r.Null() {
		return
	}
	month := r.Int()
	if month < 0 || month > 12 {
		r.Fail("%d is not a month: expected 1 to 12, or 0 to remove it", month)
	}
	u.FiscalYearEnd, u.Set = uint8(month), u.Set|protocol.FieldFiscalYearEnd
}

// readTopics reads a list of topics.
func readTopics(r *reader, u *protocol.SubjectUpdate) {
	u.Topics, u.Set = nil, u.Set&^protocol.FieldTopics
	if r.Null() || !r.Open('[', "a list of topics") {
		return
	}
	u.Set |= protocol.FieldTopics
	for first := true; r.Next(']', &first); {
		if len(u.Topics) == protocol.MaxTopics {
			r.Fail("more than %d topics for one subject", protocol.MaxTopics)
			return
		}
		u.Topics = append(u.Topics, r.Text())
	}
}

// readTags reads tags: an object from kind to a text or a list of texts. An empty text or list
// removes the tags of the kind. null leaves them unchanged; kinds that are not mentioned keep their
// tags.
func readTags(r *reader, u *protocol.SubjectUpdate) {
	u.Tags, u.Set = nil, u.Set&^protocol.FieldTags
	if r.Null() || !r.Open('{', "an object that maps kinds to texts") {
		return
	}
	u.Set |= protocol.FieldTags
	for first := true; r.Next('}', &first); {
		kind := r.Key()
		if r.Null() {
			continue
		}
		if r.Peek() == '"' {
			addTag(r, u, kind, r.Text())
			continue
		}
		before := len(u.Tags)
		if !r.Open('[', "a text or a list of texts") {
			return
		}
		for first := true; r.Next(']', &first); {
			addTag(r, u, kind, r.Text())
		}
		if len(u.Tags) == before {
			addTag(r, u, kind, "")
		}
	}
}

func addTag(r *reader, u *protocol.SubjectUpdate, kind, text string) {
	if len(u.Tags) == protocol.MaxTags {
		r.Fail("more than %d tags for one subject", protocol.MaxTags)
		return
	}
	u.Tags = append(u.Tags, protocol.Tag{Kind: kind, Text: text})
}
