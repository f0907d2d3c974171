package importer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxTypedDates bounds the memory in which the report types of dates are compared at about 100 MiB.
const maxTypedDates = 4 << 20

// judgeTypes rejects reports that queries would not see, or would choose by the alphabet. An export
// describes a table that has had its reports in this way, so it is copied as it is.
func (i *importer) judgeTypes(b *batch) error {
	j, t := i.judge, &i.table
	if i.o.About != nil {
		return nil
	}
	if len(t.ReportTypes) > 0 {
		return i.judgeUntyped(b)
	}
	if j.typeNames == nil && !slices.ContainsFunc(b.put.Reports, func(r protocol.Report) bool { return r.Type != "" }) {
		return nil
	}
	for some := range slices.Chunk(b.put.Reports, examinedAtOnce) {
		if err := i.judgeRivals(some); err != nil {
			return err
		}
	}
	return nil
}

// judgeRivals compares the types of up to examinedAtOnce reports with those of the earlier reports
// of their subjects and dates.
func (i *importer) judgeRivals(reports []protocol.Report) error {
	j, ids := i.judge, &i.seen.identities
	var subject hashedText
	var hashes [examinedAtOnce]uint64
	for n := range reports {
		hashes[n] = ids.mix(subject.of(ids, reports[n].Subject), uint64(reports[n].ReportDate))
	}
	j.types.prefetch(hashes[:len(reports)])
	for n := 0; n < len(reports) && i.sum.PreferredTypes == nil; n++ {
		r := &reports[n]
		own := cmp.Or(r.Type, ids.defaultType)
		place := slices.Index(j.typeNames, own)
		if place < 0 {
			place, j.typeNames = len(j.typeNames), append(j.typeNames, own)
		}
		known, other := j.types.put(hashes[n], uint32(place))
		if !known || int(other) == place {
			continue
		}
		if err := i.judgeRival(r, j.typeNames[other]); err != nil {
			return err
		}
	}
	return nil
}

// judgeUntyped rejects a row without a type if the table's default types hide the type that it
// gets.
func (i *importer) judgeUntyped(b *batch) error {
	t, given := &i.table, i.seen.defaultType
	if slices.Contains(t.ReportTypes, given) || t.Number == 0 && i.sum.Listed == 0 {
		return nil
	}
	at := slices.IndexFunc(b.put.Reports, func(r protocol.Report) bool { return r.Type == "" })
	if at < 0 {
		return nil
	}
	return ambiguous("a row (%s) has no report type and would get %s, but queries of table %s see only %s; name the column of types "+
		"with -report-type, or give all rows a type: -report-type %s", IdentityText(&b.put.Reports[at]), given, t.Name,
		strings.Join(t.ReportTypes, ", "), shellword.Quote("="+t.ReportTypes[0]))
}

// judgeRival rejects a report whose subject and date have a report of another type, in a table
// without default types. The types of one series do not compete.
func (i *importer) judgeRival(r *protocol.Report, other string) error {
	t, own := &i.table, cmp.Or(r.Type, i.seen.defaultType)
	series, err := protocol.ParseSeries(t.Series)
	if err != nil || series.Has(own) && series.Has(other) {
		return err
	}
	if preferred := i.judge.PreferredTypes; slices.Contains(preferred, own) || slices.Contains(preferred, other) {
		i.sum.PreferredTypes = preferred
		return nil
	}
	remedy := "-report-types"
	if t.Number != 0 {
		remedy = "kamaitachi catalog set -table " + shellword.Quote(t.Name) + " -report-types"
	}
	if r.Type == "" {
		remedy = "-report-type for the rows without a type, or " + remedy
	}
	return ambiguous("%s would have reports of the types %s and %s for %s, and table %s does not say which of them queries take; "+
		"list the types, the preferred type first, with %s %s", r.Subject, other, own, times.Format(r.ReportDate), t.Name, remedy,
		shellword.Quote(other+","+own))
}
