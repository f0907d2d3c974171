package engine_test

import (
	"context"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// admitting is a target whose writes are strict, and are admitted as on a node.
type admitting struct{ *sharded }

func (a admitting) Apply(w *protocol.Write) (uint64, error) {
	if err := a.admit(w); err != nil {
		return 0, err
	}
	return a.sharded.Apply(w)
}

// admit makes a write strict, and makes the checks that precede the log.
func (a admitting) admit(w *protocol.Write) error {
	w.Level = protocol.StrictLevel
	if leader := a.next(); leader.Check(w) == nil {
		return leader.Admit(context.Background(), w, func(context.Context) error { return nil })
	}
	return nil
}

func TestStrictWritesAreAppliedAsByTheOracle(t *testing.T) {
	layouts := map[string]layout{
		"one shard":    {shards: 1, split: func(string) bool { return false }},
		"three shards": {shards: 3, split: allSplit},
		"evicted":      {shards: 2, split: allSplit, options: engine.Options{HistoryBytes: 1}},
	}
	histories := map[string]func(*rapid.T, func() oracletest.Target){
		"strict": oracletest.CheckStrict, "undo": oracletest.CheckUndo, "retention": oracletest.CheckRetention, "settings": oracletest.CheckSettings,
		"identity": oracletest.CheckIdentity,
	}
	for name, l := range layouts {
		for history, check := range histories {
			t.Run(name+"/"+history, func(t *testing.T) {
				rapid.Check(t, func(t *rapid.T) { check(t, func() oracletest.Target { return admitting{l.open()} }) })
			})
		}
	}
}
