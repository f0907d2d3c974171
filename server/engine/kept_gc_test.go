package engine_test

import (
	"errors"
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestKeptRootsDoNotKeepTheirEngineAlive(t *testing.T) {
	e := bounded(engine.Options{KeepRoots: time.Hour})().(*target)
	_, err := e.Apply(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px"}}}})
	if kept := e.Stats().KeptRoots; errors.Join(err, e.Close()) != nil || kept == 0 {
		t.Fatalf("%d roots are kept: %v", kept, err)
	}
	closed := weak.Make(e.Engine)
	wait.Until(t, "the engine is collected", func() bool {
		runtime.GC()
		return closed.Value() == nil
	})
}
