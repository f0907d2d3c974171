package server

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// releaseHold applies Options.HoldRelease to the writes that this node accepts. The version gates
// of the logs apply the holds of other nodes. The zero value holds nothing.
type releaseHold struct {
	release upgradehold.Release
	program replica.Release
	used    func() uint64 // the highest write level that the data or the log has
	warn    func()
}

// newReleaseHold returns the hold of a node, and warns if it has no effect.
func newReleaseHold(o *Options, log replica.Log, st *state.State) releaseHold {
	stored := func() uint64 { return o.Log.Release.StoredLevel(st.Tables()) }
	release := upgradehold.Release(o.HoldRelease)
	h := releaseHold{release: release, program: o.Log.Release, used: stored, warn: sync.OnceFunc(func() { o.Logger.Warn(release.ExplainIgnored()) })}
	if replicated, ok := log.(interface{ UsedLevel() uint64 }); ok {
		h.used = func() uint64 { return max(stored(), replicated.UsedLevel()) }
	}
	h.active()
	return h
}

// active reports whether the node is held. If the hold has come too late, it warns once.
func (r releaseHold) active() bool {
	if r.release != "" && r.release.Blocks(r.used()) {
		r.warn()
		return false
	}
	return r.release != ""
}

// allowLevel returns an error if the hold blocks a write level.
func (r releaseHold) allowLevel(level uint64) error {
	if r.release.Blocks(level) && r.active() {
		return errHeld(level, r.release.Explain("this node"))
	}
	return nil
}

// allowWrite returns an error if the hold blocks a write.
func (r releaseHold) allowWrite(w *protocol.Write) error {
	if r.release == "" {
		return nil
	}
	return r.allowLevel(r.program.WriteLevel(w))
}

// allowRestore returns an error if the hold blocks the data of the store in dir.
func (r releaseHold) allowRestore(dir string, o *Options) error {
	if r.release == "" {
		return nil
	}
	tables, err := store.ReadTables(dir, o.Logger)
	if err != nil {
		return err
	}
	return r.allowLevel(r.program.StoredLevel(tables))
}

// appendStats reports the hold to status, and to the other nodes on a stream.
func (r releaseHold) appendStats(s protocol.StatList) protocol.StatList {
	switch {
	case r.active():
		return append(s, protocol.Stat{Name: upgradehold.StatActive, Text: string(r.release)})
	case r.release != "":
		return append(s, protocol.Stat{Name: upgradehold.StatIgnored, Text: string(r.release)})
	}
	return s
}

func errHeld(level uint64, explanation string) error {
	return protocol.Errorf(protocol.CodeUnsupported, "nothing was written: this write needs a later release (write level %d), but %s", level, explanation)
}

// holdOf returns the active hold that a node's statistics report.
func holdOf(stats protocol.StatList) upgradehold.Release {
	for _, s := range stats {
		if s.Name == upgradehold.StatActive {
			return upgradehold.Release(s.Text)
		}
	}
	return ""
}
