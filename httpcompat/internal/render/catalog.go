package render

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// AppendTables appends the tables of a catalog, by number.
func AppendTables(dst []byte, tables []*protocol.Table) []byte {
	return AppendArray(dst, tables, func(dst []byte, t **protocol.Table) []byte { return tablejson.Append(dst, *t) })
}

// AppendSubjects appends subjects with all their attributes, and with their versions where those
// are asked for.
func AppendSubjects(dst []byte, l *protocol.SubjectList, history bool) []byte {
	dst = append(dst, '[')
	versions := l.History
	for i, s := range l.Subjects {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendSubject(dst, s)
		dst = dst[:len(dst)-1] // within the braces
		if s.FiscalYearEnd != 0 {
			dst = AppendInteger(dst, `,"fiscal_year_end":`, int64(s.FiscalYearEnd))
		}
		dst = append(dst, `,"topics":`...)
		dst = AppendTexts(dst, s.Topics)
		dst = append(dst, `,"tags":`...)
		dst = appendTags(dst, s.Tags)
		if history {
			dst = append(dst, `,"versions":[`...)
			for first := true; len(versions) > 0 && versions[0].Subject == s.Key; first, versions = false, versions[1:] {
				if !first {
					dst = append(dst, ',')
				}
				dst = appendVersion(dst, &versions[0])
			}
			dst = append(dst, ']')
		}
		dst = append(dst, '}')
	}
	return append(dst, ']')
}

// appendVersion appends what a version sets, in the form in which it can be written.
func appendVersion(dst []byte, v *protocol.SubjectVersion) []byte {
	if dst = append(dst, `{"effective":`...); v.Effective.Given {
		dst = append(protocol.AppendDay(append(dst, '"'), v.Effective.Seconds), '"')
	} else {
		dst = append(dst, "null"...)
	}
	if v.Set&protocol.FieldName != 0 {
		dst = AppendField(dst, `,"name":`, v.Name)
	}
	if v.Set&protocol.FieldStatus != 0 {
		dst = AppendField(dst, `,"status":`, v.Status)
	}
	if v.Set&protocol.FieldCategory != 0 {
		dst = AppendField(dst, `,"category":`, v.Category)
	}
	if v.Set&protocol.FieldFiscalYearEnd != 0 {
		dst = AppendInteger(dst, `,"fiscal_year_end":`, int64(v.FiscalYearEnd))
	}
	if v.Set&protocol.FieldTopics != 0 {
		dst = AppendTexts(append(dst, `,"topics":`...), v.Topics)
	}
	if v.Set&protocol.FieldTags != 0 {
		dst = appendTags(append(dst, `,"tags":`...), v.Tags)
	}
	return append(dst, '}')
}

// AppendTexts appends a list of texts.
func AppendTexts(dst []byte, texts []string) []byte {
	dst = append(dst, '[')
	for i, s := range texts {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendText(dst, s)
	}
	return append(dst, ']')
}

// appendTags appends an object from kind to texts, kinds in the order in which they first appear.
func appendTags(dst []byte, tags []protocol.Tag) []byte {
	dst = append(dst, '{')
	kinds := 0
	for i, tag := range tags {
		if slices.ContainsFunc(tags[:i], func(t protocol.Tag) bool { return t.Kind == tag.Kind }) {
			continue // its kind was appended before
		}
		if kinds++; kinds > 1 {
			dst = append(dst, ',')
		}
		dst = append(AppendText(dst, tag.Kind), ':')
		dst = append(appendKind(dst, tags[i:], tag.Kind), ']')
	}
	return append(dst, '}')
}

// appendKind appends a list of the texts of one kind, without its closing bracket. A version may
// say that there are none, by an empty text.
func appendKind(dst []byte, tags []protocol.Tag, kind string) []byte {
	start := byte('[')
	for _, tag := range tags {
		if tag.Kind == kind && tag.Text == "" {
			return append(dst, start)
		}
		if tag.Kind == kind {
			dst = AppendText(append(dst, start), tag.Text)
			start = ','
		}
	}
	return dst
}

// AppendStats appends figures as the fields of an object, without its braces.
func AppendStats(dst []byte, figures []protocol.Stat) []byte {
	for i, f := range figures {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(AppendText(dst, f.Name), ':')
		dst = AppendStat(dst, f)
	}
	return dst
}

// AppendStat appends the value of a figure; NaN and infinities become null.
func AppendStat(dst []byte, f protocol.Stat) []byte {
	switch {
	case f.Text != "":
		return AppendText(dst, f.Text)
	case math.IsNaN(f.Number) || math.IsInf(f.Number, 0):
		return append(dst, "null"...)
	}
	return AppendNumber(dst, f.Number)
}

