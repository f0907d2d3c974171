package bench

import (
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// maxBurst bounds the requests that an open loop sends at once after a stall.
const maxBurst = 1_024

// open sends at the rate of the load, independently of the replies, and counts latency from the
// intended send time. One goroutine sends, this one reads.
func (w *worker) open(start time.Time) error {
	sent := make(chan int64, 1) // total of requests, once all are sent
	failed := make(chan error, 1)
	go func() {
		total, err := w.sendOnTime(start)
		if err != nil {
			failed <- err
		}
		sent <- total
	}()
	reader := newFrameReader(w.conn)
	total, got := int64(-1), int64(0)
	for total < 0 || got < total {
		select {
		case total = <-sent:
			w.record.late = w.late
			continue
		case err := <-failed:
			return err
		default:
		}
		w.conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
		if err := reader.more(); err != nil {
			var timeout net.Error
			if !errors.As(err, &timeout) || !timeout.Timeout() || errors.Is(err, os.ErrClosed) {
				return err
			}
			if total >= 0 && time.Since(start) > w.lastSent(start)+replyWait {
				return fmt.Errorf("%d of %d requests got no response within %s", total-got, total, replyWait)
			}
			continue
		}
		used, n, err := w.receive(reader.pending(), int64(time.Since(start)))
		if err != nil {
			return err
		}
		reader.consume(used)
		got += int64(n)
	}
	return nil
}

// lastSent returns the intended send time of the newest request.
func (w *worker) lastSent(start time.Time) time.Duration {
	if w.source.next == 0 {
		return 0
	}
	return time.Duration(atomic.LoadInt64(w.at(w.source.next - 1)))
}

// sendOnTime sends each request at its time, and all late ones at once.
func (w *worker) sendOnTime(start time.Time) (int64, error) {
	interval := float64(time.Second) * float64(w.run.load.Conns) / w.run.load.Rate
	start = start.Add(w.phase)
	var total int64
	var out []byte
	for {
		due := int64(math.Floor(float64(time.Since(start))/interval)) + 1 - total
		if due <= 0 {
			if w.run.stop.Load() {
				return total, nil
			}
			time.Sleep(time.Duration(float64(total)*interval) - time.Since(start))
			continue
		}
		w.late = max(w.late, time.Since(start)-time.Duration(float64(total)*interval))
		n := w.run.claim(int(min(due, maxBurst)))
		if n == 0 {
			return total, nil
		}
		out = out[:0]
		for range n {
			var id uint64
			out, id = w.source.append(out)
			atomic.StoreInt64(w.at(id), int64(w.phase)+int64(float64(total)*interval))
			total++
		}
		if _, err := w.conn.Write(out); err != nil {
			return total, err
		}
	}
}

// oneByOne drives an open loop of a sequential dialect. A connection sends the next request that is
// due when it has the reply to its last one. What no connection is free for waits, and its latency
// counts meanwhile.
func (r *run) oneByOne(start time.Time) error {
	due := make(chan time.Duration, maxBurst)
	record := r.newRecord()
	go func() {
		defer close(due)
		record.late = r.announce(start, due)
	}()
	err := r.each(func(w *worker, start time.Time) error { return w.takeDue(start, due) })(start)
	for range due { // all connections have failed, or there are none
		continue
	}
	return err
}

// announce passes on when each request is due, at that time, and returns by how much it was late at
// most.
func (r *run) announce(start time.Time, due chan<- time.Duration) (late time.Duration) {
	for n := 0; ; n++ {
		at := time.Duration(float64(n) * float64(time.Second) / r.load.Rate)
		time.Sleep(at - time.Since(start))
		if r.claim(1) == 0 {
			return late
		}
		late = max(late, time.Since(start)-at)
		due <- at
	}
}

// takeDue sends requests that are due, and waits for each reply.
func (w *worker) takeDue(start time.Time, due <-chan time.Duration) error {
	reader := newFrameReader(w.conn)
	var out []byte
	for at := range due {
		var id uint64
		out, id = w.source.append(out[:0])
		*w.at(id), w.inFlight = int64(at), 1
		if _, err := w.conn.Write(out); err != nil {
			return err
		}
		for w.inFlight > 0 {
			if _, err := w.hear(reader, start); err != nil {
				return err
			}
		}
	}
	return nil
}
