package admission

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/internal/sys/priority"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Job is a request that a worker is to compute. Compute must not panic.
type Job interface{ Compute() }

// Workers are the workers of a process that has data, for whatever protocol a request comes by.
type Workers struct {
	// Warm answers from memory. A request that turns out to need the store goes on to Cold, so that
	// no disk holds up what memory can answer.
	Warm *Pool
	// Cold may read the store.
	Cold *Pool
}

// Close computes what is queued and ends the workers.
func (w Workers) Close() {
	w.Warm.Close()
	w.Cold.Close()
}

// Pool computes requests on a fixed number of workers, in the order in which they come. It is safe
// for concurrent use.
type Pool struct {
	gate    Gate
	workers int64
	room    int64

	waiting atomic.Int64
	took    atomic.Int64 // recent time of a request on a worker, ns

	unfinished atomic.Int64 // jobs that are queued or being computed
	needPlaces func()       // maxprocs.Need: jobs overlap or are long, and would hold up event loops

	detaches atomic.Uint64 // calls of Detach
	surplus  atomic.Int64  // workers that have been replaced, and are to end

	jobs    chan queued // has room for all that were admitted
	start   sync.Once   // starts the workers
	running sync.WaitGroup
	closing sync.RWMutex // held for reading while a job is queued
	closed  bool
}

type queued struct {
	job   Job
	since time.Time
}

// Options of a pool.
type Options struct {
	Workers int           // how many requests are computed at a time
	Room    int           // how many may wait
	MaxAge  time.Duration // for which a request may wait while the queue stands; 0 = any time
}

// NewPool returns a pool whose workers start with the first job.
func NewPool(o Options) *Pool {
	return &Pool{gate: newGate(o.MaxAge), workers: int64(o.Workers), room: int64(o.Room), jobs: make(chan queued, o.Room),
		needPlaces: maxprocs.Need}
}

// crowd is how many requests may wait for each worker however long they take. Without them the
// workers would be idle between requests.
const crowd = 2

// Enter reserves a place in the queue, or returns the error with which a request is refused. left
// is the time until its deadline; 0 = it has none. After nil the caller must call Do or Leave.
func (p *Pool) Enter(left time.Duration) error {
	ahead := p.waiting.Add(1) - 1
	if ahead == 0 {
		p.gate.Passed(0)
		return nil
	}
	wait := time.Duration(ahead * p.took.Load() / p.workers)
	if ahead < crowd*p.workers && (left == 0 || wait <= left) {
		return nil
	}
	err := p.gate.Admit(wait, left)
	if err == nil && ahead >= p.room {
		err = refusal(wait, "")
	}
	if err != nil {
		p.Leave()
	}
	return err
}

// Waiting returns how many requests wait for a worker.
func (p *Pool) Waiting() int { return int(p.waiting.Load()) }

// Stay reserves another place for a request whose job is being computed. It was admitted, and is
// not refused half-way. The caller must call Do or Leave.
func (p *Pool) Stay() { p.waiting.Add(1) }

// Leave gives the place of a request back that is not to be computed. A nil pool has none.
func (p *Pool) Leave() {
	if p != nil {
		p.waiting.Add(-1)
	}
}

// Do queues the job of a request that has entered. The error is that of a closed pool, which does
// not compute it.
func (p *Pool) Do(j Job) error {
	p.closing.RLock()
	defer p.closing.RUnlock()
	if p.closed {
		p.Leave()
		return errClosed
	}
	p.start.Do(func() {
		for range p.workers {
			p.running.Go(p.work)
		}
	})
	overlaps := p.unfinished.Add(1) > 1
	p.jobs <- queued{j, time.Now()}
	if overlaps {
		p.needPlaces()
	}
	return nil
}

var errClosed = protocol.Errorf(protocol.CodeUnavailable, "shutting down; try another node")

// Run is Do for a goroutine that waits until the request is computed. A panic of compute is its
// own. Without a pool the goroutine computes itself.
func (p *Pool) Run(compute func()) error {
	if p == nil {
		compute()
		return nil
	}
	c := call{compute, make(chan any, 1)}
	if err := p.Do(c); err != nil {
		return err
	}
	if panicked := <-c.done; panicked != nil {
		panic(panicked)
	}
	return nil
}

// call is the job of a goroutine that waits for it.
type call struct {
	compute func()
	done    chan any // gets what compute panicked with, or nil
}

// Compute implements Job.
func (c call) Compute() {
	defer func() { c.done <- recover() }()
	c.compute()
}

// longJob is the time from which a job needs a spare place in Go's scheduler even if it is the only
// one. Those of monitoring, such as STATS, take less.
const longJob = 5 * time.Millisecond

// work is the life of a worker.
func (p *Pool) work() {
	priority.Background()
	long := time.AfterFunc(longJob, p.needPlaces)
	long.Stop()
	for q := range p.jobs {
		began, detaches := time.Now(), p.detaches.Load()
		p.waiting.Add(-1)
		p.gate.Passed(began.Sub(q.since))
		long.Reset(longJob)
		q.job.Compute()
		long.Stop()
		p.unfinished.Add(-1)
		if p.detaches.Load() == detaches { // the time of a detached job says nothing about the queue
			p.note(time.Since(began))
		} else if p.retire() {
			return
		}
	}
}

// Detach starts a worker in place of one whose job takes long. That job must call Rejoin before it
// ends. A nil pool does nothing.
func (p *Pool) Detach() {
	if p != nil {
		p.detaches.Add(1)
		p.running.Go(p.work)
	}
}

// Rejoin undoes Detach: one worker ends after its job.
func (p *Pool) Rejoin() {
	if p != nil {
		p.surplus.Add(1)
	}
}

// retire reports whether the calling worker is one too many.
func (p *Pool) retire() bool {
	for n := p.surplus.Load(); n > 0; n = p.surplus.Load() {
		if p.surplus.CompareAndSwap(n, n-1) {
			return true
		}
	}
	return false
}

// note takes the time of a request into the average.
func (p *Pool) note(took time.Duration) {
	old := p.took.Load()
	if old == 0 {
		old = int64(took)
	}
	p.took.Store(old + (int64(took)-old)/16)
}

// Close computes what is queued and ends the workers.
func (p *Pool) Close() {
	p.closing.Lock()
	if !p.closed {
		p.closed = true
		close(p.jobs)
	}
	p.closing.Unlock()
	p.running.Wait()
}
