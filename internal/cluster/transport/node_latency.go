package transport

import (
	"math/bits"
	"sync/atomic"
	"time"
)

// latencyHistogram estimates the 99th percentile of the recent response times of one kind of read.
// Only times of at least minHedgeDelay matter for hedging, so only they are counted exactly. Faster
// responses are sampled, which spares most of them an atomic write.
type latencyHistogram struct {
	// fast is the estimated number of responses that took less than minHedgeDelay.
	fast   atomic.Uint32
	counts [latencyBuckets]atomic.Uint32
	// threshold is the latest result of p99, in nanoseconds. Only the hedger's goroutine uses it.
	threshold int64
}

const (
	// One in fastSampleRate fast responses is recorded, with that weight.
	fastSampleRate = 16
	// latencyUnit is the width of the first four buckets. The width doubles every four buckets.
	latencyUnit = minHedgeDelay / 4
	// latencyBuckets is enough buckets for response times of up to 20 s.
	latencyBuckets = 44
	// minLatencySamples is the number of responses from which the estimate is trusted.
	minLatencySamples = 100
)

// record counts n responses that arrived at the time now, and each took the given time. Both are in
// nanoseconds.
func (l *latencyHistogram) record(now, took int64, n uint32) {
	switch {
	case took >= int64(minHedgeDelay):
		l.counts[latencyBucket(took)].Add(n)
	case now%fastSampleRate == 0: // The clock's low bits serve as a random number.
		l.fast.Add(fastSampleRate * n)
	}
}

// latencyBucket returns the bucket of a response time in nanoseconds, which must be at least
// minHedgeDelay.
func latencyBucket(took int64) int {
	units := uint64(took) / uint64(latencyUnit)
	// The shift leaves the top three bits, a number from 4 to 7, which selects one of the four
	// buckets of equal width.
	doublings := bits.Len64(units) - 3
	return min(4*doublings+int(units>>doublings)-4, latencyBuckets-1)
}

// p99 returns the time within which 99 % of the responses arrived. The result is at least
// minHedgeDelay, or at least initialHedgeDelay while there are too few samples.
func (l *latencyHistogram) p99() time.Duration {
	total := l.fast.Load()
	for i := range l.counts {
		total += l.counts[i].Load()
	}
	floor := minHedgeDelay
	if total < minLatencySamples {
		floor = initialHedgeDelay
	}
	slower := uint32(0)
	for i := latencyBuckets - 1; i >= 0; i-- {
		slower += l.counts[i].Load()
		if slower > total/100 {
			bucketEnd := time.Duration(i%4+5) << (i / 4) * latencyUnit
			return max(floor, bucketEnd)
		}
	}
	return floor
}

// decay halves all counts, so that recent responses weigh more than old responses.
func (l *latencyHistogram) decay() {
	l.fast.Store(l.fast.Load() / 2)
	for i := range l.counts {
		if n := l.counts[i].Load(); n > 0 {
			l.counts[i].Store(n / 2)
		}
	}
}
