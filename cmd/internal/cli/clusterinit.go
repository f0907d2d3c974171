package cli

import (
	"context"
	"net/netip"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterinit"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

var clusterInitText = command.Text{
	Name: "init", Args: "-hosts A,B,C [flags]", Short: "write the files for a production cluster, with TLS and users",
	Long: "Writes a directory for each host, with its configuration, secret, users, certificates and systemd units, and prints the\n" +
		"remaining steps. It contacts no host. The cluster needs no etcd. The first two hosts run the feeder and its standby, and\n" +
		"the last one takes the backups. For browsers it writes the secret of end users' tokens, and an nginx configuration.\n" +
		"See docs/start/production.md.",
	Examples: `
  kamaitachi cluster init -hosts db1,db2,db3 -feeds feeds.ini
  kamaitachi cluster init -hosts 127.0.0.1,127.0.0.2,127.0.0.3   # to try it on this machine
`}

func clusterInitCommand(s Streams) *cobra.Command {
	return command.New(clusterInitText, 0, func(f *pflag.FlagSet) command.Run {
		o := clusterinit.Options{Env: s.Env}
		listVar(f, &o.Hosts, "hosts", "`names` or IP addresses at which nodes and clients reach the hosts, comma separated")
		f.StringVar(&o.Dir, "dir", "cluster", "`directory` to create")
		f.StringVar(&o.Feeds, "feeds", "", "`file` from feed init, for the feeders; they also get PG* and MYSQL_PWD from the environment, "+
			"and the files that these variables and the URLs name")
		f.StringVar(&o.Backup, "backup", "", "s3:// `location` for the backups, which also get KAMAITACHI_CHECKPOINT_* or an AWS session "+
			"from the environment (default: a directory on the last host)")
		f.IntVar(&o.Days, "days", 800, "validity of the certificates in `days`")
		f.Uint16Var(&o.Port, "port", 8080, "HTTP `port`")
		f.Uint16Var(&o.NativePort, "native-port", 7080, "native `port`")
		f.Uint16Var(&o.ReplicationPort, "replication-port", 6080, "replication `port`")
		f.TextVar(&o.Proxy, "proxy", netip.MustParseAddrPort("127.0.0.1:8443"), "IP `address` and port on which nginx listens for browsers")
		f.TextVar(&o.App, "app", netip.MustParseAddrPort("127.0.0.1:3000"), "IP `address` and port at which nginx reaches your application")
		return func(context.Context, []string) error {
			if err := o.Validate(); err != nil {
				return usageError("%w", err)
			}
			return clusterinit.Write(o, s.Out)
		}
	})
}
