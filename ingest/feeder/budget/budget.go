// Package budget limits the share of the time for which polls keep their source busy.
//
// The duration of each query becomes a debt of its feed, which polls again once that is repaid. The
// share of the passing time repays debts, in equal parts for all feeds that have any. So the wait
// of a feed is proportional to its own queries, however slow those of the others are.
package budget

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Share is a percentage of the time; 0 = no limit. It is the value of a flag.
type Share float64

// Set reads a text such as 10%.
func (s *Share) Set(text string) error {
	number, marked := strings.CutSuffix(text, "%")
	percent, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if valid := percent >= 0.1 && percent <= 100; err != nil || !marked || !valid {
		return errors.New("expected a " + s.Type())
	}
	*s = Share(percent)
	return nil
}

// Type describes the valid texts.
func (s *Share) Type() string { return "percentage from 0.1% to 100%" }

func (s *Share) String() string {
	if *s == 0 {
		return ""
	}
	return strconv.FormatFloat(float64(*s), 'f', -1, 64) + "%"
}

// Budget has the debts of the feeds of one source. nil = no limit.
type Budget struct {
	rate float64 // of repayment

	mutex  sync.Mutex
	debts  map[string]time.Duration // all are positive
	repaid time.Time
}

// New returns a budget without debts.
func New(s Share) *Budget {
	if s == 0 {
		return nil
	}
	return &Budget{rate: float64(s) / 100, debts: map[string]time.Duration{}, repaid: time.Now()}
}

// repay divides the share of the time since its last call among the debts.
func (b *Budget) repay() {
	now := time.Now()
	funds := time.Duration(b.rate * float64(now.Sub(b.repaid)))
	b.repaid = now
	for len(b.debts) > 0 && funds >= time.Duration(len(b.debts)) {
		part := funds / time.Duration(len(b.debts))
		for name, debt := range b.debts {
			funds -= min(part, debt)
			b.debts[name] -= part
			if debt <= part {
				delete(b.debts, name)
			}
		}
	}
}

// Account is the part of one feed in a budget.
type Account struct {
	budget *Budget
	name   string
}

// Account returns the account with a name.
func (b *Budget) Account(name string) Account { return Account{b, name} }

// Charge adds the duration of a query to the debt.
func (a Account) Charge(busy time.Duration) {
	b := a.budget
	if b == nil || busy <= 0 {
		return
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.repay()
	b.debts[a.name] += busy
}

// Wait returns the time until the debt is repaid, unless other feeds are charged meanwhile.
func (a Account) Wait() time.Duration {
	b := a.budget
	if b == nil {
		return 0
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.repay()
	var funds time.Duration
	for _, debt := range b.debts {
		funds += min(debt, b.debts[a.name])
	}
	return time.Duration(float64(funds) / b.rate)
}

// Await waits until the debt is repaid.
func (a Account) Await(ctx context.Context) error {
	for wait := a.Wait(); wait > 0; wait = a.Wait() {
		if err := pause.For(ctx, max(wait, time.Millisecond)); err != nil {
			return err
		}
	}
	return nil
}
