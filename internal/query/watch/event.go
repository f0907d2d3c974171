package watch

import (
	"math/bits"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/reorder"
	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Format is an encoding of events.
type Format uint8

// The formats.
const (
	Native Format = iota
	JSON
	Delta                // JSON with only the changed values
	olderNative          // for clients without protocol.FeatureStaleness
	nativeWithoutRenamed // for clients without protocol.FeatureFormerKeys
	nativeWithoutLeftOut // for clients without protocol.FeatureRelease08

	formats = iota
)

// Event leads from one page to another. It has no index, so that watchers at different indexes can
// share it. The difference is computed when it is encoded.
type Event struct {
	old, page *page // old is nil for a whole page, and both are for a heartbeat
	heartbeat uint32
	shared    *[formats]encoding // nil = it has one watcher
}

type encoding struct {
	once  sync.Once
	bytes []byte
}

// Heartbeat is the event that changes nothing.
var Heartbeat = &Event{}

// Kind returns the kind of the event.
func (e *Event) Kind() protocol.WatchKind {
	switch {
	case e.page == nil:
		return protocol.WatchHeartbeat
	case e.old == nil:
		return protocol.WatchPage
	}
	return protocol.WatchChange
}

// Len returns the number of rows on the page after the event, which must not be a heartbeat.
func (e *Event) Len() int { return len(e.page.rows) }

// Staleness returns the state of the page that the event leads to. A heartbeat has none.
func (e *Event) Staleness() protocol.Staleness {
	if e.page == nil {
		return protocol.Staleness{}
	}
	return stalenessOf(e.page.stale)
}

// Diff is the contents of an event.
type Diff struct {
	Counts
	Kind      protocol.WatchKind
	Columns   []protocol.ScreenValues // without values
	Old, Rows []*Row                  // of the two pages
	Changes   []reorder.Change
	Renamed   []protocol.Renamed // of the new page; only a whole page changes it
}

// Append appends the event in a format. If watchers share it, only the first call for each format
// runs encode, which must keep nothing.
func (e *Event) Append(dst []byte, f Format, encode func(d *Diff, dst []byte) []byte) []byte {
	return e.appendWith(dst, f, func(d *differ, dst []byte) []byte { return encode(&d.Diff, dst) })
}

// AppendNative is Append for the native protocol.
func (e *Event) AppendNative(dst []byte) []byte {
	return e.appendWith(dst, Native, func(d *differ, dst []byte) []byte { return d.appendNative(dst, e) })
}

var (
	stalenessFeature  = protocol.FeatureSetOf(protocol.FeatureStaleness)
	formerKeysFeature = protocol.FeatureSetOf(protocol.FeatureFormerKeys)
	leftOutFeature    = protocol.FeatureSetOf(protocol.FeatureRelease08)
)

// AppendNativeFor is AppendNative for a client with these features.
func (e *Event) AppendNativeFor(dst []byte, have protocol.FeatureSet) []byte {
	var format Format
	switch {
	case have&stalenessFeature == 0 && e.Staleness().IsStale():
		format = olderNative
	case have&formerKeysFeature == 0 && e.Kind() == protocol.WatchPage && len(e.page.renamed) > 0:
		format = nativeWithoutRenamed
	case have&leftOutFeature == 0 && e.page != nil && e.page.LeftOut != 0:
		format = nativeWithoutLeftOut
	default:
		return e.AppendNative(dst)
	}
	return e.appendWith(dst, format, func(d *differ, dst []byte) []byte {
		m := d.messageOf(e)
		m.Data.LeftOut = 0
		if format != nativeWithoutLeftOut {
			m.Data.Renamed = nil
		}
		if format == olderNative {
			m.Stale = protocol.Staleness{}
		}
		return m.AppendTo(dst)
	})
}

// Encoded is Append for an encoder of messages, which may keep its argument.
func (e *Event) Encoded(f Format, encode func(m *protocol.WatchEvent, dst []byte) []byte) []byte {
	return e.appendWith(nil, f, func(d *differ, dst []byte) []byte { return encode((&differ{Diff: d.Diff}).messageOf(e), dst) })
}

func (e *Event) appendWith(dst []byte, f Format, encode func(*differ, []byte) []byte) []byte {
	run := func(dst []byte) []byte {
		d := differs.Get().(*differ)
		defer differs.Put(d)
		d.compare(e)
		return encode(d, dst)
	}
	if e.shared == nil {
		return run(dst)
	}
	cached := &e.shared[f]
	cached.once.Do(func() { cached.bytes = run(nil) })
	return append(dst, cached.bytes...)
}

// Update is an event for one watcher.
type Update struct {
	*Event        // nil = there is none
	Index  uint64 // at which the page that results from the event is the query's result
	result *page
}

// differ is the working memory for encoding an event.
type differ struct {
	Diff
	order     reorder.Differ
	positions []int32 // a hash table of old positions plus 1, by key
	matched   []reorder.Change
	sent      []*Row
	cells     []int // of each row in sent: the offset of its next cell
	message   protocol.WatchEvent
	encoded   []byte
}

var differs = sync.Pool{New: func() any { return new(differ) }}

// compare sets the Diff.
func (d *differ) compare(e *Event) {
	if d.Diff = (Diff{Kind: e.Kind()}); e.page != nil {
		d.Counts, d.Columns, d.Rows, d.Renamed = e.page.Counts, e.page.layout.columns, e.page.rows, e.page.renamed
	}
	if e.old == nil {
		return
	}
	prefetch.Each(d.Rows)
	d.Old, d.positions = e.old.rows, sized(d.positions, 8<<bits.Len(uint(len(e.old.rows))))
	clear(d.positions)
	for i, r := range d.Old {
		*d.positionOf(r) = int32(i + 1)
	}
	d.matched = sized(d.matched, len(d.Rows))
	for i, r := range d.Rows {
		from := int(*d.positionOf(r)) - 1
		d.matched[i] = reorder.Change{From: from, Changed: from >= 0 && !r.equal(d.Old[from])}
	}
	prefetchEncodings(d.Rows)
	d.Changes = d.order.Changes(d.matched, len(d.Old))
}

// positionOf returns the entry of a row's key in d.positions.
func (d *differ) positionOf(r *Row) *int32 {
	for i := r.hash; ; i++ {
		at := &d.positions[i&uint32(len(d.positions)-1)]
		if *at == 0 {
			return at
		}
		if old := d.Old[*at-1]; old.subject == r.subject || old.hash == r.hash && old.subject.Subject == r.subject.Subject {
			return at
		}
	}
}

// messageOf returns the message of the event that was compared.
func (d *differ) messageOf(e *Event) *protocol.WatchEvent {
	if d.Kind == protocol.WatchHeartbeat {
		return &protocol.WatchEvent{}
	}
	m := &d.message
	m.Stale = e.Staleness()
	m.Kind, m.Heartbeat, m.Changes, d.sent = d.Kind, e.heartbeat, sized(m.Changes, len(d.Changes)), d.sent[:0]
	if d.Kind == protocol.WatchPage {
		e.page.fill(&m.Data, d.Rows)
		m.Data.Renamed = d.Renamed
		return m
	}
	for i, c := range d.Changes {
		row := d.Row(c)
		m.Changes[i] = protocol.RowChange{Entered: c.From < 0, Left: c.To < 0, Moved: c.Moved, Changed: c.Changed,
			Subject: row.subject.Subject, From: max(c.From, 0), To: max(c.To, 0)}
		if c.Sent() {
			d.sent = append(d.sent, row)
		}
	}
	if e.page.fill(&m.Data, d.sent); len(d.sent) == 0 {
		m.Data.Columns = m.Data.Columns[:0]
	}
	return m
}

// Row returns the new row of a change, or the old one if it has left.
func (d *Diff) Row(c reorder.Change) *Row {
	if c.To < 0 {
		return d.Old[c.From]
	}
	return d.Rows[c.To]
}
