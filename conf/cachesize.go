package conf

import "strings"

// Under a small memory limit, the default of cache.max_bytes grows in steps. A cache allocates
// multiples of 32 MiB, and a step adds that much to each of the two caches. The smallest limits
// have room only for the block cache.
const (
	cacheStep      = 64 << 20  // bytes of both caches
	limitPerStep   = 128 << 20 // bytes of memory.limit
	freeSteps      = 2         // steps of the limit that add nothing to the caches
	fullCaches     = 256 << 20 // bytes; the default of cache.max_bytes without a limit
	leastBlockSize = 32 << 20  // bytes of the block cache
)

// byLimit ends the source of a size that follows memory.limit.
const byLimit = " (by memory.limit)"

// cachesFor returns the bytes of both caches that suit a memory limit.
func cachesFor(limit int64) int64 {
	return max(cacheStep*(limit/limitPerStep-freeSteps), leastBlockSize)
}

// repliesOf returns the default part of both caches that is for responses.
func repliesOf(caches int64) int64 { return min(caches/2, caches-leastBlockSize) }

// CacheAt returns the [cache] section that the configuration would have if memory.limit were raised
// to limit bytes. Only the sizes that follow the limit differ from c.Cache.
func (c *Config) CacheAt(limit int64) Cache {
	cache := c.Cache
	if strings.HasSuffix(c.origins["cache.max_bytes"].source, byLimit) {
		cache.MaxBytes = max(cache.MaxBytes, min(cachesFor(limit), fullCaches))
	}
	if strings.HasSuffix(c.origins["cache.reply_bytes"].source, byLimit) {
		cache.ReplyBytes = repliesOf(cache.MaxBytes)
	}
	return cache
}

// deriveCaches lowers the defaults of a node's caches to suit memory.limit. Sizes that are set stay
// as they are.
func (c *Config) deriveCaches() {
	from, given := c.given("cache.max_bytes")
	if c.Memory.Limit == 0 || c.Server.Mode == Gateway || given && !from.zero {
		return
	}
	total := cachesFor(c.Memory.Limit)
	_, repliesGiven := c.given("cache.reply_bytes")
	if repliesGiven {
		total = max(total, c.Cache.ReplyBytes+leastBlockSize)
	}
	if total >= c.Cache.MaxBytes {
		return
	}
	from = c.origins["memory.limit"]
	derived := origin{source: from.source + byLimit, shown: "by memory.limit, " + from.shown}
	c.Cache.MaxBytes, c.origins["cache.max_bytes"] = total, derived
	if !repliesGiven {
		c.Cache.ReplyBytes, c.origins["cache.reply_bytes"] = repliesOf(total), derived
	}
}
