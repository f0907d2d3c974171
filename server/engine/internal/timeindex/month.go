package timeindex

import (
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// month has the reports of a chunk of a daily table in one calendar month, and each subject's last
// report before that month. An order would be several times as large as the encoded history, so a
// month has only a bit for each report.
//
// That is enough for a plain subject: its reports of the month differ only in their days, and each
// is dated at midnight and known from then on.
type month struct {
	// first is the first day of the month, and end is the first day of the next month.
	first, end int64
	// built describes the chunk from which the month was built. Its changed rows are not plain.
	built monthPatch
	patch atomic.Pointer[monthPatch]
	// bypassed counts how often queries have read a changed subject from its series.
	bypassed atomic.Int64

	// present marks the subjects with any report, and begun those with a report before the month.
	present, begun expr.Bits
	// ended marks the subjects without a later report. A tick can change a value that they have
	// here.
	ended expr.Bits
	// traded has a bit for each day on which any subject has a report.
	traded uint32

	// days has a bit for each day on which the subject has a report.
	days [model.ChunkRows]uint32
	// earlier counts the subject's reports before the month, and lastEarlier is the day of the
	// last. Counting from the oldest report keeps a month valid while later reports arrive.
	earlier, lastEarlier [model.ChunkRows]int32
	// form and earlierForm are indexes into forms, for the reports of the month and the one before.
	form, earlierForm [model.ChunkRows]uint8
	// forms holds the distinct reports, each moved to the day 0.
	forms []series.Report
}

const (
	maxMonthDays = 31
	// maxForms bounds month.forms. A market needs one form, or two around the turn of a year.
	maxForms   = 16
	monthBytes = int(unsafe.Sizeof(month{}) + unsafe.Sizeof(monthPatch{}) + maxForms*unsafe.Sizeof(series.Report{}))
)

// monthOf returns the first day of a day's month, and the first day of the next month.
func monthOf(day int64) (first, end int64) {
	number, dayOfMonth := expr.MonthAndDay(day)
	return day - dayOfMonth + 1, expr.DayInMonth(number+1, 1)
}

// lastSecond returns the end of the month.
func (m *month) lastSecond() int64 { return m.end*protocol.SecondsPerDay - 1 }

// buildMonth builds and caches the month of a day. It returns nil if it may not, or cannot.
func (r *Reader) buildMonth(set *partSet, slot, chunk int, day int64) *month {
	if !r.mayBuild(set, chunk, monthBytes) {
		return nil
	}
	c := r.root.Table(slot).Chunk(chunk)
	m := new(month)
	m.first, m.end = monthOf(day)
	m.built = monthPatch{history: c.HistoryVersion(), edit: c.EditVersion(m.lastSecond())}
	near := series.NoHint
	r.eachSeries(slot, chunk, nil, func(row int, of series.Cursor) {
		m.present.Set(row)
		near = of.SearchNear(m.lastSecond(), near)
		if !m.add(row, of, near) {
			m.built.changed.Set(row)
			m.built.count++
		}
	})
	if r.history.Err() != nil {
		return nil
	}
	r.cache.put(set, chunk, m, monthBytes)
	return m
}

// add adds a subject whose last report up to the end of the month is at a position. It reports
// whether the subject is plain.
func (m *month) add(row int, of series.Cursor, position int) bool {
	// The last two reports are the one before the month, and the proof that it is alone on its
	// date.
	var buffer [maxMonthDays + 2]series.Report
	reports := buffer[:min(len(buffer), of.Len()-position)]
	of.Reports(reports, position)
	var days uint32
	inside := 0
	for ; inside < len(reports) && reports[inside].Date >= m.first*protocol.SecondsPerDay; inside++ {
		day, form, ok := splitReportAtDay(reports[inside])
		if !ok || days>>(day-m.first)&1 != 0 || inside > 0 && form != m.forms[m.form[row]] {
			return false
		}
		if inside == 0 && !m.setForm(&m.form[row], form) {
			return false
		}
		days |= 1 << (day - m.first)
	}
	if earlier := reports[inside:]; len(earlier) > 0 {
		day, form, ok := splitReportAtDay(earlier[0])
		if !ok || len(earlier) > 1 && earlier[1].Date == earlier[0].Date || !m.setForm(&m.earlierForm[row], form) {
			return false
		}
		m.begun.Set(row)
		m.earlier[row], m.lastEarlier[row] = int32(of.Len()-position-inside), int32(day)
	}
	if position == 0 {
		m.ended.Set(row)
	}
	m.days[row] = days
	m.traded |= days
	return true
}

// splitReportAtDay returns the day and the form of a report, if it is dated at midnight and known
// from then on.
func splitReportAtDay(r series.Report) (day int64, form series.Report, ok bool) {
	return r.Date / protocol.SecondsPerDay, movedTo(r, 0), r.Date%protocol.SecondsPerDay == 0 && r.KnownFrom() == r.Date
}

// movedTo returns a plain report with another day.
func movedTo(r series.Report, day int64) series.Report {
	r.Date = day * protocol.SecondsPerDay
	if r.Declare != series.NoDate {
		r.Declare = r.Date
	}
	return r
}

// setForm stores the index of a form, and reports whether the month has room for that form.
func (m *month) setForm(index *uint8, form series.Report) bool {
	i := slices.Index(m.forms, form)
	if i < 0 && len(m.forms) < maxForms {
		i, m.forms = len(m.forms), append(m.forms, form)
	}
	*index = uint8(max(i, 0))
	return i >= 0
}

// report returns a subject's last report among some days, or else the one before the month.
func (m *month) report(row int, upTo uint32) series.Report {
	if m.days[row]&upTo == 0 {
		return movedTo(m.forms[m.earlierForm[row]], m.day(row, upTo))
	}
	return movedTo(m.forms[m.form[row]], m.day(row, upTo))
}

// day returns the day of that report.
func (m *month) day(row int, upTo uint32) int64 {
	if days := m.days[row] & upTo; days != 0 {
		return m.first + int64(bits.Len32(days)) - 1
	}
	return int64(m.lastEarlier[row])
}

// since returns the rows for which the method day returns at least firstDay.
func (m *month) since(firstDay int64, upTo uint32) (rows expr.Bits) {
	// Each of the late days is enough by itself, and nearly every subject has one of them.
	late := upTo >> max(firstDay-m.first, 0) << max(firstDay-m.first, 0)
	for word := range rows {
		var recent uint64
		for _, days := range (*[64]uint32)(m.days[64*word:]) {
			recent = recent>>1 | -uint64(days&late)&(1<<63)
		}
		rows[word] = recent
	}
	if firstDay < m.first {
		for row := range new(m.begun.AndNot(rows)).Rows {
			if int64(m.lastEarlier[row]) >= firstDay {
				rows.Set(row)
			}
		}
	}
	return rows
}

// position returns the position of that report in the series of a chunk.
func (m *month) position(c *model.Chunk, row int, upTo uint32) int {
	return int(c.Summary(row).Reports) - int(m.earlier[row]) - bits.OnesCount32(m.days[row]&upTo)
}

// monthPatch adapts a month to another version of its chunk.
type monthPatch struct {
	// history is the chunk's HistoryVersion, and edit is its EditVersion for the end of the month.
	history, edit uint64
	changed       expr.Bits // The month does not hold for these rows.
	count         int       // It is the number of changed rows.
}

// patchFor returns the patch for a chunk, or nil if the chunk is from before a change that the
// month has. Writes to later days change no row.
func (m *month) patchFor(c *model.Chunk) *monthPatch {
	last := m.patch.Load()
	from := last
	if last == nil || last.history > c.HistoryVersion() {
		from = &m.built
	}
	if from.history == c.HistoryVersion() {
		return from
	}
	edit := c.EditVersion(m.lastSecond())
	if edit < from.edit {
		return nil
	}
	p := &monthPatch{history: c.HistoryVersion(), edit: edit, changed: from.changed, count: from.count}
	for row := 0; edit != from.edit && row < model.ChunkRows; row++ {
		summary := c.Summary(row)
		if !p.changed.Has(row) && (summary.History > from.history || (summary.Reports > 0) != m.present.Has(row)) {
			p.changed.Set(row)
			p.count++
		}
	}
	if p.history > from.history && (last == nil || from == last) {
		m.patch.Store(p)
	}
	return p
}

// readsPerBuild is how many subjects a query reads from their series in the time that it takes to
// build a month with a column.
const readsPerBuild = 3 * model.ChunkRows

// wornOut counts a use of a patch. It reports whether patches have now cost as much as a new month.
func (m *month) wornOut(p *monthPatch) bool {
	return p != nil && p.count > m.built.count && m.bypassed.Add(int64(p.count-m.built.count)) > readsPerBuild
}
