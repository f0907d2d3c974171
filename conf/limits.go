package conf

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Limits is [limits].
type Limits struct {
	MaxRequest       int64 // bytes of a native frame
	MaxReply         int64 // bytes of a native frame
	MaxBody          int64 // bytes of an HTTP request's body
	MaxConnections   int
	MaxInFlight      int   // requests of one connection
	MaxInFlightTotal int   // requests of all connections
	MaxInFlightBytes int64 // bytes of the requests of all connections
	MaxQueuedBytes   int64 // bytes of the replies of one connection
	MaxQueuedTotal   int64 // bytes of the replies of all connections
	MaxPrepared      int   // prepared queries of one connection
	MaxPreparedBytes int64 // bytes of the prepared queries of one connection
	MaxPreparedTotal int64 // bytes of the prepared queries of all connections
	MaxLongQueries   int   // 0 = not set
	ScreenCost       int   // docs/reference/queries.md, Cost
	PanelCost        int   // docs/reference/queries.md, Limits of panels
	MaxWait          time.Duration
	MaxQueueAge      time.Duration // 0 = any
	HelloTimeout     time.Duration
	HalfFrameTimeout time.Duration
	IdleTimeout      time.Duration // 0 = none
	HTTPReadTimeout  time.Duration
	HTTPWriteTimeout time.Duration
	HTTPIdleTimeout  time.Duration
	MaxWatches       int   // of one connection
	MaxWatchesTotal  int   // of all connections
	MaxWatchBytes    int64 // of the watched queries and their pages
	WatchInterval    time.Duration
	WatchHeartbeat   time.Duration
}

const (
	maxSockets = 1 << 20 // greatest limit on connections and requests in flight
	maxFrame   = 1 << 30 // greatest limit on a frame or body, in bytes
)

func (l *Limits) keys() []Key {
	return slices.Concat(l.sizeKeys(), l.timeKeys(), l.watchKeys())
}

func (l *Limits) sizeKeys() []Key {
	return []Key{
		{Name: "max_request", Default: formatSize(protocol.DefaultMaxRequest), Doc: "Maximum size of a native protocol request.",
			setting: sizeSetting{&l.MaxRequest, protocol.MaxHelloFrame, maxFrame}},
		{Name: "max_reply", Default: formatSize(protocol.DefaultMaxReply), Doc: "Maximum size of a native protocol response; a larger " +
			"one is replaced by an error.",
			setting: sizeSetting{&l.MaxReply, 64 << 10, maxFrame}},
		{Name: "max_body", Default: "1MiB", Doc: "Maximum size of an HTTP request body; a larger one gets 413.",
			setting: sizeSetting{&l.MaxBody, 1 << 10, maxFrame}},
		{Name: "max_connections", Default: "10000", Doc: "Maximum connections per listener.",
			setting: countSetting{&l.MaxConnections, 1, maxSockets}},
		{Name: "max_in_flight", Default: "1024", Doc: "Maximum requests in flight per native connection.",
			setting: countSetting{&l.MaxInFlight, 1, maxSockets}},
		{Name: "max_in_flight_total", Default: "16384", Doc: "Maximum requests in flight across all native connections.",
			setting: countSetting{&l.MaxInFlightTotal, 1, maxSockets}},
		{Name: "max_in_flight_bytes", Default: "256MiB", Doc: "Maximum memory for requests in flight and, per port, for partly received " +
			"requests; further requests get `overloaded` (503).",
			setting: sizeSetting{&l.MaxInFlightBytes, protocol.MaxHelloFrame, 1 << 40}},
		{Name: "max_queued_bytes", Default: "128MiB", Doc: "Maximum size of unread responses per native connection; at least twice " +
			"`max_reply`, so that one response can be sent while another waits. A connection that reaches it is closed.",
			setting: sizeSetting{&l.MaxQueuedBytes, 128 << 10, 1 << 40}},
		{Name: "max_queued_total", Default: "1GiB", Doc: "Maximum size of unread responses across all native connections.",
			setting: sizeSetting{&l.MaxQueuedTotal, 128 << 10, 1 << 40}},
		{Name: "max_prepared", Default: "256", Doc: "Maximum prepared queries per native connection; further ones are rejected.",
			setting: countSetting{&l.MaxPrepared, 1, maxSockets}},
		{Name: "max_prepared_bytes", Default: "4MiB", Doc: "Maximum memory for prepared queries per native connection.",
			setting: sizeSetting{&l.MaxPreparedBytes, 16 << 10, 1 << 40}},
		{Name: "max_prepared_total", Default: "256MiB", Doc: "Maximum memory for prepared queries across all native connections.",
			setting: sizeSetting{&l.MaxPreparedTotal, 16 << 10, 1 << 40}},
		{Name: "screen_cost", Default: "1000000000", Doc: "Maximum cost of a screen: its names, literals, operators and functions, " +
			"times the periods they read, times its subjects. A screen that costs more is rejected before it runs. See " +
			"[Cost](queries.md#cost) for how long a billion takes.",
			setting: countSetting{&l.ScreenCost, 1_000, 1<<31 - 1}},
		{Name: "panel_cost", Default: strconv.Itoa(min(20_000_000_000, math.MaxInt)), Doc: "Maximum cost of a [panel](queries.md#limits-of-panels) " +
			"over all its days, in the unit of `screen_cost`. A panel that costs more is rejected before it runs.",
			setting: countSetting{&l.PanelCost, 1_000, min(1_000_000_000_000_000, math.MaxInt)}},
		{Name: "max_long_queries", Default: "64", Doc: "Maximum long queries that compute or wait for their turn on a node; further ones " +
			"get `overloaded` (503). Short queries are not affected. If it is not set or `0`, and `max_queue_age` is 0, " +
			"further queries wait instead.", setting: countSetting{&l.MaxLongQueries, 0, 1_024}},
	}
}

