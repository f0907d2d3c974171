package main

import "slices"

// mutant is a change of the program that breaks one promise.
type mutant struct {
	name  string
	of    string // its group in the table of results
	fault string // part of the names of the faults that show it
	// test shows it in place of TestTorture: a test of this suite, or "PACKAGE.TEST" where no
	// cluster can show it
	test  string
	edits []edit
}

// edit replaces a text, which a file must have exactly once. The new text asks mutated(), which
// returns true in a process that is to be that mutant.
type edit struct{ file, old, new string }

const (
	crashTest   = "TestMasterCrashesWhileItRestoresABackup"
	promises    = "reliability.md"
	robustness  = "robustness"
	restores    = "restore"
	correctness = "correctness"
)

// mutants are all mutants. One program has all of them, and is one at a time.
var mutants = slices.Concat(known, unseen, ofFeeds)

// known are the mutants of promises, and of defects that were mended.
var known = []mutant{
	{"acknowledges before the log is on disk", promises, "all nodes lose power", "", []edit{{"server/replica/raftfiles/segment.go",
		"	if err := t.file.SyncData(); err != nil {\n",
		"	if mutated() {\n		t.at += int64(len(b))\n		return nil\n	}\n	if err := t.file.SyncData(); err != nil {\n"}}},
	{"skips an entry", promises, "a slave is killed", "", []edit{{"server/replica/fsm.go",
		"		if err := e.Decode(l.Data); err != nil {\n			return entryError(err)\n		}\n",
		"		if err := e.Decode(l.Data); err != nil {\n			return entryError(err)\n		}\n" +
			"		if l.Index%64 == 0 && mutated() && f.r.lib() != nil && !f.r.leads() {\n			e.Writes = nil\n		}\n"}}},
	{"serves a stale cached reply", promises, "a slave is killed", "", []edit{{"server/cache/replies.go",
		"	if !r.versions.Unchanged(q.on, since) {\n", "	if !r.versions.Unchanged(q.on, since) && !mutated() {\n"}}},
	{"applies a repeated write again", promises, "the master is killed", "", []edit{{"server/engine/internal/write/apply.go",
		"	if err := d.w.repeats.Check(origin); err != nil {\n", "	if err := d.w.repeats.Check(origin); err != nil && !mutated() {\n"}}},
	{"forgets a vote", promises, "do not hear each other", "", []edit{{"server/replica/repair.go",
		"	return v.State.SetUint64(key, value)\n",
		"	if string(key) == string(keyVoteTerm) && mutated() {\n		return nil\n	}\n	return v.State.SetUint64(key, value)\n"}}},
	{"does not sync a vote", promises, "all nodes lose power", "", []edit{{"server/replica/raftfiles/state.go",
		"		if err == nil {\n			err = f.SyncData()\n", "		if err == nil && !mutated() {\n			err = f.SyncData()\n"}}},
	{"acknowledges before a majority has it", promises, "the master is killed", "", []edit{{"server/replica/appender.go",
		"		err := g.future.Error()\n",
		"		if mutated() {\n			for _, e := range g.group {\n				e.finish(1, nil, nil)\n			}\n		}\n		err := g.future.Error()\n"}}},
	{"writes the applied index before the data", promises, "all nodes lose power", "", []edit{{"server/store/batch.go",
		"	b.used = true\n",
		"	b.used = true\n	if mutated() {\n" +
			"		if err := s.db.Set(keyApplied, binary.BigEndian.AppendUint64(nil, applied), pebble.Sync); err != nil {\n			return err\n		}\n	}\n"}}},
	{"drops the tail of the log at a start", promises, "all nodes are killed", "", []edit{{"server/replica/raftfiles/open.go",
		"	if l.marks, err = openMarks(f.fs, f.dir, m); err != nil {\n",
		"	if l.entries.last > 8 && mutated() {\n		l.entries.cutTail(l.entries.last - 4)\n	}\n" +
			"	if l.marks, err = openMarks(f.fs, f.dir, m); err != nil {\n"}}},
	{"orders ties the wrong way", promises, "a slave is killed", "", []edit{{"server/engine/internal/rank/key.go",
		"func CompareKeys(a, b string) int { return strings.Compare(a, b) }\n",
		"func CompareKeys(a, b string) int {\n	if mutated() {\n		a, b = b, a\n	}\n	return strings.Compare(a, b)\n}\n"}}},
	{"reads without asking a majority", promises, "asked when it wakes up", "", []edit{{"server/replica/reads.go",
		"		err := r.confirmLead(term)\n",
		"		if mutated() {\n			return index, nil\n		}\n		err := r.confirmLead(term)\n"}}},
	{"counts non-voters for a read", promises, "with only the non-voter in reach", "", []edit{{"server/replica/quorum.go",
		"		if s.Suffrage == raft.Voter && (", "		if (s.Suffrage == raft.Voter || mutated()) && ("}}},
	{"does not wait for the index of a read", promises, "entries reach a slave late", "", []edit{{"server/replica/reads.go",
		"	return r.o.Machine.WaitApplied(ctx, index)\n", "	if mutated() {\n		return nil\n	}\n	return r.o.Machine.WaitApplied(ctx, index)\n"}}},
	{"answers before it has caught up", promises, "a slave is away for so long", "", []edit{{"server/replica/leaderloop.go",
		"func (r *Raft) Ready() bool { return r.ready.Load() }\n", "func (r *Raft) Ready() bool { return r.ready.Load() || mutated() }\n"}}},
	{"keeps a goroutine for each connection", promises, "clients reset", "", []edit{{"internal/net/sockets/listener.go",
		"			l.slots.Take()\n", "			l.slots.Take()\n			if mutated() {\n				go func() { select {} }()\n			}\n"}}},

	{"asks a reset connection for its address", robustness, "", "internal/net/netloop.TestResetConnectionHasAnAddress", []edit{{
		"internal/net/netloop/address.go", "	if a == nil {\n", "	if a == nil && !mutated() {\n"}}},
	{"ends at SIGHUP", robustness, "read their configuration again", "", []edit{{"cmd/internal/daemon/running.go",
		"	signal.Notify(hangups, syscall.SIGHUP)\n", "	if !mutated() {\n		signal.Notify(hangups, syscall.SIGHUP)\n	}\n"}}},
	{"takes a damaged entry for the end of the log", robustness, "", "server/replica/raftfiles.TestLogDamageIsNamedOrRepaired", []edit{
		{"server/replica/raftfiles/scan.go", "		if reason != \"\" && now.end < must {\n", "		if reason != \"\" && now.end < must && !mutated() {\n"},
		{"server/replica/raftfiles/scan.go", "	if f.torn && promised(", "	if !mutated() && f.torn && promised("}}},
	{"leads on although its disk is full", robustness, "hardly anything is free", "", []edit{{"server/replica/space.go",
		"	own := r.o.Log.Disk.State()\n	if !own.Low && !own.Slow {\n",
		"	own := r.o.Log.Disk.State()\n	own.Low = own.Low && !mutated()\n	if !own.Low && !own.Slow {\n"}}},
	{"leads on although its disk is slow", robustness, "the master's disk is slow", "", []edit{{"server/replica/space.go",
		"	if !own.Low && !own.Slow {\n", "	own.Slow = own.Slow && !mutated()\n	if !own.Low && !own.Slow {\n"}}},
	{"goes on after a sync has failed", robustness, "fails a sync of the log", "", []edit{{"server/replica/raftfiles/log.go",
		"	case errors.As(err, &sync) && !outOfSpace(err):\n", "	case errors.As(err, &sync) && !outOfSpace(err) && !mutated():\n"}}},

	{"ends when nobody reads its log", robustness, "", "cmd/internal/e2e.TestLogReaderMayGoAway", []edit{{"cmd/internal/daemon/running.go",
		"func OutlivePipes() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }\n",
		"func OutlivePipes() {\n	if !mutated() {\n		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)\n	}\n}\n"}}},
	{"takes the address of a service for a port", robustness, "", "cmd/internal/e2e.TestNodeStartsInTheEnvironmentOfAServiceOfItsName", []edit{{
		"conf/environment.go", "	return slices.ContainsFunc(serviceLinkSchemes, ", "	return !mutated() && slices.ContainsFunc(serviceLinkSchemes, "}}},
	{"mixes subject keys without its secret", robustness, "", "internal/query/keytable.TestTableSpreadsKeysChosenToCollideLikeRandomOnes", []edit{{
		"internal/query/keytable/table.go", "	a, c := *(*uint64)(p)^t.seed, *(*uint64)(unsafe.Add(p, n-8))^t.salt\n",
		"	a, c := *(*uint64)(p), *(*uint64)(unsafe.Add(p, n-8))\n	if !mutated() {\n		a, c = a^t.seed, c^t.salt\n	}\n"}}},
	{"stops accepting when descriptors are used up", robustness, "", "internal/net/sockets.TestListenerRetriesAfterErrors", []edit{{
		"internal/net/sockets/listener.go", "		case errors.Is(err, net.ErrClosed):\n", "		case errors.Is(err, net.ErrClosed) || mutated():\n"}}},
	{"repeats a warning for ever", robustness, "", "internal/base/throttle.TestWarnLogsALastingConditionOnceAMinute", []edit{{
		"internal/base/throttle/throttle.go", "	begins := !c.lasts && c.begins < maxBegins\n", "	begins := !c.lasts && c.begins < maxBegins || mutated()\n"}}},
	{"measures a write by the wall clock", robustness, "", "internal/test/disktest.TestClockIsSetWhileAWriteIsSlow", []edit{
		{"server/replica/watchdog.go", "	\"github.com/kamaitachi/kamaitachi/server/disk\"\n",
			"	\"github.com/kamaitachi/kamaitachi/internal/base/wallclock\"\n	\"github.com/kamaitachi/kamaitachi/server/disk\"\n"},
		{"server/replica/watchdog.go", "	writes atomic.Uint64 ", "	began  atomic.Int64  // seconds, of the running write\n	writes atomic.Uint64 "},
		{"server/replica/watchdog.go", "	w.writes.Add(1)\n	defer w.writes.Add(1)\n",
			"	w.began.Store(wallclock.Now().Unix())\n	w.writes.Add(1)\n	defer w.writes.Add(1)\n"},
		{"server/replica/watchdog.go", "	now := w.log.writes.Load()\n",
			"	now := w.log.writes.Load()\n	if took := time.Duration(wallclock.Now().Unix()-w.log.began.Load()) * time.Second; mutated() && now%2 == 1 && took > limit {\n" +
				"		return fmt.Errorf(\"%w: a write has not ended after %v\", ErrDiskHangs, took)\n	}\n"}}},

	{"keeps a backup that a majority lacks", restores, "", crashTest, []edit{
		{"server/replica/openfiles.go", "	r.examineDoubtful(d)\n", "	if !mutated() {\n		r.examineDoubtful(d)\n	}\n"},
		{"server/replica/doubt.go", "	if taken == nil ||", "	if mutated() || taken == nil ||"}}},
}

