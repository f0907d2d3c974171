package membership

import (
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/cluster/discovery"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/server/state"
)

// Check returns why a node with this configuration cannot become a member. It contacts no server,
// and does not create the secret.
func Check(c *conf.Config) (f daemon.Faults) {
	secret, err := auth.Secret(c.SecretFile(), false)
	if errors.Is(err, fs.ErrNotExist) && c.Server.Loopback() { // the first node creates it
		err = daemon.CheckDir("cluster.secret_file", filepath.Dir(c.SecretFile()))
	}
	f.Add("secret", err)
	if !c.OnJetStream() {
		o := raftOptions(c, secret)
		o.Dir, o.Machine = c.Server.DataDir, (*state.State)(nil) // the node supplies both
		f.Add("configuration", o.Validate())
	}
	if !c.FixedPeers() {
		_, err := discovery.Options(c, slog.New(slog.DiscardHandler))
		f.Add("etcd", err)
		id := strings.Repeat("0", conf.ClusterIDDigits)
		f.Add("configuration", registry.Record{ID: id, ClusterID: id, Name: c.Server.ServiceName, Zone: c.Cluster.Zone}.Check())
	}
	return f
}
