// Package simulation runs clusters in one process, in a time of their own, and breaks them. It has
// tests only, which need the build tag "simulation" and a flag of the linker (idle_test.go):
//
//	make simulation                 # a minute, on all processors
//	make simulation MINUTES=60
//	make simulation SEED=4711       # one run again, with everything that its nodes log
//
// A run has three voters and a non-voter, with the log, the state machine and the store of the
// product. Network, disks and clocks are simulated, and the seed says what happens to them and
// when. Clients write and read registers meanwhile. Time is that of a bubble of testing/synctest:
// it passes when all goroutines wait, so half a minute of a cluster takes a fraction of a second.
//
// At the end everything works again, and the judges look: the nodes get level, no acknowledged
// write is lost, what clients saw is linearizable, all nodes have the same rows, no term had two
// masters, no node ended or called its files damaged without a reason, and no goroutine is left.
//
// Faults, delays and clocks follow the seed. Go's scheduler and the election timeouts of the raft
// library do not, so a seed that failed may have to run some times to fail again. The trace of a
// failure is therefore kept.
package simulation
