package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

// backupTimeFile, in the data directory, has a cluster id and the Unix time of its last verified
// backup. It is not replicated, so it needs neither a quorum nor a write level: the client tells
// each node, and monitoring takes the latest time. Losing it can only raise a false alarm.
const (
	backupTimeFile   = "LAST-BACKUP"
	backupTimeFormat = "%s %d\n"
)

// loadBackupTime reads backupTimeFile.
func (n *Node) loadBackupTime() {
	path := filepath.Join(n.o.Dir, backupTimeFile)
	cluster, at := "", int64(0)
	text, err := os.ReadFile(path)
	if err == nil {
		_, err = fmt.Sscanf(string(text), backupTimeFormat, &cluster, &at)
	}
	if err == nil && cluster == n.clusterID {
		n.backupTime.Store(at)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.o.Logger.Warn("the time of the last backup is unknown until the next one", "file", path, "error", err)
	}
}

// recordBackupTime serves Backup.Verified. It uses the node's clock, so that a client with a wrong
// one cannot silence the alert.
func (n *Node) recordBackupTime(cluster string) error {
	if cluster != n.clusterID {
		return protocol.Errorf(protocol.CodeBadRequest, "the backup is of cluster %.80q, and this node of cluster %s", cluster, n.clusterID)
	}
	now, scratch := time.Now().Unix(), filepath.Join(n.o.Dir, backup.ScratchName)
	if err := os.MkdirAll(scratch, 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(scratch, backupTimeFile)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = fmt.Fprintf(f, backupTimeFormat, cluster, now)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), filepath.Join(n.o.Dir, backupTimeFile))
	}
	if err == nil {
		n.backupTime.Store(now)
	}
	return err
}
