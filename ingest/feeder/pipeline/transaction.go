package pipeline

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Upper bounds of the encoded size of a change without its texts and values, and of those.
const (
	changeBytes = 48
	textBytes   = 5
	valueBytes  = 9
)

// Change is an update of a subject, a row of a Stage, or else the put or removal of a report.
type Change struct {
	subject  *protocol.SubjectUpdate // with removes: the attributes to clear
	staged   any                     // see StageChange
	report   protocol.Report
	removes  bool
	badRow   bool             // with removes: the source still has the row of the subject
	flawed   bool             // A fault has left a value missing, so the report stays even without values.
	inserts  bool             // The transaction of a put has removed no earlier row of its identity.
	crowded  bool             // That transaction has left several rows of the identity.
	delisted protocol.Instant // The row of a subject has this delisting date.
	column   int              // in long format: that of the report's only value
	origin
}

// identity is what a change replaces.
type identity struct {
	subject, typ string
	date         int64
	declared     protocol.Instant
	column       int
}

func (c *Change) identity() identity {
	if u := c.subject; u != nil {
		return identity{subject: u.Key, declared: u.Effective}
	}
	r := &c.report
	return identity{r.Subject, r.Type, r.ReportDate, r.DeclareDate, c.column}
}

func (c *Change) size() int {
	u := c.subject
	if u == nil {
		return changeBytes + len(c.report.Subject) + len(c.report.Type) + len(c.report.Period) + valueBytes*len(c.report.Values)
	}
	n := changeBytes + len(u.Key) + len(u.Name) + len(u.Status) + len(u.ListingDate) + len(u.Category)
	for _, topic := range u.Topics {
		n += textBytes + len(topic)
	}
	for _, tag := range u.Tags {
		n += 2*textBytes + len(tag.Kind) + len(tag.Text)
	}
	return n
}

// Limits of the memory of a transaction. They are constants, so a replay is divided at the same
// rows.
const (
	partBytes        = 8 << 20  // if keys are unique, a part is written
	transactionBytes = 64 << 20 // otherwise the source is copied
	editBytes        = 400      // of a change besides its encoded size
)

// transaction reduces the changes of a transaction to their net effect. Until it commits, two rows
// may have one identity, as when keys are swapped, and removing one must not remove the other.
type transaction struct {
	edits     []edit
	places    map[identity]int // in edits
	described []Change         // precede the edits, such as the attributes that report rows have
	bytes     int
}

// edit is what a transaction does to one identity.
type edit struct {
	removal Change    // of the row that had it before; zero = that stays
	added   []version // the rows that got it and still have it
}

type version struct {
	Change
	row uint64 // tells it from the other rows of its identity
}

func (t *transaction) edit(c *Change) *edit {
	if t.places == nil {
		t.places = map[identity]int{}
	}
	id := c.identity()
	at, ok := t.places[id]
	if t.bytes += editBytes + c.size(); !ok {
		at, t.edits = len(t.edits), append(t.edits, edit{})
		t.places[id] = at
	}
	return &t.edits[at]
}

func (t *transaction) put(c Change, row uint64) {
	e := t.edit(&c)
	e.added = append(e.added, version{c, row})
}

func (t *transaction) remove(c Change, row uint64) {
	e := t.edit(&c)
	if at := slices.IndexFunc(e.added, func(v version) bool { return v.row == row && v.recency == c.recency }); at >= 0 {
		e.added = slices.Delete(e.added, at, at+1)
	} else if c.recency >= e.removal.recency {
		e.removal = c
	}
}

// latest returns the added row with the latest time, and of several such rows the last.
func (e *edit) latest() Change {
	best := &e.added[0]
	for i := range e.added {
		if e.added[i].recency >= best.recency {
			best = &e.added[i]
		}
	}
	c := best.Change
	c.inserts, c.crowded = !e.removal.removes, len(e.added) > 1
	if e.removal.unsure && e.removal.recency > c.recency { // an unchanged row may lie in between
		c.unsure, c.key = true, e.removal.key
	}
	return c
}

// take returns the net changes, and empties the transaction.
func (t *transaction) take() []Change {
	changes := slices.Grow(t.described, len(t.edits))
	for i := range t.edits {
		e := &t.edits[i]
		if e.removal.removes && (len(e.added) == 0 || e.removal.subject != nil) { // a put replaces a whole report
			changes = append(changes, e.removal)
		}
		if len(e.added) > 0 {
			changes = append(changes, e.latest())
		}
	}
	*t = transaction{}
	return changes
}

// SizeOf returns an upper bound of the encoded size of changes, in bytes.
func SizeOf(changes []Change) (bytes int) {
	for i := range changes {
		bytes += changes[i].size()
	}
	return bytes
}
