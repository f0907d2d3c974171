package torture

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// wound damages one file of a stopped node, and logs how.
type wound func(r *round, file string)

// flipBit flips one bit of a file, at most a little behind its content: logs are filled with zeros
// ahead of writes.
func flipBit(r *round, file string) {
	text, err := os.ReadFile(file)
	if err != nil {
		r.t.Fatal(err)
	}
	const behind = 64
	written := len(bytes.TrimRight(text, "\x00"))
	at, bit := r.rng.IntN(min(written+behind, len(text))), r.rng.IntN(8)
	text[at] ^= 1 << bit
	if err := os.WriteFile(file, text, 0o600); err != nil {
		r.t.Fatal(err)
	}
	r.t.Logf("bit %d of byte %d of %d flips in %s", bit, at, len(text), file)
}

// cutShort removes the last bytes of a file.
func cutShort(r *round, file string) {
	info, err := os.Stat(file)
	if err != nil {
		r.t.Fatal(err)
	}
	const most = 4_096
	left := info.Size() - 1 - r.rng.Int64N(min(most, info.Size()))
	if err := os.Truncate(file, left); err != nil {
		r.t.Fatal(err)
	}
	r.t.Logf("%d of %d bytes are left of %s", left, info.Size(), file)
}

// damage stops or kills a node, damages one of its files, and starts it again.
func (r *round) damage(how wound, n *clustertest.Node) {
	r.excuse(n)
	if r.rng.IntN(2) == 0 {
		n.Kill()
	} else if status := n.Stop(); status != 0 {
		r.t.Errorf("%s ends with status %d", n.Name, status)
	}
	file := r.fileOf(n)
	how(r, file)
	_, from := n.SaidSince(0)
	r.launch(n)
	r.recovers(n, file, from)
}

// damageOneOfAll kills all nodes at once, and damages a file of one of them.
func (r *round) damageOneOfAll() {
	r.blind.Store(true)
	n := r.Nodes[r.rng.IntN(len(r.Nodes))]
	r.kill(r.Nodes...)
	file := r.fileOf(n)
	flipBit(r, file)
	_, from := n.SaidSince(0)
	r.launch(n)
	for _, other := range r.Nodes {
		if other != n {
			r.launch(other)
		}
	}
	for _, other := range r.Nodes {
		if other != n {
			other.AwaitListening()
		}
	}
	r.recovers(n, file, from)
}

// launch starts a node that may stop again.
func (r *round) launch(n *clustertest.Node) {
	r.floors[n.Name].Store(r.ledger.floor())
	n.Launch()
}

// fileOf returns a random file of a node that has a meaning.
func (r *round) fileOf(n *clustertest.Node) string {
	var files []string
	err := filepath.WalkDir(n.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil && info.Size() > 0 && entry.Name() != "LOCK" && entry.Name() != "BALLAST" {
			files = append(files, path)
		}
		return err
	})
	if err != nil || len(files) == 0 {
		r.t.Fatalf("of the files of %s: %v, %v", n.Name, files, err)
	}
	return files[r.rng.IntN(len(files))]
}

// recovers checks a node that was started with a damaged file. The node must repair the file, or
// stop with an error that names it; it is then replaced as an operator would do it. Only lines of
// its log after byte from count.
func (r *round) recovers(n *clustertest.Node, file string, from int) {
	if n.Listens() {
		r.Within(n.Name+" is ready or ends", func() bool { return !n.Running() || n.Ready() })
	}
	if n.Running() { // verify must find damage in a file that the node has not read yet
		if status := n.Stop(); status != 0 {
			r.t.Errorf("%s ends with status %d after a repair", n.Name, status)
		}
		out, err := exec.Command(clustertest.Program(r.t), "verify", "-db", n.Dir).CombinedOutput()
		if err == nil {
			said, _ := n.SaidSince(from)
			r.whole(n, strings.Contains(said, filepath.Base(file)) && strings.Contains(said, "damage"))
			r.start(n)
			return
		}
		r.named(n, file, string(out))
	} else {
		said, _ := n.SaidSince(from)
		if status := n.Status(); status != 1 {
			r.t.Errorf("%s, with a file damaged, ends with status %d", n.Name, status)
		}
		r.named(n, file, said)
	}
	r.replace(n)
}

