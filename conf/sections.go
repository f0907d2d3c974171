package conf

import "time"

// Cache is [cache].
type Cache struct {
	MaxBytes         int64  // off-heap bytes
	ReplyBytes       int64  // of these, for encoded replies; 0 = none
	SnapshotPath     string // "" = none
	SnapshotInterval time.Duration
}

func (c *Cache) keys() []Key {
	return []Key{
		{Name: "max_bytes", Default: "256MiB", ZeroIsDefault: true,
			Doc: "Total off-heap memory for series blocks and encoded responses; `0` means the default, with a warning. Under a " +
				"`memory.limit` below 768 MiB, the default is [smaller](../operate/sizing.md#fixed-costs).",
			setting: sizeSetting{&c.MaxBytes, 32 << 20, 1 << 40}},
		{Name: "reply_bytes", Default: "128MiB", Doc: "Part of `max_bytes` available for encoded responses; a response is cached the " +
			"second time the same request arrives. At least 32 MiB are used; `0` disables this cache. If it leaves nothing for " +
			"series blocks although `[memory]` bounds the history, the node warns and halves `max_bytes` between the two; " +
			"below 64 MiB, blocks get all of it. If `memory.limit` lowers the default of `max_bytes`, this default is half of that, " +
			"and `0` under a limit below 384 MiB.",
			setting: sizeSetting{&c.ReplyBytes, 0, 1 << 40}},
		{Name: "snapshot_path", Default: "", Doc: "File from which a restarted node warms its caches, if it was last written by a node " +
			"with the same data. It is only a hint and may be deleted. With `-db DIR` it is `DIR_snapshot.dat` unless `-set` overrides " +
			"it. Empty = none.",
			setting: textSetting{&c.SnapshotPath, false, "a file"}},
		{Name: "snapshot_interval", Default: "10m", ZeroIsDefault: true, Doc: "Time between writes of `snapshot_path`; a number without a unit is in minutes, and `0` " +
			"means the default, with a warning.",
			setting: timeSetting{&c.SnapshotInterval, "m", time.Second, 7 * 24 * time.Hour}},
	}
}

// Validate checks every value.
func (c *Cache) Validate() error { return checkBounds("cache", c.keys()) }

// Memory is [memory].
type Memory struct {
	Limit   int64 // bytes of the whole node or gateway; 0 = no limit
	History int64 // of these, for history on the heap; 0 = as much as Limit leaves
	Columns int64 // for columns that screens read often
}

func (m *Memory) keys() []Key {
	return []Key{
		{Name: "limit", Default: "0", Doc: "Memory limit of the whole node, including the program and `cache.max_bytes`, or of a gateway; " +
			"`0` = no limit. With the default caches a node needs at least 176 MiB, and a gateway 192 MiB. " +
			"Subjects and newest values must fit, or the node does not start; as much history as fits is kept in memory, and the " +
			"rest is read from the cache or from disk. It also sets GOMEMLIMIT, unless the environment does, and lowers the `max_` " +
			"limits of `[limits]` that apply across all connections until unread responses, requests and prepared queries fit.",
			setting: sizeSetting{&m.Limit, 0, 1 << 44}},
		{Name: "history", Default: "0", Doc: "Maximum report history on the heap, where queries read it directly; the rest is read from " +
			"the cache (`cache.max_bytes`) or from disk. `0` = as much as `limit` allows.",
			setting: sizeSetting{&m.History, 0, 1 << 44}},
		{Name: "columns", Default: "64MiB", Doc: "Memory for columns that screens read often, and for results of `yoy`, `ttm` and " +
			"similar functions; with a `limit`, at most a sixteenth of the memory available for data. If neither is set, the time " +
			"index may also grow with its tables, up to an eighth of the machine's or container's memory.",
			setting: sizeSetting{&m.Columns, 4 << 10, 1 << 44}},
	}
}

// Validate checks every value.
func (m *Memory) Validate() error { return checkBounds("memory", m.keys()) }

// Disk is [disk].
type Disk struct {
	Reserve  int64         // bytes; 0 = a 50th of the file system, at most 1 GiB
	SlowSync time.Duration // 0 = never

	ScrubEvery time.Duration // 0 = never
	ScrubRate  int64         // bytes a second
}

