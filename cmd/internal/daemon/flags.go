package daemon

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// Program holds the flags by which a long-running command finds its configuration.
type Program struct {
	builtin      string
	path         string
	set          []string
	print, check bool
	child        bool
}

// NewProgram defines the flags that every program has. builtin is the shipped configuration that is
// used without -config.
func NewProgram(f *pflag.FlagSet, builtin string) *Program {
	p := &Program{builtin: builtin}
	f.StringVar(&p.path, "config", "", "configuration `file` (default: a built-in conf/"+builtin+")")
	f.StringArrayVar(&p.set, "set", nil, "override a key: `section.key=value`; may be repeated")
	f.BoolVar(&p.print, "print-config", false, "print the configuration and the source of each value, and exit")
	f.BoolVar(&p.check, "check-config", false, "check the configuration and exit")
	f.BoolVar(&p.child, "until-input-ends", false, "exit when standard input ends, for a parent process")
	return p
}

// DataUsage is the help text of the flag -db.
const DataUsage = "data `directory`; overrides server.data_dir"

// KeepIn sets the data directory, unless dir is "". The configured warm-start file belongs to other
// data, so the path of that follows dir too, unless -set names one.
func (p *Program) KeepIn(dir string) {
	if dir != "" {
		p.set = append([]string{"cache.snapshot_path=" + SnapshotBeside(dir)}, p.set...)
		p.set = append(p.set, "server.data_dir="+dir)
	}
}

// Run loads the configuration, whose mode must be one of modes, and serves it, or only prints or
// checks it if a flag says so.
func (p *Program) Run(ctx context.Context, s command.Streams, modes []conf.Mode, service Service) error {
	hangups := CatchSignals()
	load := func() (*conf.Config, error) {
		return conf.Load(p.path, conf.LoadOptions{Env: s.Env, Set: p.set, Modes: modes, Builtin: p.builtin})
	}
	c, err := load()
	if err != nil {
		return err
	}
	switch {
	case p.print:
		return c.Print(termtext.Data(s.Out))
	case p.check:
		for _, warning := range c.Warnings {
			fmt.Fprintf(s.Err, "warning: %s\n", warning)
		}
		return service.Check(c).report(s)
	}
	if p.child {
		var cancel context.CancelFunc
		ctx, cancel = UntilInputEnds(ctx, s.In)
		defer cancel()
	}
	return Supervise(ctx, c, load, hangups, s, service.Serve)
}

// SnapshotBeside returns the path of the warm-start file of a data directory that -db names.
func SnapshotBeside(dir string) string { return filepath.Clean(dir) + "_snapshot.dat" }
