package protocol

import "slices"

// FeatureWatch is the feature of HELLO of nodes and gateways that support WATCH and UNWATCH.
const FeatureWatch = "watch"

// WatchLimitConnection is the Detail of the CodeOverloaded error that rejects a watch because its
// connection has too many watches. The node would accept the watch on another connection.
const WatchLimitConnection = "connection"

// maxRowChanges is the maximum number of changes in an event. It is reached when all rows of a full
// page leave, and as many other rows enter.
const maxRowChanges = 2 * MaxLimit

var (
	watchLayout   = layoutOf[Watch]()
	unwatchLayout = layoutOf[Unwatch]()
)

// Watch subscribes to the result of a screen or a ranking on the newest data. That result is called
// the page. The node responds with a stream of WatchEvent messages, until an error or an Unwatch
// ends it.
type Watch struct {
	// Op is OpScreen, OpSnapshot or OpSelectSnapshot.
	Op Op `wire:"operation,feature=watch"`
	// Query is the encoded request of that operation. If it is empty, all fields have their
	// defaults.
	Query []byte `wire:"query"`
}

// NewWatch returns a Watch for a *Screen, *Snapshot or *SelectSnapshot. It keeps no reference to
// query.
func NewWatch(query Message) *Watch {
	return &Watch{Op: PreparedOp(query), Query: query.AppendTo(nil)}
}

// Open decodes a copy of the query. It returns an error if the query cannot be watched.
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
		dated = q.Timestamp.Given || q.KnownAt.Given
		numbered = len(q.Numbers) > 0
	case *SelectSnapshot:
		dated = q.Timestamp.Given || q.KnownAt.Given
		numbered = len(q.Numbers) > 0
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
	// ID is the request ID of the WATCH request.
	ID uint64 `wire:"id,feature=watch"`
}

// AppendTo appends the message.
func (u *Unwatch) AppendTo(dst []byte) []byte { return unwatchLayout.appendTo(dst, u) }

// Decode reads the message.
func (u *Unwatch) Decode(payload []byte) error { return unwatchLayout.decodeMessage(payload, u) }

// WatchKind is the kind of a WatchEvent.
type WatchKind uint8

// These are the kinds of events.
const (
	// WatchHeartbeat means that the page is unchanged.
	WatchHeartbeat WatchKind = iota
	// WatchPage means that Data replaces the whole page.
	WatchPage
	// WatchChange means that Changes and Data modify the page.
	WatchChange
	// WatchEnd is the last event after an Unwatch.
	WatchEnd
)

// String returns the name of the kind, as Server-Sent Events use it.
func (w WatchKind) String() string {
	if w > WatchEnd {
		return "unknown"
	}
	return [...]string{"heartbeat", "page", "change", "end"}[w]
}

// WatchEvent is one response to a Watch. Applying the events in order gives the page that the query
// would return at the applied index of the last event.
type WatchEvent struct {
	// Applied is the applied index of the event, from the header of its frame. It never decreases.
	// It repeats if the start of a new day changes the page without a write.
	Applied uint64
	Kind    WatchKind `wire:"kind"`
	// Data is the whole page in a WatchPage event. In a WatchChange event, it has the new counts,
	// and one row for each element of Changes that has entered or changed, in the same order.
	Data ScreenResult `wire:"data"`
	// Changes lists the rows that have left, ordered by their old position, and then the other
	// affected rows, ordered by their new position.
	Changes []RowChange `wire:"changes,max=maxRowChanges"`
	// Heartbeat is the maximum time between two events, in milliseconds. A server sets it in
	// WatchPage events.
	Heartbeat uint32 `wire:"heartbeat"`
	// Stale is set in every WatchPage and WatchChange event while the page may be out of date. A
	// heartbeat does not change the previous staleness.
	Stale Staleness `wire:"stale,feature=staleness"`
}

// RowChange describes what happened to one row of a page. If Entered or Left is set, no other flag
// is set.
type RowChange struct {
	Entered bool `wire:"is"`
	Left    bool `wire:"+"`
	// Moved is true if the row's order relative to the other rows has changed. A row that only
	// shifts because other rows have entered, left or moved is not listed.
	Moved bool `wire:"+"`
	// Changed is true if any of the row's values or attributes has changed.
	Changed bool   `wire:"+"`
	Subject string `wire:"subject"`
	// From is the row's index in the old page, or 0 if it has entered.
	From int `wire:"from"`
	// To is the row's index in the new page, or 0 if it has left.
	To int `wire:"to"`
}

// RankingPage converts the result of a Snapshot or a SelectSnapshot to the page of a watch. The
// page's counts are 0. If the result has report metadata, it follows the values as five more
// columns. The page shares only strings with r.
func RankingPage(r *Result) *ScreenResult {
	page := &ScreenResult{Applied: r.Applied, Rows: make([]ScreenRow, r.Rows()), Renamed: r.Renamed}
	for i, s := range r.Subjects {
		page.Rows[i].Subject = s.Key
		if r.With&WithSubjects != 0 {
			page.Rows[i] = ScreenRow{
				Subject:     s.Key,
				Name:        s.Name,
				Status:      s.Status,
				ListingDate: s.ListingDate,
				Category:    s.Category,
			}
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

// metadataColumns returns the report date, declare date, type, period and year of the reports as
// columns.
func metadataColumns(heads []Head) []ScreenValues {
	day := func(at Instant) float64 {
		if !at.Given {
			return Missing
		}
		return float64(DayStart(at.Seconds) / SecondsPerDay)
	}
	c := []ScreenValues{
		{Name: ReportDateField, Type: ValueDate},
		{Name: DeclareDateField, Type: ValueDate},
		{Name: ReportTypeField, Type: ValueText},
		{Name: PeriodField, Type: ValueText},
		{Name: YearField},
	}
	for _, h := range heads {
		c[0].Numbers = append(c[0].Numbers, day(At(h.ReportDate)))
		c[1].Numbers = append(c[1].Numbers, day(h.DeclareDate))
		c[2].Texts = append(c[2].Texts, h.Type)
		c[3].Texts = append(c[3].Texts, h.Period)
		c[4].Numbers = append(c[4].Numbers, float64(h.Year))
	}
	return c
}
