package derived

import (
	"strings"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A ranking of a topic leaves out its overdue and delisted members. Finding them takes a pass over
// the topic, so the result is cached. It depends on the dates of reports and on attributes, but not
// on values, and so it outlives ticks. Nothing is invalidated: an entry has the versions of its
// inputs.

// RankedTopic is a topic as a ranking sees it.
type RankedTopic struct {
	Name   string
	Moment asof.Moment
	// Limits and Types select the reports of the moment's own table that are judged.
	Limits asof.Limits
	Types  series.TypeChoice
	// MembersDay is the first second of the day whose members count, unless these are today's.
	MembersDay protocol.Instant
}

// leftOutKey identifies the subjects that a ranking leaves out, on any root. Times of one day that
// see the same reports share a key.
type leftOutKey struct {
	topic      string
	slot       int
	limits     asof.Limits
	day        int64
	membersDay protocol.Instant
	types      [asOfTypes]uint32
	typeCount  int
	ranked     bool
	present    bool
}

// set fills in an empty key. It reports false if the ranking has too many report types for a key.
func (l *leftOutKey) set(t *RankedTopic) bool {
	l.topic, l.slot, l.limits = t.Name, t.Moment.Own(), t.Limits
	l.day, l.present, l.membersDay = t.Moment.Day(), t.Moment.IsPresent(), t.MembersDay
	l.typeCount, l.ranked = copy(l.types[:], t.Types.Types), t.Types.Ranked
	return len(t.Types.Types) <= asOfTypes
}

// leftOutEntry is immutable.
type leftOutEntry struct {
	key      leftOutKey
	subjects model.LeftOut
	shared   sharedVersions
	// Either of these two versions proves that the judged reports are the same. The first survives
	// ticks, and the second survives writes of later dates.
	reports model.ReportsVersion
	edits   uint64
}

// sharedVersions holds the versions of the inputs other than reports.
type sharedVersions struct{ epoch, catalog, subjects, hidden uint64 }

func (r *Root) sharedVersions() sharedVersions {
	return sharedVersions{r.Epoch(), r.Catalog().Edition(), r.UniverseVersion(nil, 0), r.HiddenVersion()}
}

// editsSeenBy returns the version of the reports that a ranking may see.
func (r *Root) editsSeenBy(t *RankedTopic) uint64 {
	return r.UniverseVersion([]int{t.Moment.Own()}, t.Moment.LastReportDate())
}

// The cache has leftOutBuckets buckets of leftOutWays entries, so that a few frequent keys with the
// same hash do not displace each other.
const leftOutBuckets, leftOutWays = 128, 4

type leftOutBucket [leftOutWays]atomic.Pointer[leftOutEntry]

// LeftOutSets caches the subjects that rankings leave out. Its methods take no lock, and the zero
// value is ready for use.
type LeftOutSets struct {
	buckets [leftOutBuckets]leftOutBucket
	// hand chooses the entry to replace in a full bucket.
	hand atomic.Uint32
}

func (l *LeftOutSets) bucket(key *leftOutKey) *leftOutBucket {
	hash := (xxhash.Sum64String(key.topic) + uint64(key.day) + uint64(key.slot)<<32) * hashPrime
	return &l.buckets[hash>>32%leftOutBuckets]
}

// Find returns the subjects that a ranking leaves out on a root, if they are cached.
func (l *LeftOutSets) Find(rt *Root, t *RankedTopic) (subjects model.LeftOut, ok bool) {
	var key leftOutKey
	if !key.set(t) {
		return subjects, false
	}
	bucket := l.bucket(&key)
	for i := range bucket {
		e := bucket[i].Load()
		if e == nil || e.key != key {
			continue
		}
		sameReports := e.reports == rt.Table(key.slot).ReportsVersion() || e.edits == rt.editsSeenBy(t)
		if sameReports && e.shared == rt.sharedVersions() {
			rt.Switches().NoteUse(caches.LeftOutSets)
			return e.subjects, true
		}
	}
	return subjects, false
}

// Store caches the subjects that a ranking leaves out on a root.
func (l *LeftOutSets) Store(rt *Root, t *RankedTopic, subjects model.LeftOut) {
	e := &leftOutEntry{subjects: subjects, shared: rt.sharedVersions(), edits: rt.editsSeenBy(t)}
	if !e.key.set(t) || !rt.Switches().On(caches.LeftOutSets) {
		return
	}
	e.key.topic, e.reports = strings.Clone(t.Name), rt.Table(e.key.slot).ReportsVersion()
	bucket := l.bucket(&e.key)
	for i := range bucket {
		if old := bucket[i].Load(); old == nil || old.key == e.key {
			bucket[i].Store(e)
			return
		}
	}
	bucket[l.hand.Add(1)%leftOutWays].Store(e)
}
