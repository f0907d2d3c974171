package conf

import "fmt"

// Under a small memory limit, the default of cache.max_bytes grows in steps. A cache allocates
// multiples of 32 MiB, and a step adds that much to each of the two caches.
const (
	cacheStep      = 64 << 20  // bytes of both caches
	limitPerStep   = 128 << 20 // bytes of memory.limit
	freeSteps      = 2         // steps of the limit that add nothing to the caches
	leastBlockSize = 32 << 20  // bytes of the block cache
)

// deriveCaches lowers the defaults of a node's caches to suit memory.limit. Sizes that are set stay
// as they are.
func (c *Config) deriveCaches() {
	from, given := c.given("cache.max_bytes")
	if c.Memory.Limit == 0 || c.Server.Mode == Gateway || given && !from.zero {
		return
	}
	total := cacheStep * max(c.Memory.Limit/limitPerStep-freeSteps, 1)
	_, repliesGiven := c.given("cache.reply_bytes")
	if repliesGiven {
		total = max(total, c.Cache.ReplyBytes+leastBlockSize)
	}
	if total >= c.Cache.MaxBytes {
		return
	}
	from = c.origins["memory.limit"]
	derived := origin{source: fmt.Sprintf("%s (by memory.limit)", from.source), shown: "by memory.limit, " + from.shown}
	c.Cache.MaxBytes, c.origins["cache.max_bytes"] = total, derived
	if !repliesGiven {
		c.Cache.ReplyBytes, c.origins["cache.reply_bytes"] = total/2, derived
	}
}