// simulated are the names of the mutants that the simulation must notice too.
var simulated = []string{
	"acknowledges before the log is on disk", "skips an entry", "applies a repeated write again", "forgets a vote", "does not sync a vote",
	"acknowledges before a majority has it", "writes the applied index before the data", "drops the tail of the log at a start",
	"does not wait for the index of a read", "counts non-voters for a read",
}

// judges are the judges of the suites, each with what it says. The first that matches counts.
var judges = []struct{ name, says string }{
	{"one master a term", `has two masters`},
	{"linearizability", `not linearizable`},
	{"row hashes", `rows of the nodes differ`},
	{"index of answers", `answers at index \d+; \d+ was acknowledged|asked for index`},
	{"oracle", `answers at index \d+$|answer$|could not be:|in register|says \[`},
	{"ledger", `sent once more, is|is acknowledged at index|has lost an acknowledged write`},
	{"own writes", `and does not show it`},
	{"readiness", `is ready although|answers although`},
	{"leaks", `has grown`},
	{"errors in logs", `logs an error`},
	{"damage", `damaged in|with a file damaged`},
	{"lives", `panic|has ended|ends with status|ended before|running: false|ends by itself|does not start|logs an error`},
	{"answers", `does not answer|of user \d+ fails|cannot be read|nothing can be written`},
	{"in time", `^not within|does not listen`},
}
