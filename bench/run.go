package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

// Run drives a load and returns its outcome. Failed requests are counted; the error says that the
// load could not be driven at all, or that a connection broke.
func Run(ctx context.Context, l Load) (*Outcome, error) {
	r, err := newRun(ctx, l)
	if err != nil {
		return nil, err
	}
	defer r.close()
	return r.drive(ctx)
}

// newRun returns a run that is connected, and whose requests are made as far as the load says.
func newRun(ctx context.Context, l Load) (*run, error) {
	if err := l.Validate(); err != nil {
		return nil, err
	}
	l = l.withDefaults()
	r := &run{load: &l, quota: int64(l.Requests)}
	if err := r.connect(ctx); err != nil {
		r.close()
		return nil, err
	}
	r.prepare()
	return r, nil
}

// run is a load that is being driven.
type run struct {
	load    *Load
	quota   int64 // requests that may be sent in all; 0 = no limit
	sent    atomic.Int64
	done    atomic.Int64
	stop    atomic.Bool
	workers []*worker
	records []*record // one for each goroutine that reads replies
}

// replyWait bounds how long a connection waits for any reply before the run fails.
const replyWait = 30 * time.Second

func (r *run) connect(ctx context.Context) error {
	for i := range r.load.Conns {
		address := r.load.Addresses[i%len(r.load.Addresses)]
		d := r.load.dialect(address)
		c, err := dial(ctx, address, d)
		if err != nil {
			return err
		}
		phase := time.Duration(0)
		if r.load.Rate > 0 {
			phase = time.Duration(float64(i) * float64(time.Second) / r.load.Rate)
		}
		r.workers = append(r.workers, &worker{
			phase: phase,
			run:   r, address: address, conn: c, dialect: d,
			source: r.newSource(address, d), started: make([]int64, r.load.ids()),
		})
	}
	return nil
}

// newSource returns the source of a new connection. Requests that repeat are made once for all
// connections to an address. These begin at different ones, so that a request returns only after
// about all others.
func (r *run) newSource(a Address, d Dialect) *source {
	if r.load.Repeat > 0 {
		for _, w := range r.workers {
			if w.address == a {
				first := len(r.workers) * r.load.Repeat / r.load.Conns
				return &source{dialect: d, repeat: w.source.repeat, first: uint64(first)}
			}
		}
	}
	return newSource(r.load, d)
}

func (r *run) close() {
	for _, w := range r.workers {
		w.conn.Close()
	}
}

func (r *run) drive(ctx context.Context) (*Outcome, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	work, end, err := r.ready()
	if err != nil {
		return nil, err
	}
	defer end()
	if r.load.Duration > 0 {
		timer := time.AfterFunc(r.load.Duration, func() { r.stop.Store(true) })
		defer timer.Stop()
	}
	context.AfterFunc(ctx, func() { r.stop.Store(true) })
	finished := make(chan struct{})
	go r.report(finished)
	server, own := processCPU(r.load.ServerPID), processCPU(os.Getpid())
	start := time.Now()
	err = work(start)
	o := Outcome{Elapsed: time.Since(start), ClientCPU: processCPU(os.Getpid()) - own}
	time.Sleep(r.load.Settle)
	o.ServerCPU = processCPU(r.load.ServerPID) - server
	close(finished)
	if err != nil {
		return nil, err
	}
	r.complete(&o)
	return &o, nil
}

// ready returns a function that drives the load, and one that must be called afterwards.
func (r *run) ready() (work func(start time.Time) error, end func(), err error) {
	if !r.load.Addresses[0].encrypted() { // a poller knows no TLS
		if work, end, err = r.poll(); work != nil || err != nil {
			return work, end, err
		}
	}
	if _, alone := r.workers[0].dialect.(sequential); alone && r.load.Rate > 0 {
		return r.oneByOne, func() {}, nil
	}
	if r.load.Rate > 0 {
		return r.each((*worker).open), func() {}, nil
	}
	return r.each((*worker).closed), func() {}, nil
}

// each returns a function that runs all workers, each on a goroutine.
func (r *run) each(work func(w *worker, start time.Time) error) func(start time.Time) error {
	return func(start time.Time) error {
		var wg sync.WaitGroup
		for _, w := range r.workers {
			w.record = r.newRecord()
			wg.Go(func() {
				if err := work(w, start); err != nil {
					w.fail(err)
				}
			})
		}
		wg.Wait()
		return r.failure()
	}
}

// newRecord returns a new record of the run.
func (r *run) newRecord() *record {
	one := newRecord()
	r.records = append(r.records, one)
	return one
}

// failure returns the errors of the workers. The caller must wait for them first.
func (r *run) failure() error {
	var errs []error
	for _, w := range r.workers {
		errs = append(errs, w.err)
	}
	return errors.Join(errs...)
}

// processCPU returns the CPU time of a process so far; 0 = unknown.
func processCPU(pid int) time.Duration {
	if pid == 0 {
		return 0
	}
	used, err := ProcessCPU(pid)
	if err != nil {
		return 0
	}
	return used
}

// readySlack: of requests encoded in advance, a connection may send 1/readySlack more than its
// share.
const readySlack = 4

