package watch

import (
	"cmp"
	"slices"
	"time"
)

const (
	// slowestUpdate is the longest time between two updates of a page that keeps changing.
	slowestUpdate = time.Second
	// maxPause is how long a job may be postponed. The rest of slowestUpdate is for the queue.
	maxPause = 850 * time.Millisecond
	// burst is how far ahead the pacer hands out its share, so that a short peak is not slowed.
	burst = 100 * time.Millisecond
	// maxCheapList is the most that a list may cost for each update, and still count as cheap.
	maxCheapList = 250 * time.Microsecond
)

// pacer keeps watches to about half of the processors, so that requests have the other half. In
// each interval it chooses which of the due jobs run, by the time that their feeds took last. Cheap
// jobs always run, and so do jobs that have waited for maxPause. The other jobs share the time that
// is left, so a page is updated less often the more it costs.
//
// The mutex of the Evaluator guards it. Times count from Evaluator.epoch.
type pacer struct {
	interval   time.Duration
	processors int

	feeds int
	// unfinished is the estimated processor time of the admitted jobs that have not finished.
	unfinished time.Duration
	// booked is a leaky bucket of processor time. Admitted jobs fill it, and it drains at the rate
	// of half of the processors.
	booked  time.Duration
	drained time.Duration // when booked was last brought up to date
	// spreading means that the admitted jobs fit into the share, although more jobs are due.
	spreading bool

	candidates []candidate // choose reuses this memory.
}

// pace is what a pacer knows about one feed.
type pace struct {
	cost     time.Duration // the feed's part of the time of its last job
	reserved time.Duration // the feed's part of pacer.unfinished
	since    time.Duration // when its pause began
	awaited  bool          // a new watcher waits for its next page
}

// touch notes that a write has made the page out of date. A page that was current for a long time
// is not overdue at once, or each write after a quiet period would occupy all processors.
func (p *pace) touch(now time.Duration) {
	if now-p.since >= slowestUpdate {
		p.since = now
	}
}

// candidate is a job that is due.
type candidate struct {
	job           *job
	cost, perFeed time.Duration
	paused        time.Duration // the longest pause of its feeds
	awaited       bool
}

func newCandidate(j *job, now time.Duration) candidate {
	c := candidate{job: j}
	for _, f := range j.feeds {
		c.cost += f.pace.cost
		c.paused = max(c.paused, now-f.pace.since)
		c.awaited = c.awaited || f.pace.awaited
	}
	c.perFeed = c.cost / time.Duration(len(j.feeds))
	return c
}

// urgency grows with the pause of a job, and grows faster for a cheaper job.
func (c candidate) urgency() float64 { return float64(c.paused) / float64(c.perFeed+1) }

// share returns the processor time that watches may use in some time.
func (p *pacer) share(of time.Duration) time.Duration { return of * time.Duration(p.processors) / 2 }

// runners returns how many jobs may run at a time. While the work can be spread over half of the
// processors, a request never finds all of them busy with watches.
func (p *pacer) runners() int {
	if p.spreading {
		return (p.processors + 1) / 2
	}
	return p.processors
}

// choose divides the due jobs into those that run now, in their order, and those that wait.
func (p *pacer) choose(due []*job, now time.Duration) (admitted, postponed []*job) {
	p.drain(now)
	cheapScreen, cheapList := p.cheapCosts(due)
	optional := p.candidates[:0]
	for _, j := range due {
		c := newCandidate(j, now)
		if c.perFeed <= cheapScreen || j.hasLists() && c.perFeed <= cheapList || c.awaited {
			admitted = append(admitted, p.admit(c, laterPages, now))
		} else if c.paused+p.interval > maxPause {
			admitted = append(admitted, p.admit(c, expensivePages, now))
		} else {
			optional = append(optional, c)
		}
	}
	allowance := p.share(max(p.interval, burst))
	if p.booked < allowance {
		slices.SortStableFunc(optional, func(a, b candidate) int { return cmp.Compare(b.urgency(), a.urgency()) })
	}
	for _, c := range optional {
		if p.booked < allowance {
			admitted = append(admitted, p.admit(c, expensivePages, now))
		} else {
			postponed = append(postponed, c.job)
		}
	}
	clear(optional)
	p.candidates = optional
	p.spreading = len(postponed) > 0 && p.unfinished <= 2*allowance
	return admitted, postponed
}

// drain brings the bucket up to date. It never holds less than the work that is still to be done,
// so that the queue stays short if jobs take longer than estimated. Its upper bound lets pages
// speed up within a second after an overload.
func (p *pacer) drain(now time.Duration) {
	left := p.booked - p.share(min(now-p.drained, slowestUpdate))
	p.booked = min(max(left, p.unfinished), p.share(slowestUpdate))
	p.drained = now
}

// cheapCosts returns the costs up to which a feed keeps its interval. Any feed does so if the share
// would suffice for all feeds at its cost. Lists are compared only with each other, so that no
// number of screens slows them.
func (p *pacer) cheapCosts(due []*job) (screen, list time.Duration) {
	listJobs := 0
	for _, j := range due {
		if j.hasLists() {
			listJobs++
		}
	}
	share := p.share(p.interval)
	return share / time.Duration(max(p.feeds, 1)), min(share/time.Duration(max(listJobs, 1)), maxCheapList)
}

// admit books the time of a job, and returns the job.
func (p *pacer) admit(c candidate, kind int, now time.Duration) *job {
	c.job.kind = kind
	p.booked += c.cost
	p.unfinished += c.cost
	for _, f := range c.job.feeds {
		f.pace = pace{cost: f.pace.cost, reserved: f.pace.cost, since: now}
	}
	return c.job
}

// finish notes the time that a job took.
func (p *pacer) finish(j *job, took time.Duration) {
	for _, f := range j.feeds {
		p.release(f)
		// The first page of a list has a query of its own, which costs far more than its part of a
		// batch will.
		if j.kind != firstPages || len(f.subjects) == 0 {
			f.pace.cost = took / time.Duration(len(j.feeds))
		}
	}
}

// add begins to pace a feed.
func (p *pacer) add(f *followed, now time.Duration) {
	p.feeds++
	f.pace.since = now
}

// remove forgets a feed that has ended.
func (p *pacer) remove(f *followed) {
	p.feeds--
	p.release(f)
}

func (p *pacer) release(f *followed) {
	p.unfinished -= f.pace.reserved
	f.pace.reserved = 0
}
