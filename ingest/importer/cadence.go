package importer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bounds of the sample from which an import infers the cadence of its dates.
const (
	sampledSubjects = 8
	sampledDates    = 4_096
	maxDailyStep    = 7 // days; prices of a week are known on their date too
	maxMonthlyStep  = 45
)

// dateSample holds the report days of a file's first subjects.
type dateSample struct {
	subjects []string
	days     [sampledSubjects][]int64
	size     int
	judged   int // size when cadence was called last
}

func (d *dateSample) add(r *protocol.Report) {
	if d.size == sampledDates {
		return
	}
	at := slices.Index(d.subjects, r.Subject)
	if at < 0 && len(d.subjects) < sampledSubjects {
		at, d.subjects = len(d.subjects), append(d.subjects, strings.Clone(r.Subject))
	}
	if at >= 0 {
		d.days[at] = append(d.days[at], r.ReportDate)
		d.size++
	}
}

// cadence judges by the median distance between a subject's report dates. It is unknown if no
// subject has two.
func (d *dateSample) cadence() protocol.Cadence {
	var steps []int64
	for i, days := range d.days {
		slices.Sort(days)
		d.days[i] = slices.Compact(days)
		for j := 1; j < len(d.days[i]); j++ {
			steps = append(steps, (days[j]-days[j-1])/protocol.SecondsPerDay)
		}
	}
	slices.Sort(steps)
	switch d.judged = d.size; {
	case len(steps) == 0:
		return protocol.CadenceUnknown
	case steps[len(steps)/2] <= maxDailyStep:
		return protocol.CadenceDay
	case steps[len(steps)/2] <= maxMonthlyStep:
		return protocol.CadenceMonth
	}
	return protocol.CadenceQuarter
}

// CadenceOf returns the cadence that an import infers from the subjects and dates of some reports.
func CadenceOf(reports []protocol.Report) protocol.Cadence {
	var d dateSample
	for i := range reports {
		d.add(&reports[i])
	}
	return d.cadence()
}

// judgeDates brings what the summary says of the dates up to date.
func (i *importer) judgeDates() {
	if i.dates.judged < i.dates.size {
		i.sum.Cadence = i.dates.cadence()
	}
	i.sum.Cadence = cmp.Or(i.surveyed, i.sum.Cadence)
	i.sum.Daily = i.table.Cadence == protocol.CadenceDay || i.sum.Cadence == protocol.CadenceDay
}