// prepare encodes the requests in advance if the load says so. Connections that are answered faster
// send more than their share; requests beyond the slack are encoded while the clock runs.
func (r *run) prepare() {
	if !r.load.Ready || r.load.Requests == 0 {
		return
	}
	share := r.load.Requests/r.load.Conns + r.load.Pipeline
	memory := cmp.Or(r.load.Memory, new(Memory)).of(len(r.workers))
	var wg sync.WaitGroup
	for i, w := range r.workers {
		wg.Go(func() {
			w.source.prepare(share+share/readySlack, &memory[i])
			clear(w.started) // so that its pages are not first touched while the clock runs
		})
	}
	wg.Wait()
	if r.load.Memory == nil {
		runtime.GC() // so that garbage of earlier runs is not collected while the clock runs
	} else {
		debug.FreeOSMemory() // which collects too: nor is it given back to the system meanwhile
	}
}

// report calls Progress until the run ends.
func (r *run) report(finished chan struct{}) {
	if r.load.Progress == nil {
		return
	}
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			r.load.Progress(int(r.done.Load()))
		case <-finished:
			return
		}
	}
}

// claim returns how many of n requests may be sent.
func (r *run) claim(n int) int {
	if r.stop.Load() {
		return 0
	}
	if r.quota == 0 {
		return n
	}
	if over := r.sent.Add(int64(n)) - r.quota; over > 0 {
		n = max(0, n-int(over))
	}
	return n
}

// worker drives one connection.
type worker struct {
	run      *run
	address  Address
	conn     net.Conn
	dialect  Dialect
	source   *source
	phase    time.Duration // of an open loop: the connections take turns
	inFlight int
	late     time.Duration // of an open loop: the longest time by which it sent too late
	err      error         // the reason of its failure
	started  []int64       // nanoseconds from the start of the run, by the lowest bits of the request id
	record   *record       // of the goroutine that reads the connection
}

// startRing is the greatest distance between the ids of two requests in flight on a connection, a
// power of two.
const startRing = 1 << 14

// ids returns the number of requests of a connection whose start is recorded.
func (l *Load) ids() int {
	if l.Pipeline == 1 && l.Rate == 0 {
		return 1
	}
	return startRing
}

// at returns the place for the start of a request.
func (w *worker) at(id uint64) *int64 { return &w.started[id&uint64(len(w.started)-1)] }

// closed keeps the configured number of requests in flight: it sends a new request for each reply,
// with one write for all replies of one read.
func (w *worker) closed(start time.Time) error {
	reader := newFrameReader(w.conn)
	if err := w.send(w.conn, w.run.load.Pipeline, start); err != nil {
		return err
	}
	for w.inFlight > 0 {
		n, err := w.hear(reader, start)
		if err == nil {
			err = w.send(w.conn, n, start)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hear reads once, and returns how many replies are complete with that.
func (w *worker) hear(reader *frameReader, start time.Time) (replies int, err error) {
	w.conn.SetReadDeadline(time.Now().Add(replyWait))
	if err := reader.more(); err != nil {
		return 0, fmt.Errorf("%d requests in flight: %w", w.inFlight, err)
	}
	used, n, err := w.receive(reader.pending(), int64(time.Since(start)))
	reader.consume(used)
	return n, err
}

// fail records why a worker cannot continue, and stops all workers.
func (w *worker) fail(err error) {
	w.err = fmt.Errorf("%s: %w", w.address, err)
	w.run.stop.Store(true)
}

// send writes up to n new requests at once.
func (w *worker) send(to io.Writer, n int, start time.Time) error {
	n = w.run.claim(n)
	if n == 0 {
		return nil
	}
	first := w.source.next
	requests := w.source.batch(n)
	now := int64(time.Since(start))
	for id := first; id < w.source.next; id++ {
		*w.at(id) = now
	}
	w.inFlight += n
	_, err := to.Write(requests)
	return err
}

// refused reports whether the server refused the last request because it had too much to do.
func (w *worker) refused() bool {
	d, tells := w.dialect.(interface{ Refused() bool })
	return tells && d.Refused()
}

// receive handles all complete replies at the start of pending, and returns their size and number.
func (w *worker) receive(pending []byte, now int64) (used, n int, err error) {
	for {
		size, id, ok, err := w.dialect.Reply(pending[used:])
		if err != nil {
			return used, n, err
		}
		if size == 0 {
			w.answered(n)
			return used, n, nil
		}
		w.note(size, id, ok, now)
		used += size
		n++
	}
}

// note records a reply that was complete at now.
func (w *worker) note(size int, id uint64, ok bool, now int64) {
	if took := now - atomic.LoadInt64(w.at(id)); !ok && w.refused() {
		w.record.refuse(took)
	} else {
		w.record.add(took, ok)
		if span := w.run.load.Duration; ok && now <= int64(span) {
			w.record.timely++
		}
	}
	w.record.bytes += int64(size)
}

// answered takes n requests from those in flight.
func (w *worker) answered(n int) {
	w.inFlight -= n
	w.run.done.Add(int64(n))
}
