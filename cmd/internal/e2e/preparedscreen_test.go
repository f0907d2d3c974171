package e2e_test

import (
	"context"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// askingScreen is a prepared screen of the SDK without its context.
type askingScreen struct {
	*client.PreparedScreen
	before func() // each execution
}

func (a askingScreen) Execute(c *protocol.ScreenChange, r *protocol.ScreenResult) error {
	a.before()
	return a.PreparedScreen.Execute(context.Background(), c, r)
}

func (a askingScreen) Backtest(c *protocol.ScreenChange, r *protocol.ScreenResult, each func() error) error {
	a.before()
	for date, err := range a.ExecuteAtDates(context.Background(), c) {
		if err != nil {
			return err
		}
		*r = *date
		if err := each(); err != nil {
			return err
		}
	}
	return nil
}

func (w *wiredPreparer) PrepareScreen(q *protocol.Screen) (oracletest.PreparedScreen, error) {
	p, err := w.client.PrepareScreen(context.Background(), q)
	if err != nil {
		return nil, err
	}
	return askingScreen{p, w.cut}, nil
}

// TestPreparedScreensAreThoseOfTheOracle prepares a screen of the shape of each that is asked, and
// executes it with the constants and dates of that: at a node, over connections that break in
// between, and through a gateway.
func TestPreparedScreensAreThoseOfTheOracle(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		open     func() oracletest.Target
		cutEvery int
	}{
		"a node":                 {openWired, 0},
		"connections that break": {openWired, 7},
		"a gateway, with breaks": {openPassed, 11},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			failure := oracletest.ExamplesOfScreens(6, func() oracletest.Target {
				return oracletest.PreparingScreens(preparerOf(c.open().(*wired), c.cutEvery).(oracletest.ScreenPreparer))
			})
			if failure != "" {
				t.Error(failure)
			}
		})
	}
}
