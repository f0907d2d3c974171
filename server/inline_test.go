package server

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestInlineAnswersAreTheNodesAnswers(t *testing.T) {
	n, _ := startNode(t, memory())
	answered := 0
	for kind, q := range coldQueries() { // the history is in memory here
		var want, got protocol.Result
		switch err := n.Inline().Query(t.Context(), q, &got); {
		case errors.Is(err, ErrWouldBlock):
			continue
		case err != nil:
			t.Fatalf("%s: %v", kind, err)
		}
		answered++
		if err := n.Query(t.Context(), q, &want); err != nil {
			t.Fatalf("%s: %v", kind, err)
		}
		if diff := oracle.Diff(&want, &got); diff != "" {
			t.Errorf("%s: %s", kind, diff)
		}
	}
	if answered < 4 {
		t.Errorf("%d kinds of queries are answered inline", answered)
	}
}

func TestInlineRefusesWhatNeedsTheStoreOrTakesLong(t *testing.T) {
	o := memory()
	o.Engine.HistoryBytes = 1
	n, _ := startNode(t, o)
	queries := coldQueries()
	for _, kind := range []string{"topic", "period", "select snapshot", "select period"} { // others may see newest reports only
		var r protocol.Result
		if err := n.Inline().Query(t.Context(), queries[kind], &r); !errors.Is(err, ErrWouldBlock) {
			t.Errorf("%s of a history on disk: %v", kind, err)
		}
	}
	var r protocol.Result
	if err := n.Inline().Query(t.Context(), top(3), &r); err != nil || r.Rows() == 0 {
		t.Errorf("newest reports: %d rows, %v", r.Rows(), err)
	}
	if err := n.Inline().Query(t.Context(), top(maxTextCost), &r); !errors.Is(err, ErrWouldBlock) {
		t.Errorf("a list of %d: %v", maxTextCost, err)
	}
	n.closed.Store(true)
	defer n.closed.Store(false)
	if err := n.Inline().Query(t.Context(), top(3), &r); !errors.Is(err, ErrClosed) {
		t.Errorf("a node that is shut down: %v", err)
	}
}

func TestInlineScreensOnlyWhatIsCheap(t *testing.T) {
	n, _ := startNode(t, memory())
	var got protocol.ScreenResult
	if err := n.Inline().Screen(t.Context(), listOf(1, 2), &got); err != nil {
		t.Fatal(err)
	}
	(&watcher{peer: &peer{t: t}, page: &got}).shows(n, listOf(1, 2))

	o := memory()
	o.Engine.HistoryBytes = 1
	evicted, _ := startNode(t, o)
	past := listOf(1, 2)
	past.Where = "ago(assets, 1y) > 0"
	for _, q := range []*protocol.Screen{past, leaders(1)} {
		if err := evicted.Inline().Screen(t.Context(), q, &got); !errors.Is(err, ErrWouldBlock) {
			t.Errorf("%+v: %v", q, err)
		}
	}
}
