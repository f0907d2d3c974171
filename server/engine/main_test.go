package engine_test

import (
	"cmp"
	"flag"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

// TestMain lets each test of random histories run 150 of them, and 75 under the race detector,
// which takes ten times as long for each. With -short, which make test gives, rapid runs a fifth.
// make histories runs a thousand.
func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		checks := "150"
		if raceflag.On {
			checks = "75"
		}
		if err := f.Value.Set(checks); err != nil {
			panic(err)
		}
	}
	// The tests open thousands of small engines. Untouched memory that the collector counts keeps
	// it from running for every few of them.
	spare := make([]byte, 128<<20)
	status := m.Run()
	runtime.KeepAlive(spare)
	os.Exit(status)
}

// newSeeds returns a source of seeds for tests that do not draw from rapid. It follows -rapid.seed.
func newSeeds() *rand.Rand {
	seed, err := strconv.ParseUint(flag.Lookup("rapid.seed").Value.String(), 10, 64)
	if err != nil {
		panic(err)
	}
	return rand.New(rand.NewPCG(cmp.Or(seed, rand.Uint64()), 0))
}

// histories returns how many random histories each test of them runs.
func histories() int {
	n, err := strconv.Atoi(flag.Lookup("rapid.checks").Value.String())
	if err != nil {
		panic(err)
	}
	if testing.Short() {
		n /= 5 // as rapid does
	}
	return n
}
