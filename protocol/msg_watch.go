package protocol

import "slices"

// FeatureWatch is the feature of HELLO of nodes and gateways that support WATCH and UNWATCH.
const FeatureWatch = "watch"

// WatchLimitConnection is the Detail of the CodeOverloaded that rejects a watch because its
// connection has too many. Another connection would accept it.
const WatchLimitConnection = "connection"

// maxRowChanges is the maximum number of changes in an event: a full page replaces another.
const maxRowChanges = 2 * MaxLimit

var (
	watchLayout   = layoutOf[Watch]()
	unwatchLayout = layoutOf[Unwatch]()
)

// Watch subscribes to the result of a screen or ranking at the newest moment. Its responses are
// WatchEvents, until an error or an Unwatch.
type Watch struct {
	Op    Op     `wire:"operation,feature=watch"` // OpScreen, OpSnapshot or OpSelectSnapshot
	Query []byte `wire:"query"`                   // the request of that operation; empty = all defaults
}

// NewWatch returns the watch of a *Screen, *Snapshot or *SelectSnapshot. It keeps nothing of query.
func NewWatch(query Message) *Watch { return &Watch{Op: PreparedOp(query), Query: query.AppendTo(nil)} }

// Open decodes the query from a copy, and returns an error if it cannot be watched.
func (w *Watch) Open() (Message, error) {
	if w.Op != OpScreen && w.Op != OpSnapshot && w.Op != OpSelectSnapshot {
		return nil, Errorf(CodeBadRequest, "%s cannot be watched; SCREEN, SNAPSHOT and SELECT_SNAPSHOT can", w.Op)
	}
	m, err := (&Prepare{Op: w.Op, Query: w.Query}).Open()
	if err != nil {
		return nil, err
	}
	var dated, numbered bool
	switch q := m.(type) {
	case *Screen:
		dated = q.At.Given || q.KnownAt.Given
	case *Snapshot:
		dated, numbered = q.Timestamp.Given || q.KnownAt.Given, len(q.Numbers) > 0
	case *SelectSnapshot:
		dated, numbered = q.Timestamp.Given || q.KnownAt.Given, len(q.Numbers) > 0
	}
	switch {
	case dated:
		return nil, Errorf(CodeBadRequest, "a watch follows the newest data; omit at, timestamp and known_at")
	case numbered:
		return nil, Errorf(CodeBadRequest, "numbers: a watch lists its subjects by key")
	case *noticesField(m):
		return nil, Errorf(CodeBadRequest, "notices: a watch has none; run the query once to get them")
	}
	return m, nil
}

// AppendTo appends the message.
func (w *Watch) AppendTo(dst []byte) []byte { return watchLayout.appendTo(dst, w) }

// Decode reads the message, which borrows from payload.
func (w *Watch) Decode(payload []byte) error { return watchLayout.decodeMessage(payload, w) }

// Unwatch ends a watch of the same connection. An unknown ID is not an error.
type Unwatch struct {
	ID uint64 `wire:"id,feature=watch"` // of the WATCH request
}

// AppendTo appends the message.
func (u *Unwatch) AppendTo(dst []byte) []byte { return unwatchLayout.appendTo(dst, u) }

// Decode reads the message.
func (u *Unwatch) Decode(payload []byte) error { return unwatchLayout.decodeMessage(payload, u) }

// WatchKind is the kind of a WatchEvent.
type WatchKind uint8

// The kinds of events.
const (
	WatchHeartbeat WatchKind = iota // the page is unchanged
	WatchPage                       // Data replaces the page
	WatchChange                     // Changes and Data modify the page
	WatchEnd                        // the last response after an Unwatch
)

// String returns the name of the kind, as Server-Sent Events use it.
func (w WatchKind) String() string {
	if w > WatchEnd {
		return "unknown"
	}
	return [...]string{"heartbeat", "page", "change", "end"}[w]
}

// WatchEvent is one response to a Watch. Applying the events in order gives the page that the query
// returns at the index of the last one.
type WatchEvent struct {
	// Applied is the index of the event, from the header of its frame. It never decreases. It
	// repeats if a new day changes the page without a write.
	Applied uint64
	Kind    WatchKind `wire:"kind"`
	// Data is the whole page in a WatchPage. In a WatchChange it has the new counts, and one row
	// for each of Changes that has entered or changed, in the same order.
	Data ScreenResult `wire:"data"`
	// Changes lists the rows that left by their old position, then the others by their new one.
	Changes []RowChange `wire:"changes,max=maxRowChanges"`
	// Heartbeat is, in a server's WatchPage, the longest time between two events in milliseconds.
	Heartbeat uint32 `wire:"heartbeat"`
	// Stale is set in every WatchPage and WatchChange while the page may be out of date. A
	// heartbeat leaves it as it was.
	Stale Staleness `wire:"stale,feature=staleness"`
}

// RowChange is what happened to one row of a page. Entered and Left exclude the other flags.
type RowChange struct {
	Entered bool `wire:"is"`
	Left    bool `wire:"+"`
	// Moved reports that its order relative to the other rows has changed. A row that only shifts
	// because others entered, left or moved is not listed.
	Moved bool `wire:"+"`
	// Changed reports that one of its values or attributes has changed.
	Changed bool   `wire:"+"`
	Subject string `wire:"subject"`
	From    int    `wire:"from"` // position in the old page, from 0; 0 if it has entered
	To      int    `wire:"to"`   // position in the new page, from 0; 0 if it has left
}

// RankingPage returns the result of a Snapshot or SelectSnapshot as the page of a watch. Its counts
// are 0, and report metadata, if the result has any, follows the values as five more columns. The
// page shares only strings with r.
func RankingPage(r *Result) *ScreenResult {
	page := &ScreenResult{Applied: r.Applied, Rows: make([]ScreenRow, r.Rows())}
	for i, s := range r.Subjects {
		page.Rows[i].Subject = s.Key
		if r.With&WithSubjects != 0 {
			page.Rows[i] = ScreenRow{Subject: s.Key, Name: s.Name, Status: s.Status, ListingDate: s.ListingDate, Category: s.Category}
		}
	}
	for c, id := range r.IDs {
		page.Columns = append(page.Columns, ScreenValues{Name: id, Numbers: slices.Clone(r.Column(c))})
	}
	if r.With&WithReports != 0 {
		page.Columns = append(page.Columns, metadataColumns(r.Heads)...)
	}
	return page
}

func metadataColumns(heads []Head) []ScreenValues {
	day := func(at Instant) float64 {
		if !at.Given {
			return Missing
		}
		return float64(DayStart(at.Seconds) / SecondsPerDay)
	}
	c := []ScreenValues{{Name: ReportDateField, Type: ValueDate}, {Name: DeclareDateField, Type: ValueDate},
		{Name: ReportTypeField, Type: ValueText}, {Name: PeriodField, Type: ValueText}, {Name: YearField}}
	for _, h := range heads {
		c[0].Numbers = append(c[0].Numbers, day(At(h.ReportDate)))
		c[1].Numbers = append(c[1].Numbers, day(h.DeclareDate))
		c[2].Texts = append(c[2].Texts, h.Type)
		c[3].Texts = append(c[3].Texts, h.Period)
		c[4].Numbers = append(c[4].Numbers, float64(h.Year))
	}
	return c
}
