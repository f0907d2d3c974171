package noded

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// checkDerivedDir rejects a standalone node that would start empty because its name or port has
// changed, and with it the data directory that follows from them. A cluster node needs no such
// check, because it gets its data from the cluster.
func checkDerivedDir(c *conf.Config) error {
	if c.Server.Mode != conf.Standalone || c.DataDirGiven() {
		return nil
	}
	dir := filepath.Clean(c.Server.DataDir)
	// The start itself reports a directory that cannot be read.
	if own, _ := os.ReadDir(dir); len(own) > 0 {
		return nil
	}
	beside, _ := os.ReadDir(filepath.Dir(dir))
	for _, entry := range beside {
		other := filepath.Join(filepath.Dir(dir), entry.Name())
		if other != dir && c.MayHaveDerived(entry.Name()) && hasUnusedData(other) {
			return fmt.Errorf("server.data_dir is not set, so the node would start empty in %s, although %s has data that no node uses; "+
				"in [server], set data_dir = %[2]s to serve that data, or data_dir = %[1]s to start empty", dir, other)
		}
	}
	return nil
}

// hasUnusedData reports whether a directory has a store with subjects that no process has open. A
// store that cannot be read may have subjects, so it counts.
func hasUnusedData(dir string) bool {
	st, err := store.Open(dir, store.Options{ReadOnly: true, CacheBytes: mib, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return errors.Is(err, store.ErrDamaged) || errors.Is(err, store.ErrFormat)
	}
	defer st.Close()
	errFound := errors.New("found a subject")
	return st.EachSubject(func(*protocol.Subject, []protocol.SubjectVersion) error { return errFound }) != nil
}
