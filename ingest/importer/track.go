package importer

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"math"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// tracker remembers, as hashes, the rows of an import: reports by identity, subjects, and the last
// attributes of each subject. It takes 16 to 32 bytes per report (Options.MaxIdentities) and
// about 60 per subject.
type tracker struct {
	identities
	reports    hashSet
	subjects   hashSet
	described  map[uint64]uint64 // subject -> its attributes
	superseded int
	repeated   int
	last       hashedText // subject of the last row
	typ        hashedText // of the last report
	key        []byte
}

func newTracker(o *Options, ids identities) tracker {
	return tracker{identities: ids, reports: hashSet{limit: o.MaxIdentities}, subjects: hashSet{limit: o.MaxIdentities},
		described: map[uint64]uint64{}}
}

// track compares up to examinedAtOnce reports with the earlier ones of the file. They begin at row
// first of the current batch.
func (i *importer) track(reports []protocol.Report, first int) error {
	var subjects, hashes [examinedAtOnce]uint64
	var subject hashedText
	t := &i.seen
	for n := range reports {
		r := &reports[n]
		subjects[n] = subject.of(&t.identities, r.Subject)
		hashes[n] = t.hash(subjects[n], t.typ.of(&t.identities, cmp.Or(r.Type, t.defaultType)), r.ReportDate, r.DeclareDate)
	}
	t.reports.prefetch(hashes[:len(reports)])
	for n := range reports {
		r := &reports[n]
		known, same := t.report(r, hashes[n])
		i.o.Limits.count(hashedText{r.Subject, subjects[n]}, hashes[n], known)
		switch {
		case same:
			i.current.flag(first+n, rowRepeated|rowOrdered)
		case known:
			i.current.flag(first+n, rowSuperseded|rowOrdered)
			if err := i.supersede(r, i.lines[first+n], i.current.flags[first+n]); err != nil {
				return err
			}
		case t.reports.full():
			i.current.flag(first+n, rowOrdered)
		}
	}
	return nil
}

// identity returns the hash of a report's identity.
func (i *importer) identity(r *protocol.Report) uint64 {
	ids := &i.seen.identities
	return ids.hash(ids.text(r.Subject), ids.text(cmp.Or(r.Type, ids.defaultType)), r.ReportDate, r.DeclareDate)
}

// lastRows returns the place of the last of some rows that has each identity.
func (i *importer) lastRows(reports []protocol.Report) map[uint64]int {
	last := make(map[uint64]int, len(reports))
	for n := range reports {
		last[i.identity(&reports[n])] = n
	}
	return last
}

// report reports whether there was a report whose identity has the same hash, and whether the last
// such report was equal.
func (t *tracker) report(r *protocol.Report, hash uint64) (known, same bool) {
	said := t.mix(t.text(r.Period), uint64(r.Year))
	for column, v := range r.Values {
		if v == v {
			said = t.mix(said+uint64(column), math.Float64bits(v))
		}
	}
	content := uint32(said)
	known, before := t.reports.put(hash, content)
	switch {
	case known && before == content:
		t.repeated++
	case known:
		t.superseded++
	}
	return known, known && before == content
}

// subject reports whether a subject is new.
func (t *tracker) subject(key string) (fresh bool) {
	if key == t.last.text && t.last.hash != 0 {
		return false
	}
	hash := t.last.of(&t.identities, strings.Clone(key))
	return !t.subjects.add(hash) && !t.subjects.full()
}

// attributes reports whether an update differs from the last one of its subject, and whether there
// was one.
func (t *tracker) attributes(u *protocol.SubjectUpdate) (changed, again bool) {
	if u.Set == 0 {
		return false, false
	}
	key := append(t.key[:0], byte(u.Set), u.FiscalYearEnd)
	if u.Effective.Given {
		key = binary.LittleEndian.AppendUint64(append(key, 2), uint64(u.Effective.Seconds))
	}
	for _, text := range []string{u.Name, u.Status, u.ListingDate, u.Category} {
		key = append(append(key, text...), 0) // no text has a control character
	}
	for _, topic := range u.Topics {
		key = append(append(key, topic...), 0)
	}
	for _, tag := range u.Tags {
		key = append(append(key, 1), tag.Kind...)
		key = append(append(key, 1), tag.Text...)
	}
	t.key = key
	subject, hash := maphash.String(t.seed, u.Key), maphash.Bytes(t.seed, key)
	before, again := t.described[subject]
	if again && before == hash {
		return false, true
	}
	t.described[subject] = hash
	return true, again
}

// Unique reports whether no two rows had the same identity.
func (s *Summary) Unique() bool { return s.Superseded+s.Repeated == 0 && !s.Uncounted }
