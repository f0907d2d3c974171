package daemon

import (
	"context"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/sys/programfile"
)

// heapLimitOf returns the value of GOMEMLIMIT in an environment, or "".
func heapLimitOf(env []string) string {
	at := slices.IndexFunc(env, func(v string) bool { return strings.HasPrefix(v, "GOMEMLIMIT=") })
	if at < 0 {
		return ""
	}
	return strings.TrimPrefix(env[at], "GOMEMLIMIT=")
}

// LimitHeap sets the memory limit of the Go runtime so that the runtime and the program's file fit
// into so many bytes, unless GOMEMLIMIT is set in the environment. It reports whether it did.
func LimitHeap(bytes int64, env []string, log *slog.Logger) bool {
	bytes -= programfile.UsualBytes
	if limit := heapLimitOf(env); limit != "" {
		log.Info("GOMEMLIMIT in the environment takes precedence over memory.limit", "GOMEMLIMIT", limit, "by_memory_limit", bytes)
		return false
	}
	programfile.Release() // Most of what the packages have touched to initialize is not used again.
	debug.SetMemoryLimit(bytes)
	return true
}

const (
	measureEvery = 100 * time.Millisecond
	// The program's pages are released if more than releaseFrom bytes are resident, at most once in
	// releaseEvery.
	releaseFrom  = programfile.UsualBytes * 5 / 4
	releaseEvery = time.Minute
	// heapStep is the granularity of the runtime's limit, because each change stops the world.
	heapStep = 4 << 20
)

// HoldLimit keeps the process within memory.limit until ctx ends. The Go runtime counts neither the
// program's file nor the bytes that offHeap returns, so HoldLimit measures both, and gives the
// runtime the rest. It returns at once if the limit is 0, or if the environment sets GOMEMLIMIT.
func HoldLimit(ctx context.Context, limit int64, offHeap func() int64, env []string) {
	if limit == 0 || heapLimitOf(env) != "" {
		return
	}
	var released time.Time
	for current := int64(0); ctx.Err() == nil; _ = pause.For(ctx, measureEvery) {
		program := programfile.Resident()
		if program > releaseFrom && time.Since(released) >= releaseEvery {
			programfile.Release()
			released = time.Now()
		}
		// Pages that were released come back quickly, so the heap must not take their place.
		if heap := (limit - max(program, programfile.UsualBytes) - offHeap()) / heapStep * heapStep; heap != current {
			current = heap
			debug.SetMemoryLimit(heap)
		}
	}
}