// whole counts a node whose files are all valid again.
func (r *round) whole(n *clustertest.Node, mended bool) {
	if mended {
		r.mended++
		r.t.Logf("%s has named what is damaged and mended it", n.Name)
		return
	}
	r.spare++
	r.t.Logf("%s is whole without what was changed", n.Name)
}

// named checks that an error message names the damaged file and has no stack trace.
func (r *round) named(n *clustertest.Node, file, said string) {
	if !strings.Contains(said, filepath.Base(file)) || strings.Contains(said, "goroutine ") {
		r.t.Errorf("%s, damaged in %s, says %s", n.Name, file, said)
		return
	}
	lines := strings.Split(strings.TrimSpace(said), "\n")
	r.t.Logf("%s is replaced: %s", n.Name, lines[len(lines)-1])
}

// replace removes a stopped node from the cluster, deletes its data and lets it join again.
func (r *round) replace(n *clustertest.Node) {
	r.replaced++
	id := r.network.idOf(n)
	r.remove(n.Name, id)
	n.Wipe()
	r.start(n)
	r.rejoins(n, id)
}

// remove removes a member, given its name here and its id.
func (r *round) remove(name, id string) {
	var out []byte
	defer func() { r.t.Logf("%s is removed: %s", name, strings.TrimSpace(string(out))) }()
	r.Within("the cluster removes "+name, func() (removed bool) {
		var err error
		out, err = exec.Command(clustertest.Program(r.t), append([]string{"member", "remove", id}, r.Discovery()...)...).CombinedOutput()
		if err != nil {
			time.Sleep(calm)
		}
		return err == nil
	})
}

// rejoins waits until a node without data, whose former id was removed, is a member and all
// voters have their vote.
func (r *round) rejoins(n *clustertest.Node, id string) {
	r.Within(n.Name+" has joined anew", n.Ready)
	// The next round must not take another voter away before this one has its vote: two voters need
	// each other.
	r.Within("all voters have their vote", func() bool { return n.Stats()["voters"] == float64(voters) })
	r.network.learn(r.t)
	if r.network.idOf(n) == id {
		r.t.Errorf("%s has its old id", n.Name)
	}
}

// rot flips a bit in the data of a slave that runs, and waits until the node has replaced them. The
// slave reads its files against their checksums all the time.
func (r *round) rot() {
	n := r.slave()
	r.excuse(n)
	if status := n.Stop(); status != 0 {
		r.t.Errorf("%s ends with status %d", n.Name, status)
	}
	args := n.Args
	n.Args = append(slices.Clone(args), "-set", "disk.scrub_every=500ms", "-set", "disk.scrub_rate=1GiB")
	r.start(n)
	n.Args = args
	r.Within(n.Name+" is ready", n.Ready)
	file := ""
	r.Within(n.Name+" replaces its data", func() bool {
		if replaced, _ := n.Stats()["data_replaced"].(float64); replaced > 0 {
			return true
		}
		if _, err := os.Stat(file); err != nil { // it was merged into another before anybody read it
			file = rotten(r, n.Dir)
		}
		return false
	})
	if !n.Running() {
		r.t.Errorf("%s has ended", n.Name)
	}
}

// rotten flips a bit in the middle of the largest data file below dir in place; "" = it has none.
func rotten(r *round, dir string) string {
	path, most := "", int64(0)
	_ = filepath.WalkDir(dir, func(p string, entry fs.DirEntry, err error) error { // files come and go
		if err != nil || entry.IsDir() || filepath.Ext(p) != ".sst" {
			return nil
		}
		if info, err := entry.Info(); err == nil && info.Size() > most {
			path, most = p, info.Size()
		}
		return nil
	})
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	b := make([]byte, 1)
	if _, err := f.ReadAt(b, most/2); err != nil {
		return ""
	}
	b[0] ^= 1
	if _, err := f.WriteAt(b, most/2); err != nil {
		return ""
	}
	r.t.Logf("a bit of byte %d of %d flips in %s", most/2, most, path)
	return path
}
