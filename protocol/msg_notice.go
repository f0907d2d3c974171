package protocol

// FeatureNotices is the HELLO feature of nodes that accept the field Notices in requests.
const FeatureNotices = "notices"

// MaxNotices is the maximum number of notices of a result.
const MaxNotices = 64

// Notice reports that a result is valid but probably not what was meant
// (docs/reference/notices.md).
type Notice struct {
	// Code identifies the kind of notice. Codes never change, but later versions may add codes.
	Code string `wire:"code"`
	// Count is the number of affected subjects.
	Count int `wire:"count"`
	// Message is one sentence that includes the remedy. It may quote names from the data.
	Message string `wire:"message"`
}

// These are the codes of notices. A result has at most one notice with each code.
const (
	// NoticeMixedSpans means that flows over different numbers of months are compared
	// by a snapshot or a selection.
	NoticeMixedSpans = "mixed_spans"
	// NoticeMixedTypes means that reports of unrelated types are compared.
	NoticeMixedTypes = "mixed_types"
	// NoticeLookAhead means that a query has asked for reports that were declared after its date.
	NoticeLookAhead = "look_ahead"
	// NoticeStale means that fresh leaves out every subject.
	NoticeStale = "stale"
	// NoticeAssumedFiscalYear means that fiscal years are assumed to end in December.
	NoticeAssumedFiscalYear = "assumed_fiscal_year"
	// NoticeUnadjustedPrice means that a price in a backtest jumps as it would at a split.
	NoticeUnadjustedPrice = "unadjusted_price"
	// NoticeZeroPrice means that the prices of a subject in a backtest end with 0.
	NoticeZeroPrice = "zero_price"
	// NoticeFeedStopped means that a feed is failing or lagging, or that its feeder is not running.
	NoticeFeedStopped = "feed_stopped"
	// NoticeNodeBehind means that the node may lack recent writes.
	NoticeNodeBehind = "node_behind"
	// NoticeUnknownSubjects means that a query lists subjects that do not exist.
	NoticeUnknownSubjects = "unknown_subjects"
	// NoticeIntraday means that a window contains several report dates within one day.
	NoticeIntraday = "intraday"
	// NoticeUnknownKey means that a key in the function of() names no subject.
	NoticeUnknownKey = "unknown_key"
	// NoticeLateRanks means that ranks inside a window lack reports that were declared late.
	NoticeLateRanks = "late_ranks"
	// NoticeMissingData means that most subjects lack the data for a condition or a sort key.
	NoticeMissingData = "missing_data"
	// NoticeDataLate means that data which a calendar expects has not arrived, or that the newest
	// report of a fed daily table is overdue.
	NoticeDataLate = "data_late"
)

// WantsNotices reports whether a query requests notices. Among the types of Query, only rankings
// can do so.
func WantsNotices(q Query) bool {
	field := noticesField(q)
	return field != nil && *field
}

// noticesField returns a pointer to the field Notices of a request, or nil if it has no such field.
func noticesField(m Message) *bool {
	switch m := m.(type) {
	case *Snapshot:
		return &m.Notices
	case *Period, *Recent:
		// These frequent requests have no such field. This case spares them the slower test for
		// Screening.
	case *SelectSnapshot:
		return &m.Notices
	case *SelectPeriod:
		return &m.Notices
	case Screening:
		return &m.Question().Notices
	}
	return nil
}
