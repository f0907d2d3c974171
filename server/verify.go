package server

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/cluster/shards"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/cache"
	"github.com/kamaitachi/kamaitachi/server/disk"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Verified is what Verify found in the directory of a node.
type Verified struct {
	Store store.Report
	Log   raftfiles.Report // of a node of a cluster
	// Problems are lines of the form "file: what is wrong", with paths relative to the directory,
	// or about a record or the node as a whole. Every damaged file has one; of records there are at
	// most store.MaxProblems.
	Problems []string
	Count    int // of all problems
	// Notes are lines of the same form about what does not belong there, or does not count, and is
	// no damage.
	Notes []string
}

// Verify reads every file in the directory of a node that does not run, and the warm-start file at
// snapshot, if that is not "" and there is one. It changes nothing.
//
// With problems the error wraps store.ErrDamaged. It is that of store.Verify where it could not
// look.
func Verify(dir, snapshot string) (Verified, error) {
	var v Verified
	var err error
	v.Store, err = store.Verify(dir, LogDir, disk.BallastName, backup.ScratchName, shards.PeersFile, backupTimeFile)
	if err != nil && !errors.Is(err, store.ErrDamaged) {
		return v, err
	}
	v.Problems, v.Count, v.Notes = v.Store.Problems, v.Store.ProblemCount, v.Store.Notes
	if err := v.log(dir); errors.Is(err, newer.Err) && v.Count > 0 {
		v.Notes = append(v.Notes, err.Error())
	} else if err != nil {
		return v, err
	}
	if err := cache.CheckSnapshot(snapshot); errors.Is(err, cache.ErrSnapshot) {
		v.problem(fmt.Sprintf("%s: %v; the node starts with cold caches and replaces the file", snapshot, err))
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return v, fmt.Errorf("verify %s: %w", snapshot, err)
	}
	if v.Count == 0 {
		return v, nil
	}
	return v, fmt.Errorf("verify %s: %w: problems %d, the first: %s", dir, store.ErrDamaged, v.Count, v.Problems[0])
}

func (v *Verified) problem(line string) {
	v.Problems = append(v.Problems, line)
	v.Count++
}

// log verifies the log of a node of a cluster, and compares it with the data.
func (v *Verified) log(dir string) (err error) {
	v.Log, err = replica.Verify(filepath.Join(dir, LogDir))
	if err != nil && !errors.Is(err, raftfiles.ErrDamaged) {
		return err
	}
	whole := v.Count == 0 && len(v.Log.Problems) == 0
	for _, d := range v.Log.Problems {
		if line := relative(dir, d); !slices.ContainsFunc(v.Problems, sameFile(line)) {
			v.problem(line)
		}
	}
	for _, d := range v.Log.Notes {
		v.Notes = append(v.Notes, relative(dir, d))
	}
	if last := max(v.Log.Last, v.Log.Snapshot); whole && v.Log.Exists && v.Store.Applied > last {
		v.problem(fmt.Sprintf("%s: the data end at entry %d, the log at %d", LogDir, v.Store.Applied, last))
	}
	return nil
}

// relative is a line about a file, with its path relative to dir.
func relative(dir string, d *raftfiles.Damage) string {
	file, err := filepath.Rel(dir, d.File)
	if err != nil {
		file = d.File
	}
	if d.Offset < 0 {
		return fmt.Sprintf("%s: %s", file, d.Reason)
	}
	return fmt.Sprintf("%s: byte %d: %s", file, d.Offset, d.Reason)
}

// sameFile reports whether a line is about the file that line is about.
func sameFile(line string) func(other string) bool {
	file, _, _ := strings.Cut(line, ": ")
	return func(other string) bool { return strings.HasPrefix(other, file+": ") }
}
