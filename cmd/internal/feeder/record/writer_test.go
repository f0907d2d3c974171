package record

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAnExplanationMakesNoQueryStale(t *testing.T) {
	c := contest(t, "")
	w := c.claim()
	c.must(w.Explain(t.Context(), "skipping bad rows"))
	if s := c.stored(); s.LastError == "" || feedstate.AnyStopped([]protocol.Feed{s.Feed}, s.Now) {
		t.Errorf("after an explanation: %+v", s.Feed)
	}
	w.record.StoreFailure(t.Context(), errors.New("too many bad rows"))
	if s := c.stored(); !feedstate.AnyStopped([]protocol.Feed{s.Feed}, s.Now) {
		t.Errorf("after a failure: %+v", s.Feed)
	}
}