func (l *Limits) timeKeys() []Key {
	const day = 24 * time.Hour
	return []Key{
		{Name: "hello_timeout", Default: "5s", Doc: "Timeout from connecting to the first native protocol frame.",
			setting: timeSetting{&l.HelloTimeout, "s", time.Millisecond, day}},
		{Name: "half_frame_timeout", Default: "10s", Doc: "Timeout from the first byte of a native frame to its last.",
			setting: timeSetting{&l.HalfFrameTimeout, "s", time.Millisecond, day}},
		{Name: "idle_timeout", Default: "10m", Doc: "A native connection that is idle for this long is closed; 0 = never.",
			setting: timeSetting{&l.IdleTimeout, "s", 0, 30 * day}},
		{Name: "max_wait", Default: "30s", Doc: "Timeout of a native request that must wait (a write, or a read of newer data) and has " +
			"no deadline of its own.",
			setting: timeSetting{&l.MaxWait, "s", time.Millisecond, day}},
		{Name: "max_queue_age", Default: "50ms", Doc: "How long a request may be queued under overload. One that would wait longer, or " +
			"past its deadline, is rejected immediately as overloaded (HTTP: 503 with `Retry-After`); a burst may wait 20 times as " +
			"long. 0 = never reject.",
			setting: timeSetting{&l.MaxQueueAge, "s", 0, day}},
		{Name: "http_read_timeout", Default: "5s", Doc: "Timeout from the first byte of an HTTP request to its last.",
			setting: timeSetting{&l.HTTPReadTimeout, "s", time.Millisecond, day}},
		{Name: "http_write_timeout", Default: "10s", Doc: "Timeout for a client to receive an HTTP response.",
			setting: timeSetting{&l.HTTPWriteTimeout, "s", time.Millisecond, day}},
		{Name: "http_idle_timeout", Default: "1m", Doc: "An HTTP connection that is idle for this long is closed.",
			setting: timeSetting{&l.HTTPIdleTimeout, "s", time.Millisecond, day}},
	}
}

// watchKeys accept 0 for their defaults, since a program that fills Limits itself may not set them.
func (l *Limits) watchKeys() []Key {
	return []Key{
		{Name: "max_watches", Default: "1024", Doc: "Maximum watches per native connection; `0` means the default.",
			setting: countSetting{&l.MaxWatches, 0, maxSockets}},
		{Name: "max_watches_total", Default: "65536", Doc: "Maximum watches of a node or gateway, native and over HTTP; `0` means the default.",
			setting: countSetting{&l.MaxWatchesTotal, 0, maxSockets}},
		{Name: "max_watch_bytes", Default: "256MiB", Doc: "Memory for watched queries and their pages, beyond which further queries " +
			"are rejected; `0` means the default.",
			setting: sizeSetting{&l.MaxWatchBytes, 0, 1 << 40}},
		{Name: "watch_interval", Default: "50ms", Doc: "A node evaluates a watched query at most once per interval; `0` means the default.",
			setting: timeSetting{&l.WatchInterval, "s", 0, time.Hour}},
		{Name: "watch_heartbeat", Default: "5s", Doc: "Time without an event after which a watch gets a heartbeat. A node notices a " +
			"new day within this time; `0` means the default.",
			setting: timeSetting{&l.WatchHeartbeat, "s", 0, time.Hour}},
	}
}

// Validate checks every value, and that no limit of a single request or connection exceeds the one
// for all.
func (l *Limits) Validate() error {
	if err := checkBounds("limits", l.keys()); err != nil {
		return err
	}
	for _, fit := range []struct {
		key, within     string
		value, capacity int64
		show            func(int64) string
	}{
		{"max_in_flight", "max_in_flight_total", int64(l.MaxInFlight), int64(l.MaxInFlightTotal), formatCount},
		{"max_request", "max_in_flight_bytes", l.MaxRequest, l.MaxInFlightBytes, formatSize},
		{"max_reply", "half of max_queued_bytes", l.MaxReply, l.MaxQueuedBytes / 2, formatSize},
		{"max_prepared_bytes", "max_prepared_total", l.MaxPreparedBytes, l.MaxPreparedTotal, formatSize},
		{"max_queued_bytes", "max_queued_total", l.MaxQueuedBytes, l.MaxQueuedTotal, formatSize},
	} {
		if fit.value > fit.capacity {
			return &Error{Section: "limits", Key: fit.key, Value: fit.show(fit.value),
				Err: fmt.Errorf("%w: expected at most %s, which is %s", ErrConflict, fit.within, fit.show(fit.capacity))}
		}
	}
	return nil
}

func formatCount(n int64) string { return strconv.FormatInt(n, 10) }
