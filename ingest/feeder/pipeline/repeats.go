package pipeline

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Rows that share an identity give one report, with the values that they agree on, and they degrade
// the feed. A change of such a row says nothing about the others, so the source is asked for them.

// maxRepeats bounds the identities that are remembered. Further ones are only counted.
const maxRepeats = 100_000

// repeatID is the identity of a row: a report, one value of a report, or only a subject.
type repeatID struct {
	identity
	indicator string
}

func subjectID(key string) repeatID { return repeatID{identity: identity{subject: key}} }

// repeatOf returns the identity of a row of reports. column is that of its value in long format.
func (f *Feed) repeatOf(p *Plan, r *protocol.Report, column int) repeatID {
	id := subjectID(r.Subject)
	if f.DatedBy == "" {
		id.typ = cmp.Or(r.Type, p.table.DefaultReportType, protocol.DefaultReportType)
		id.date, id.declared = r.ReportDate, r.DeclareDate
	}
	if p.IsLong() {
		id.indicator = p.Columns()[column]
	}
	return id
}

func (r repeatID) compare(other repeatID) int {
	return cmp.Or(strings.Compare(r.subject, other.subject), cmp.Compare(r.date, other.date), strings.Compare(r.typ, other.typ),
		cmp.Compare(r.declared.Seconds, other.declared.Seconds), strings.Compare(r.indicator, other.indicator))
}

func (r repeatID) String() string {
	if r.typ == "" {
		return r.subject
	}
	text := importer.IdentityText(&protocol.Report{Subject: r.subject, ReportDate: r.date, Type: r.typ, DeclareDate: r.declared})
	if r.indicator != "" {
		text += ", indicator " + r.indicator
	}
	return text
}

// repeat is the rows of one identity.
type repeat struct {
	rows   int    // 0 = they were corrected
	detail string // continues "2 rows"
}

// repeats are the identities that several rows of the source have.
type repeats struct {
	// found keeps a corrected identity until the next comparison: a query may have seen the
	// correction before the stream has delivered all of its changes.
	found            map[repeatID]repeat
	rows, identities int // including those beyond maxRepeats
	forgotten        int // the identities beyond maxRepeats

	moves     int64             // of the directory, when the keys in found were resolved
	outdated  bool              // only a comparison can tell what is repeated
	inherited int               // the surplus that an earlier feeder had, until that comparison
	recounted map[repeatID]bool // by the stream, during the running audit
	text      string            // of summary; "" = not computed
}

// surplus returns the number of rows that are not stored.
func (r *repeats) surplus() int { return max(r.rows-r.identities, r.inherited) }

// watched reports whether a change may concern a repeated identity.
func (r *repeats) watched() bool { return len(r.found) > 0 || r.outdated }

// set stores how many rows an identity has.
func (r *repeats) set(id repeatID, now repeat) {
	if now.rows < 2 {
		now = repeat{}
	}
	before, known := r.found[id]
	if before == now {
		return
	}
	r.rows += now.rows - before.rows
	r.identities += min(now.rows, 1) - min(before.rows, 1)
	r.text = ""
	id.subject = strings.Clone(id.subject)
	switch {
	case r.found == nil:
		r.found = map[repeatID]repeat{id: now}
	case known || len(r.found) < maxRepeats:
		r.found[id] = now
	default:
		r.forgotten++
	}
}

// addRows counts further rows of an identity that has had at least one.
func (r *repeats) addRows(id repeatID, n int) { r.set(id, repeat{rows: max(r.found[id].rows, 1) + n}) }

// forget removes an identity.
func (r *repeats) forget(id repeatID) {
	r.set(id, repeat{})
	delete(r.found, id)
}

// recount is set for the result of a query between two comparisons.
func (r *repeats) recount(id repeatID, now repeat) {
	if _, known := r.found[id]; known || r.forgotten == 0 {
		r.set(id, now)
	}
	if r.recounted != nil && len(r.recounted) < maxRepeats {
		r.recounted[id] = true
	}
	r.outdated = r.outdated || r.forgotten > 0 && r.identities == r.forgotten
}

// accept replaces the identities by those of an audit, except where the stream knows better.
func (r *repeats) accept(audited repeats, t *touched) {
	for id := range audited.found {
		_, known := r.found[id]
		changed := t.has(touch{subject: id.subject, date: id.date}) || t.has(touch{subject: id.subject, whole: true})
		audited.outdated = audited.outdated || changed && !known && !r.recounted[id] && r.forgotten == 0
	}
	for id := range r.recounted {
		audited.recount(id, r.found[id])
	}
	*r = audited
}

