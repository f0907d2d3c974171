package doctor

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/gatewayd"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/noded"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
)

// program is a node or gateway that is to run on this machine.
type program struct {
	subject
	conf *conf.Config
	runs bool
	pid  int // 0 = it does not run, or the system does not say
	web  *web

	intact bool // it does not run, and all of its data was read without a problem
	empty  bool // it has applied no write, so its data belong to no shard yet
}

// programs loads the configurations, and reports those that cannot be used.
func (o *Options) programs(r *Report) (all []*program) {
	files := o.Files
	if len(files) == 0 {
		files = o.here()
	}
	for _, file := range files {
		s := subject{r, nameOf(file)}
		c, err := o.load(file)
		if err != nil {
			for line := range strings.Lines(err.Error()) {
				s.fault("configuration", errors.New(strings.TrimSpace(line)), "correct it; docs/reference/configuration.md lists every key")
			}
			continue
		}
		p := &program{subject: s, conf: c}
		p.web = newWeb(p, o.Timeout)
		p.find()
		all = append(all, p)
	}
	return all
}

func (o *Options) load(file string) (*conf.Config, error) {
	return conf.Load(file, conf.LoadOptions{Env: o.Env, Set: o.Set})
}

// nameOf returns how findings call the program of a configuration file.
func nameOf(file string) string {
	if file == "" {
		return "node"
	}
	return strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
}

// here returns the configuration files of what has run in the working directory, or else of what is
// installed. A lone node that runs goes before both.
func (o *Options) here() (files []string) {
	if len(o.Set) > 0 {
		return []string{""}
	}
	if c, err := o.load(""); err == nil {
		if _, runs := lockHolder(c.Server.DataDir); runs {
			return []string{""}
		}
	}
	files = o.haveRun(conf.Dir, conf.MasterFile, conf.SlaveFile, "slave2.ini", conf.GatewayFile)
	if len(files) > 0 {
		return files
	}
	node := filepath.Join(o.Installed, "node.ini")
	if _, err := os.Stat(node); err == nil {
		return append([]string{node}, o.haveRun(o.Installed, conf.GatewayFile)...)
	}
	return []string{""}
}

// haveRun returns those of the files in a directory whose programs have run: nodes have data then,
// and gateways a list of nodes.
func (o *Options) haveRun(dir string, names ...string) (files []string) {
	for _, name := range names {
		file := filepath.Join(dir, name)
		c, err := o.load(file)
		if err != nil {
			continue // there is none, or it is one that nobody has started yet
		}
		trace := c.Server.DataDir
		if c.Server.Mode == conf.Gateway {
			trace = c.Etcd.LastKnown
		}
		if _, err := os.Stat(trace); err == nil {
			files = append(files, file)
		}
	}
	return files
}

// find finds out whether the program runs, and as which process.
func (p *program) find() {
	if p.conf.Server.Mode != conf.Gateway {
		p.pid, p.runs = lockHolder(p.conf.Server.DataDir)
	}
}

// examine looks at everything that concerns one program.
func (p *program) examine(ctx context.Context, timeout time.Duration) {
	for _, warning := range p.conf.Warnings {
		found, cure, _ := strings.Cut(warning, "; ")
		p.warn("configuration", cure, "%s", found)
	}
	if p.conf.Server.Mode == conf.Gateway {
		p.runs = p.web.isGateway(ctx)
		if p.runs {
			p.pid = sockets.Holder(p.web.addr)
		}
	}
	p.access()
	p.descriptors()
	if p.conf.Server.Mode != conf.Gateway {
		p.data()
		p.storedShard()
		p.disk()
	}
	p.ports()
	p.process()
	if p.runs && p.web.addr != "" {
		p.ready(ctx)
	}
	if p.conf.OnJetStream() {
		p.jetStream(ctx, timeout)
	}
	if p.runs && p.conf.Server.Mode == conf.Standalone {
		p.ownFeeds(ctx, timeout)
	}
	p.start()
}

// descriptors holds the limits of the process, or those of this one if it does not run, against
// what it needs.
func (p *program) descriptors() {
	limit, known := sockets.Limit()
	where := "in this shell"
	if n := openFiles(p.pid); n > 0 {
		limit, known, where = n, true, "for its process"
	}
	if !known {
		return
	}
	divide := noded.Descriptors
	if p.conf.Server.Mode == conf.Gateway {
		divide = gatewayd.Descriptors
	}
	const cure = "`ulimit -n 65536` before it starts, or LimitNOFILE=65536 in its systemd unit"
	ports, err := divide(p.conf, limit)
	if err != nil {
		p.fault("limits", err, cure)
		return
	}
	if !p.runs && p.conf.Server.Mode != conf.Gateway {
		if err := noded.RaiseFileSize(slog.New(slog.DiscardHandler)); err != nil {
			p.fault("limits", err, "")
			return
		}
	}
	if few := ports.Few(); few != nil {
		p.warn("limits", cure, "the file descriptor limit %s is %d, enough for only %d connections to the %s port", where, limit, few.Serve, few.Name)
		return
	}
	p.ok("limits", "the file descriptor limit %s is %d", where, limit)
}
