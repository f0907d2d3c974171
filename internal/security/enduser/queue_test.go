package enduser

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func enqueue(t *testing.T, u *User, n int) (tickets []*Ticket) {
	t.Helper()
	for range n {
		ticket, err := u.Enqueue()
		check(t, err)
		tickets = append(tickets, ticket)
	}
	return tickets
}

func TestAQueueHoldsABurstAndKeepsItsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := open(t)
		const running, burst = 2, 10
		tickets, started := enqueue(t, login(t, a, first, "ann"), running+burst), make(chan int, burst)
		_, err := login(t, a, first, "ann").Enqueue()
		if limit, ok := errors.AsType[*LimitError](err); !ok || limit.Limit != burst || limit.RetryAfter <= 0 {
			t.Errorf("beyond the burst, with another token: %v", err)
		}
		for name, want := range map[string]float64{"requests_running": running, "requests_waiting": burst, "rejections_queue": 1} {
			if stats := Stats(a, ""); !slices.Contains(stats, protocol.Stat{Name: "end_user_" + name, Number: want}) {
				t.Errorf("%s is not %v in %v", name, want, stats)
			}
		}
		tickets[5].Release() // a waiting request that leaves starts no other
		tickets = slices.Delete(tickets, 5, 6)
		for i := running; i < len(tickets); i++ {
			go func() {
				if tickets[i].Wait(func() error { return nil }) == nil {
					started <- i
				}
			}()
		}
		for i, ticket := range tickets {
			ticket.Release()
			if synctest.Wait(); i+running < len(tickets) && (len(started) != 1 || <-started != i+running) {
				t.Fatalf("the end of request %d did not start exactly request %d", i, i+running)
			}
		}
		if running, waiting := a.accounts.running.Load(), a.accounts.waiting.Load(); running != 0 || waiting != 0 {
			t.Errorf("%d requests still run and %d wait", running, waiting)
		}
	})
}

func TestAWaitingRequestIsCheckedAgain(t *testing.T) {
	for want, meanwhile := range map[string]func(u *User, earlier *Ticket) (unwanted error){
		"rows per minute":    func(u *User, earlier *Ticket) error { u.CountRows(100); earlier.Release(); return nil },
		"expired":            func(_ *User, earlier *Ticket) error { time.Sleep(time.Hour); earlier.Release(); return nil },
		"EOF":                func(_ *User, earlier *Ticket) error { earlier.Release(); return io.EOF },
		"closed pipe":        func(*User, *Ticket) error { return io.ErrClosedPipe },
		"10000 milliseconds": func(*User, *Ticket) error { return nil },
	} {
		synctest.Test(t, func(t *testing.T) {
			ann := login(t, open(t), first, "ann")
			tickets := enqueue(t, ann, 3)
			unwanted := meanwhile(ann, tickets[0])
			if err := tickets[2].Wait(func() error { return unwanted }); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}