// AppendValues appends values, each with the number of its subjects.
func AppendValues(dst []byte, values []protocol.ValueCount) []byte {
	dst = append(dst, '[')
	for i := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendField(dst, `{"value":`, values[i].Value)
		dst = append(AppendInteger(dst, `,"subjects":`, int64(values[i].Subjects)), '}')
	}
	return append(dst, ']')
}

// AppendImports appends a list of imports.
func AppendImports(dst []byte, imports []protocol.Import) []byte {
	return AppendArray(dst, imports, appendImport)
}

func appendImport(dst []byte, m *protocol.Import) []byte {
	dst = AppendField(dst, `{"id":`, m.ID.String())
	dst = AppendField(dst, `,"source":`, m.Source)
	dst = AppendInteger(dst, `,"index":`, int64(m.Index))
	dst = AppendInteger(dst, `,"first":`, m.First)
	dst = AppendInteger(dst, `,"last":`, m.Last)
	dst = AppendInteger(dst, `,"reports":`, int64(m.Reports))
	dst = AppendInteger(dst, `,"created":`, int64(m.Created))
	dst = AppendInteger(dst, `,"changed":`, int64(m.Changed))
	dst = AppendInteger(dst, `,"removed":`, int64(m.Removed))
	dst = AppendField(dst, `,"undo":`, m.Undo.String())
	return append(dst, '}')
}

// AppendRequests appends a list of slow or large requests.
func AppendRequests(dst []byte, requests []protocol.NotedRequest) []byte {
	return AppendArray(dst, requests, appendRequest)
}

func appendRequest(dst []byte, r *protocol.NotedRequest) []byte {
	dst = AppendField(dst, `{"node":`, r.Node)
	dst = AppendField(dst, `,"protocol":`, r.Protocol)
	dst = AppendField(dst, `,"operation":`, r.Operation)
	dst = AppendField(dst, `,"table":`, r.Table)
	dst = AppendField(dst, `,"query":`, r.Query)
	dst = AppendField(dst, `,"user":`, r.User)
	dst = AppendField(dst, `,"client":`, r.Client)
	dst = AppendField(dst, `,"code":`, r.Code)
	dst = AppendInteger(dst, `,"last_ms":`, r.Last)
	dst = AppendInteger(dst, `,"times":`, int64(r.Times))
	dst = AppendInteger(dst, `,"took_us":`, int64(r.Took))
	dst = AppendInteger(dst, `,"reply_bytes":`, int64(r.Reply))
	return append(dst, '}')
}

// AppendUndone appends the counts of the undo of an import.
func AppendUndone(dst []byte, done *protocol.Removed, dry bool) []byte {
	dst = AppendInteger(dst, `{"restored":`, int64(done.Restored))
	dst = AppendInteger(dst, `,"removed":`, int64(done.Reports))
	dst = AppendInteger(dst, `,"left":`, int64(done.Left))
	dst = AppendInteger(dst, `,"restored_subjects":`, int64(done.RestoredSubjects))
	dst = AppendInteger(dst, `,"removed_subjects":`, int64(done.Subjects))
	dst = AppendInteger(dst, `,"left_subjects":`, int64(done.LeftSubjects))
	dst = appendBool(append(dst, `,"dry_run":`...), dry)
	dst = appendBool(append(dst, `,"repeated":`...), done.Repeated)
	return append(dst, '}')
}

// AppendRemoved appends the counts of a delete or rename.
func AppendRemoved(dst []byte, done *protocol.Removed, dry bool) []byte {
	dst = AppendInteger(dst, `{"reports":`, int64(done.Reports))
	dst = AppendInteger(dst, `,"values":`, int64(done.Values))
	dst = AppendInteger(dst, `,"subjects":`, int64(done.Subjects))
	dst = AppendInteger(dst, `,"indicators":`, int64(done.Indicators))
	dst = AppendInteger(dst, `,"tables":`, int64(done.Tables))
	dst = AppendInteger(dst, `,"left":`, int64(done.Left))
	if done.Newest.Given {
		dst = append(protocol.AppendDay(append(dst, `,"newest":"`...), done.Newest.Seconds), '"')
		dst = append(protocol.AppendDay(append(dst, `,"cutoff":"`...), done.Cutoff.Seconds), '"')
	}
	dst = appendBool(append(dst, `,"dry_run":`...), dry)
	dst = appendBool(append(dst, `,"repeated":`...), done.Repeated)
	return append(dst, '}')
}