func (d *Disk) keys() []Key {
	return []Key{
		{Name: "reserve", Default: "0", Doc: "Free space on the file system of `server.data_dir` below which a node rejects writes and " +
			"transfers leadership, until 25 % more than this is free; reads continue. `0` = 2 % of the file system, at most 1 GiB. In " +
			"addition, up to 64 MiB are reserved in the file `BALLAST`, in case other programs fill the disk.",
			setting: sizeSetting{&d.Reserve, 0, 1 << 44}},
		{Name: "slow_sync", Default: "150ms", Doc: "A master whose disk takes this long for most of its syncs transfers leadership to a " +
			"voter with a faster disk; `0` = never.",
			setting: timeSetting{&d.SlowSync, "s", 0, time.Minute}},
		{Name: "scrub_every", Default: "24h", Doc: "Interval between scrubs, in which a node verifies the checksums of all its files. " +
			"Damaged data is logged and replaced from the other nodes. The first scrub starts within ten minutes; `0` = never.",
			setting: timeSetting{&d.ScrubEvery, "s", 0, 90 * 24 * time.Hour}},
		{Name: "scrub_rate", Default: "8MiB", Doc: "Bytes per second that a scrub reads. It pauses while requests are waiting or the " +
			"disk is slow.",
			setting: sizeSetting{&d.ScrubRate, 64 << 10, 1 << 40}},
	}
}

// Validate checks every value.
func (d *Disk) Validate() error { return checkBounds("disk", d.keys()) }

// Rate is the rate limit of one group of operations.
type Rate struct {
	PerSecond int // requests a second; 0 = no limit
	Burst     int // requests at once; 0 = as many as PerSecond
}

// RateLimit is [ratelimit]: a rate limit for each group of operations
// (docs/internals/spec/semantics.md, rule 25).
type RateLimit struct {
	Default, Snapshot, Period, Recent, Selection, Rows, Query Rate
}

func (r *RateLimit) keys() []Key {
	var keys []Key
	for _, g := range []struct {
		name, doc   string
		rate        *Rate
		limit, most string
	}{
		{"default", "Health, statistics and catalog.", &r.Default, "100", "50"},
		{"snapshot", "Snapshots and rankings.", &r.Snapshot, "0", "0"},
		{"period", "Period queries.", &r.Period, "0", "0"},
		{"recent", "Recent queries.", &r.Recent, "0", "0"},
		{"selection", "Selections, snapshot and period.", &r.Selection, "0", "0"},
		{"rows", "Saving, getting, deleting and searching rows.", &r.Rows, "0", "0"},
		{"query", "All other queries: screens, backtests, groups, explanations, lists of subjects and values, exports.", &r.Query, "0", "0"},
	} {
		keys = append(keys,
			Key{Name: g.name, Live: true, Default: g.limit, Doc: g.doc + " Requests per second; 0 = no limit.",
				setting: countSetting{&g.rate.PerSecond, 0, 1e9}},
			Key{Name: g.name + "_burst", Live: true, Default: g.most, Doc: "Burst size; 0 = same as `" + g.name + "`.",
				setting: countSetting{&g.rate.Burst, 0, 1e9}})
	}
	return keys
}

// Validate checks every value.
func (r *RateLimit) Validate() error { return checkBounds("ratelimit", r.keys()) }

// Breaker is [breaker].
type Breaker struct {
	Window         time.Duration
	Requests       int // of a window
	FailurePercent int
	Pause          time.Duration
	Probes         int
}

func (b *Breaker) keys() []Key {
	return []Key{
		{Name: "window", Default: "10s", Doc: "Period over which a breaker counts requests.",
			setting: timeSetting{&b.Window, "s", time.Second, time.Hour}},
		{Name: "requests", Default: "10", Doc: "Minimum number of requests in a window before the breaker can open.",
			setting: countSetting{&b.Requests, 1, maxSockets}},
		{Name: "failure_percent", Default: "50", Doc: "Percentage of failed requests that opens the breaker.",
			setting: countSetting{&b.FailurePercent, 1, 100}},
		{Name: "pause", Default: "30s", Doc: "How long an open breaker rejects requests.",
			setting: timeSetting{&b.Pause, "s", time.Millisecond, time.Hour}},
		{Name: "probes", Default: "5", Doc: "Number of trial requests allowed after the pause; if they succeed, the breaker closes.",
			setting: countSetting{&b.Probes, 1, 1000}},
	}
}

// Validate checks every value.
func (b *Breaker) Validate() error { return checkBounds("breaker", b.keys()) }
