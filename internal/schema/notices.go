package schema

import "github.com/kamaitachi/kamaitachi/protocol"

// Notices has the headline of each notice, by its code.
var Notices = map[string]string{
	protocol.NoticeAssumedFiscalYear: "Assumed fiscal year",
	protocol.NoticeDataLate:          "Data is late",
	protocol.NoticeFeedStopped:       "A feed is delayed",
	protocol.NoticeIntraday:          "Several reports in one day",
	protocol.NoticeLateRanks:         "Ranks of late reports",
	protocol.NoticeLookAhead:         "Not yet known on that date",
	protocol.NoticeMissingData:       "Most subjects lack data",
	protocol.NoticeMixedSpans:        "Periods of different lengths",
	protocol.NoticeMixedTypes:        "Reports of different types",
	protocol.NoticeNodeBehind:        "The node is behind",
	protocol.NoticeStale:             "Old reports",
	protocol.NoticeUnadjustedPrice:   "Prices that look unadjusted",
	protocol.NoticeUnknownKey:        "A key without a subject",
	protocol.NoticeUnknownSubjects:   "A key without a subject",
	protocol.NoticeZeroPrice:         "A last price of 0",
}
