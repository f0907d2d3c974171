package noded

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/membership"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Check is the check of a daemon.Service whose Serve is that of this package. It reads no data.
func Check(c *conf.Config) daemon.Faults {
	f, quiet := daemon.CheckShared(c), slog.New(slog.DiscardHandler)
	if err := CheckDataDir(c); err != nil {
		f.Add("data", err)
	} else {
		f.Add("disk", daemon.CheckDir("server.data_dir", c.Server.DataDir))
	}
	_, err := Memory(c)
	f.Add("memory", err)
	o, err := nodeOptions(c, quiet)
	if f.Add("configuration", err); err == nil {
		o.Insecure = o.Insecure || c.Auth.UsersFile != "" // the start has a guard instead
		f.Add("configuration", o.Validate())
		f.Add("configuration", checkCatalog(c, o.Catalog, quiet))
	}
	if c.Server.Mode != conf.Standalone {
		f = append(f, membership.Check(c)...)
	}
	if c.OnJetStream() {
		f.Add("checkpoints", checkCheckpoints(&c.Checkpoint))
		driver, err := OpenDriver(c, quiet)
		if f.Add("jetstream", err); err == nil {
			f.Add("jetstream", driver.Close())
		}
	}
	return f
}

// checkCatalog writes the catalog of a new node to an engine in memory. A node that has data does
// not use the catalog.
func checkCatalog(c *conf.Config, tables []protocol.Table, log *slog.Logger) error {
	if entries, err := os.ReadDir(c.Server.DataDir); len(tables) == 0 || len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	st, err := state.Open("check", store.Options{FS: vfs.NewMem(), CacheBytes: mib, MemTableBytes: mib, Logger: log}, engine.Options{})
	if err != nil {
		return err
	}
	outcomes, err := st.Apply(1, []*protocol.Write{{Tables: &protocol.PutTables{Tables: tables}}})
	if err = errors.Join(append(outcomes, err, st.Close())...); err != nil {
		return fmt.Errorf("catalog.ini: %w", err)
	}
	return nil
}

// checkCheckpoints is checkpointOptions, but creates no directory.
func checkCheckpoints(c *conf.Checkpoint) error {
	if c.Location != "" && !strings.Contains(c.Location, "://") {
		return daemon.CheckDir("checkpoint.location", c.Location)
	}
	_, err := checkpointOptions(c)
	return err
}
