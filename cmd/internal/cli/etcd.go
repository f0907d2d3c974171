package cli

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/internal/sys/private"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// defaultEtcdDir is also the directory of the etcd that `kamaitachi cluster up` starts.
const defaultEtcdDir = "./data/etcd" + conf.ClusterDirSuffix

// EtcdOptions are the options of `kamaitachi etcd`.
type EtcdOptions struct {
	Dir      string
	Listen   string // host:port, or unix:PATH
	Members  int
	Insecure bool // Listen may be beyond loopback

	Cert, Key string // files of TLS; "" = clients are spoken to without encryption
	ClientCA  string // whose certificates clients must show; "" = none is asked for
	Log       *slog.Logger
}

// Etcd is a running etcd.
type Etcd interface {
	Endpoints() []string  // addresses for clients
	Failed() <-chan error // receives the error of a member that ended by itself
	Close() error
}

// EtcdCommand returns the command that runs an etcd. start starts it and returns once it answers;
// it is a parameter so that only the program with this command links etcd's server.
func EtcdCommand(s Streams, start func(context.Context, EtcdOptions) (Etcd, error)) *cobra.Command {
	c := command.New(etcdText, 0, func(f *pflag.FlagSet) command.Run {
		var o EtcdOptions
		f.StringVar(&o.Dir, "dir", defaultEtcdDir, "data `directory`; an existing ./data/etcd wins over the default")
		f.StringVar(&o.Listen, "listen", "127.0.0.1:2379", "`address` for clients: host:port (port 0 = any free one), or unix:PATH")
		f.IntVar(&o.Members, "members", 1, "`number` of members, all in this process; more than one needs a new directory")
		f.StringVar(&o.Cert, "cert", "", "certificate `file` for TLS (default: no encryption)")
		f.StringVar(&o.Key, "key", "", "key `file` of the certificate")
		f.StringVar(&o.ClientCA, "client-ca", "", "CA `file` that client certificates are verified against")
		f.BoolVar(&o.Insecure, "insecure", false, "allow a non-loopback address: anyone who can reach it can read and write")
		config := conf.Default()
		f.StringVar(&config.Log.File, "log-file", "", "log to this `file`, which is rotated (default standard error)")
		child := f.Bool("until-input-ends", false, "exit when standard input is closed, for a parent process")
		return func(ctx context.Context, _ []string) error {
			if !f.Changed("dir") {
				o.Dir = conf.ClusterDir("", o.Dir)
			}
			if *child {
				var cancel context.CancelFunc
				ctx, cancel = daemon.UntilInputEnds(ctx, s.In)
				defer cancel()
			}
			hangups := daemon.CatchSignals()
			again := func() (*conf.Config, error) { return config, nil } // it has flags only
			return daemon.Supervise(ctx, config, again, hangups, s, func(ctx context.Context, r *daemon.Running, s Streams) error {
				o.Log = r.Logger
				return serveEtcd(ctx, o, s, start)
			})
		}
	})
	c.GroupID = serverSection
	return c
}

// etcdKeeps is the number of file descriptors that each member of etcd reserves for files and other
// members. It accepts as many client connections as its share of the limit leaves; further ones
// wait. etcd ends the process if the share leaves none.
const etcdKeeps = 150

// etcdSockets logs how the file descriptors are divided, as devetcd divides them. The error wraps
// sockets.ErrLimit.
func etcdSockets(members int, log *slog.Logger) error {
	b := sockets.NewBudget(sockets.Limit())
	b.Reserve("files and members", etcdKeeps*members)
	list := []*sockets.Port{{Name: "client", Want: math.MaxInt32}}
	for i := 1; i < members; i++ {
		list = append(list, &sockets.Port{Name: fmt.Sprintf("member%d_client", i+1), Want: math.MaxInt32})
	}
	if err := b.Divide(list); err != nil {
		return err
	}
	for _, clients := range list {
		if clients.Slots > 0 {
			clients.Serve = clients.Slots // etcd reserves none to refuse clients
		}
	}
	log.Info("file descriptors", b.Attrs(list)...)
	return nil
}

// serveEtcd runs an etcd until ctx ends.
func serveEtcd(ctx context.Context, o EtcdOptions, s Streams, start func(context.Context, EtcdOptions) (Etcd, error)) error {
	if err := etcdSockets(o.Members, o.Log); err != nil {
		return err
	}
	private.Tree(o.Dir, o.Log)
	etcd, err := start(ctx, o)
	if err != nil {
		if ctx.Err() != nil {
			return nil // it was told to end before it answered
		}
		return err
	}
	o.Log.Info("etcd is serving", "at", strings.Join(etcd.Endpoints(), ","), "data", o.Dir)
	daemon.PrintReady(s.Out, "etcd="+strings.Join(etcd.Endpoints(), ","))
	select {
	case <-ctx.Done():
		return etcd.Close()
	case err = <-etcd.Failed():
		etcd.Close() // the first error says more
		return fmt.Errorf("directory %s: %w", o.Dir, err)
	}
}
