package cachetest

import (
	"flag"
	"math/rand/v2"
	"os"
	"strconv"
)

var onlySeed = flag.Uint64("cache-history", 0, "run only the history of package cachetest that has this seed")

// Seeds returns the seeds of n histories, or only the seed of the flag -cache-history. The seeds
// are consecutive, so a remainder of them can choose among setups in turn. They are random unless
// RAPID_SEED is set, which also fixes the project's other random tests.
func Seeds(n int) (seeds []uint64) {
	if *onlySeed != 0 {
		return []uint64{*onlySeed}
	}
	const perRun = 10_000
	run, err := strconv.ParseUint(os.Getenv("RAPID_SEED"), 10, 64)
	if err != nil || run == 0 {
		run = 1 + rand.Uint64N(1e9)
	}
	for i := range uint64(n) {
		seeds = append(seeds, run*perRun+i)
	}
	return seeds
}
