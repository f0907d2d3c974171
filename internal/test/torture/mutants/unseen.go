package main

// unseen are mutants derived from the program's guarantees, independently of the suite's checkers.
var unseen = []mutant{
	{"shows the first of two writes in one entry", correctness, "a slave is killed", "", []edit{{"server/engine/internal/series/edit.go",
		"		if compare(puts[i].Report, puts[i-1].Report, types) >= 0 {\n",
		"		if c := compare(puts[i].Report, puts[i-1].Report, types); c > 0 || c == 0 && !mutated() {\n"}}},
	{"copies the state for a snapshot while writes go on", correctness, "a slave is away for so long", "", []edit{
		{"server/replica/fsm.go", "	if err := f.r.o.Machine.Checkpoint(dir); err != nil {\n",
			"	var later func(dir string) error\n	if mutated() {\n		later = f.r.o.Machine.Checkpoint\n" +
				"	} else if err := f.r.o.Machine.Checkpoint(dir); err != nil {\n"},
		{"server/replica/fsm.go", "	return &checkpoint{fs: f.r.o.FS, dir: dir}, nil\n", "	return &checkpoint{fs: f.r.o.FS, dir: dir, later: later}, nil\n"},
		{"server/replica/fsm.go", "type checkpoint struct {\n", "type checkpoint struct {\n	later func(dir string) error\n"},
		{"server/replica/fsm.go", "func (c *checkpoint) Persist(sink raft.SnapshotSink) error {\n",
			"func (c *checkpoint) Persist(sink raft.SnapshotSink) error {\n	if c.later != nil {\n		if err := c.later(c.dir); err != nil {\n" +
				"			return err\n		}\n	}\n"}}},
	{"keeps cached replies when a snapshot comes", correctness, "a slave is cut off for so long", "", []edit{{"server/engine/internal/write/writer.go",
		"	w.Versions.SetAll(changed)\n", "	if !mutated() {\n		w.Versions.SetAll(changed)\n	}\n"}}},
	{"forgets at a restart which writes it carried out", correctness, "all nodes are killed", "", []edit{{"server/engine/internal/dedup/dedup.go",
		"	batch.PutRepeat(o, index)\n", "	if !mutated() {\n		batch.PutRepeat(o, index)\n	}\n"}}},
	{"starts with cached replies of older data", correctness, "all nodes are killed", "", []edit{
		{"server/cache/snapshot.go", "	if h.Origin != want {\n", "	if mutated() {\n		want.Applied = h.Applied\n	}\n	if h.Origin != want {\n"},
		{"server/engine/versionfile.go", "saved != e.Applied() {\n", "saved != e.Applied() && !mutated() {\n"}}},
	{"stamps writes by the clock of each node", correctness, "a slave is killed", "", []edit{{"server/replica/fsm.go",
		"	e.Time = f.time\n", "	if mutated() {\n		f.time = max(f.time, f.r.o.Log.Now().Unix())\n	}\n	e.Time = f.time\n"}}},
	{"answers although it was removed", correctness, "joins", "", []edit{{"server/membership_raft.go",
		"		case <-r.raft.Removed():\n			r.unready.Store(true)\n",
		"		case <-r.raft.Removed():\n			r.unready.Store(!mutated())\n"}}},
	{"acknowledges at a gateway before all nodes show the write", correctness, "all nodes read their configuration again", "", []edit{{"gateway/backend.go",
		"		g.spread(ctx, applied)\n", "		if !mutated() {\n			g.spread(ctx, applied)\n		}\n"}}},
	{"leaves a goroutine behind each connection to a slave", correctness, "flap", "", []edit{{"server/replica/commits.go",
		"		select {\n		case <-p.news:\n		case <-p.closed:\n",
		"		closed := p.closed\n		if mutated() {\n			closed = nil\n		}\n		select {\n		case <-p.news:\n		case <-closed:\n"}}},
	{"ranks a subject in a topic that it has left", correctness, "a slave is killed", "", []edit{{"server/engine/internal/write/changes.go",
		"		t.subject(d.base, n) // it may be removed\n", "		if !mutated() {\n			t.subject(d.base, n) // it may be removed\n		}\n"}}},
	{"asks a second node without the index of the read", correctness, "the ways between nodes are long", "", []edit{{"internal/cluster/transport/retry_hedge.go",
		"	hedgeCall.applyOptions(&h.req.opts, &h.raw)\n", "	if !mutated() {\n		hedgeCall.applyOptions(&h.req.opts, &h.raw)\n	}\n"}}},
	{"is ready as a gateway without a node", correctness, "all nodes are killed", "", []edit{{"gateway/operations.go",
		"	if check.Err == nil && len(faults) == len(peers) {\n", "	if check.Err == nil && len(faults) == len(peers) && !mutated() {\n"}}},
}