// describe returns the counts, and names the first identities.
func (r *repeats) describe(examples int) importer.Repeats {
	all := importer.Repeats{Rows: r.rows, Identities: r.identities}
	for _, id := range slices.SortedFunc(maps.Keys(r.found), repeatID.compare) {
		if one := r.found[id]; one.rows > 0 && len(all.Examples) < examples {
			all.Examples = append(all.Examples, fmt.Sprintf("%s (%d rows%s)", id, one.rows, one.detail))
		}
	}
	return all
}

// summary names the first identities and the remedy; "" if there are none.
func (r *repeats) summary() string {
	if r.text == "" && r.rows > 0 {
		all := r.describe(MaxListedRows)
		r.text = RepeatsText(all) + ": " + strings.Join(all.Examples, " | ")
	}
	return r.text
}

// RepeatsText counts the rows that share an identity, and gives the remedy.
func RepeatsText(r importer.Repeats) string {
	return fmt.Sprintf("%d rows share an identity with another row, and the feed reduces them to %d; correct the source, select or sum "+
		"the rows in a query, or tell reports apart with report-type or declare-date", r.Rows, r.Identities)
}

// mustFindRepeats reports whether the known identities are incomplete, or may have other keys now.
func (f *Feed) mustFindRepeats() bool {
	return f.repeats.outdated || f.repeats.watched() && f.repeats.moves != f.Keys.Moves()
}

// repeatOf returns the identity of a change of reports whose subject is not resolved yet.
func (b *Batch) repeatOf(c *Change) repeatID {
	id := b.feed.repeatOf(b.plan, &c.report, c.column)
	id.subject = b.feed.Keys.Of(id.subject)
	return id
}

// mayRepeat reports whether other rows are known or suspected to have the identity of a change.
func (b *Batch) mayRepeat(c *Change) bool {
	if !b.feed.repeats.watched() {
		return false
	}
	_, known := b.feed.repeats.found[b.repeatOf(c)]
	return known || b.feed.mustFindRepeats()
}

// adoptRepeats replaces the feed's repeated identities by those of a copy, and logs a change.
func (f *Feed) adoptRepeats(r *Reader) {
	if r.partial && r.HasReports() && f.repeats.rows > 0 {
		for id, one := range f.repeats.found {
			if !r.covers(id.subject) {
				r.repeats.set(id, one)
			}
		}
		r.repeats.moves = f.repeats.moves
		if f.repeats.forgotten > 0 { // their subjects are unknown
			r.repeats.outdated, r.repeats.inherited = true, f.repeats.surplus()
		}
	}
	if text := r.repeats.summary(); text != "" && text != f.repeats.summary() {
		f.Log.Warn(text)
	}
	f.repeats = r.repeats
}

// repeatReport counts the rows that a mirror has found for one report, or for one of its values.
func (r *Reader) repeatReport(report *protocol.Report, column, rows int) {
	r.repeats.addRows(r.feed.repeatOf(r.Plan, report, column), rows-1)
}

// repeatValue counts another row for a value in long format, and returns the value that is kept. It
// is missing once two rows have differed.
func (r *Reader) repeatValue(report *protocol.Report, column int, value float64) float64 {
	r.repeats.addRows(r.feed.repeatOf(r.Plan, report, column), 1)
	return r.agree(&protocol.Report{Values: report.Values[column : column+1]}, &protocol.Report{Values: []float64{value}}).Values[0]
}

var (
	lastOrder   = regexp.MustCompile(`(?is)^.*\border\s+by\b(.*)`)
	randomOrder = regexp.MustCompile(`(?i)(rand|random|uuid)\s*\(`)
	// plainOrder matches a term of ORDER BY that is a column, and captures its name.
	plainOrder = regexp.MustCompile("(?is)^\\s*(?:\\S+\\.)?[\"`]?(\\w+)[\"`]?(?:\\s+(?:asc|desc|nulls|limit)\\b.*)?\\s*$")
)

// ordersBeyond reports whether a query ends with an ORDER BY that can decide between rows with the
// same values in some columns. Its author has then chosen which row wins.
func ordersBeyond(query string, columns []string) bool {
	clause := lastOrder.FindStringSubmatch(query)
	if clause == nil || strings.Count(clause[1], ")") > strings.Count(clause[1], "(") || randomOrder.MatchString(clause[1]) {
		return false
	}
	return slices.ContainsFunc(strings.Split(clause[1], ","), func(term string) bool {
		name := plainOrder.FindStringSubmatch(term)
		return name == nil || !slices.ContainsFunc(columns, func(column string) bool { return strings.EqualFold(column, name[1]) })
	})
}
