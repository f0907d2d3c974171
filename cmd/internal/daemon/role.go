package daemon

import (
	"context"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/sys/shutdown"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// Role is a program that runs one mode only, under the name that the manual gives it.
type Role struct {
	Name    string // of the program
	Builtin string // shipped configuration that is used without -config
	Mode    conf.Mode
	Serve   Serve
	Check   func(*conf.Config) Faults // see Service
}

// Main runs the program and returns the exit status. Without -config it uses the file of the role
// in conf/ below the working directory, or the built-in one if there is none.
func (r Role) Main(args []string, s command.Streams) int {
	ctx, stop := shutdown.Context(os.Interrupt)
	defer stop()
	return command.Main(ctx, r.command(s), args, s)
}

func (r Role) command(s command.Streams) *cobra.Command {
	t := command.Text{Name: r.Name, Args: "[flags]", Short: "run a " + r.Name, Examples: "\n  " + r.Name + "\n  " + r.Name +
		" -config conf/" + r.Builtin + " -check-config\n"}
	c := command.New(t, 0, func(f *pflag.FlagSet) command.Run {
		p := NewProgram(f, r.Builtin)
		db := ""
		if r.Mode != conf.Gateway {
			f.StringVar(&db, "db", "", DataUsage)
		}
		return func(ctx context.Context, _ []string) error {
			p.KeepIn(db)
			if file := filepath.Join(conf.Dir, r.Builtin); p.path == "" {
				if _, err := os.Stat(file); err == nil {
					p.path = file
				}
			}
			return p.Run(ctx, s, []conf.Mode{r.Mode}, Service{r.Serve, r.Check})
		}
	})
	command.ShowVersion(c, r.Name+" "+s.Version)
	return c
}
