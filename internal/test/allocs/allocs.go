// Package allocs counts what a function allocates once it is warm.
package allocs

import "testing"

// rounds is how often PerRun counts at most.
const rounds = 10

// PerRun returns the allocations of one call of f: the least mean of several rounds of so many
// calls.
//
// One round of testing.AllocsPerRun counts all goroutines of the process, and also what happens
// only once: an index that the second query builds, or a view that is built in the background. What
// each call allocates is in every round, and these are not.
func PerRun(runs int, f func()) float64 {
	least := testing.AllocsPerRun(runs, f)
	for round := 1; round < rounds && least > 0; round++ {
		least = min(least, testing.AllocsPerRun(runs, f))
	}
	return least
}
