package daemon

import (
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
)

// NativeLimits returns the limits of the native protocol.
func NativeLimits(l *conf.Limits) wire.Limits {
	return wire.Limits{
		MaxRequest: int(l.MaxRequest), MaxReply: int(l.MaxReply), MaxConns: l.MaxConnections,
		MaxInFlight: l.MaxInFlight, MaxInFlightTotal: l.MaxInFlightTotal, MaxInFlightBytes: int(l.MaxInFlightBytes),
		MaxQueuedBytes: int(l.MaxQueuedBytes), MaxQueuedTotal: int(l.MaxQueuedTotal),
		MaxPrepared: l.MaxPrepared, MaxPreparedBytes: int(l.MaxPreparedBytes), MaxPreparedTotal: int(l.MaxPreparedTotal),
		HelloTimeout: l.HelloTimeout, FrameTimeout: l.HalfFrameTimeout, IdleTimeout: OrNever(l.IdleTimeout),
		MaxWait: l.MaxWait, MaxQueueAge: l.MaxQueueAge,
		MaxWatches: l.MaxWatches, MaxWatchesTotal: l.MaxWatchesTotal, MaxWatchBytes: int(l.MaxWatchBytes),
		WatchInterval: l.WatchInterval, WatchHeartbeat: l.WatchHeartbeat,
	}
}

// BreakerOptions returns the options of circuit breakers.
func BreakerOptions(b *conf.Breaker) *breaker.Options {
	return &breaker.Options{
		Window: b.Window, MinRequests: b.Requests, FailurePercent: b.FailurePercent, Pause: b.Pause, Probes: b.Probes,
	}
}

// JSONOptions returns the options of the JSON endpoints.
func JSONOptions(c *conf.Config, log *slog.Logger) httpcompat.Options {
	return httpcompat.Options{
		Rates: httpcompat.Rates{
			Default: rateOf(c.RateLimit.Default), Snapshot: rateOf(c.RateLimit.Snapshot), Period: rateOf(c.RateLimit.Period),
			Recent: rateOf(c.RateLimit.Recent), Selection: rateOf(c.RateLimit.Selection), Rows: rateOf(c.RateLimit.Rows),
			Query: rateOf(c.RateLimit.Query),
		},
		Memo: jsonMemo, Breaker: BreakerOptions(&c.Breaker), Logger: log, AccessLog: c.Log.AccessLog, Insecure: c.Server.Insecure,
		Browsers: browsers(c),
		MaxBody:  int(c.Limits.MaxBody), MaxInput: int(max(c.Limits.MaxInFlightBytes, 2*c.Limits.MaxBody)), MaxConnections: c.Limits.MaxConnections, ReadTimeout: c.Limits.HTTPReadTimeout,
		WriteTimeout: c.Limits.HTTPWriteTimeout, IdleTimeout: c.Limits.HTTPIdleTimeout,
	}
}

// changeJSON applies a reloaded configuration to the JSON endpoints.
func changeJSON(s *httpcompat.Server, c *conf.Config, log *slog.Logger) {
	o := JSONOptions(c, log)
	if err := s.Handler().Change(o.Changeable()); err != nil {
		log.Error("cannot apply the configuration to the JSON endpoints", "error", err)
	}
}

// jsonMemo is the number of subjects that a program caches encoded as JSON, about 25 MB at most.
const jsonMemo = 1 << 16

// rateOf converts a rate limit. In the configuration 0 means no limit.
func rateOf(r conf.Rate) httpcompat.Rate {
	if r.PerSecond == 0 {
		return httpcompat.Rate{PerSecond: httpcompat.NoLimit}
	}
	return httpcompat.Rate{PerSecond: float64(r.PerSecond), Burst: r.Burst}
}

// OrNever converts a time of which the configuration says 0 for "never"; the options have a
// negative one.
func OrNever(d time.Duration) time.Duration {
	if d == 0 {
		return -1
	}
	return d
}

// OrNone converts a size of which the configuration says 0 for "none"; the options have a negative
// one.
func OrNone(bytes int64) int {
	if bytes == 0 {
		return -1
	}
	return int(bytes)
}
