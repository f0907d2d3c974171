package conf

import "time"

// EndUsers is [endusers]: the limits of each end user in one process.
type EndUsers struct {
	RequestsPerSecond int
	RowsPerMinute     int
	MaxRows           int
	MaxWatches        int
	MaxCursors        int

	MaxConcurrentRequests int           // 0 = the default
	MaxWait               time.Duration // likewise
}

func (e *EndUsers) keys() []Key {
	return []Key{
		{Name: "requests_per_second", Default: "20", Doc: "Requests per second, with bursts of five times as many. More get 429.",
			setting: countSetting{&e.RequestsPerSecond, 1, 1_000_000}},
		{Name: "max_concurrent_requests", Default: "2", Doc: "Requests that run at a time. Up to five times `requests_per_second` further " +
			"requests wait, and more get 429. `0` means the default.", setting: countSetting{&e.MaxConcurrentRequests, 0, 1_000}},
		{Name: "max_wait", Default: "10s", Doc: "A request that has waited this long for its turn gets 429. Keep it below the timeout of " +
			"your proxy. `0` means the default.", setting: timeSetting{&e.MaxWait, "s", 0, time.Hour}},
		{Name: "rows_per_minute", Default: "30000", Doc: "Rows of responses and of the first pages of watches. After more, requests get 429.",
			setting: countSetting{&e.RowsPerMinute, 1, 1_000_000_000}},
		{Name: "max_rows", Default: "1000", Doc: "Maximum number of rows of a page, and of subjects in a list.",
			setting: countSetting{&e.MaxRows, 1, 10_000}},
		{Name: "max_watches", Default: "20", Doc: "Maximum number of open watches. A request for more gets 429.",
			setting: countSetting{&e.MaxWatches, 1, 1_000}},
		{Name: "max_cursors", Default: "5", Doc: "Maximum number of cursors on each node. One more makes the least recently used cursor expire.",
			setting: countSetting{&e.MaxCursors, 1, 1_000}},
	}
}

// Validate checks every value. The zero value is that of a program that does not know the section.
func (e *EndUsers) Validate() error {
	if *e == (EndUsers{}) {
		return nil
	}
	return checkBounds("endusers", e.keys())
}
