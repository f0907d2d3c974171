// Package command builds the command lines of all programs on cobra. A flag is written with one
// dash or two, and may stand anywhere among the arguments; help, completion and man pages show it
// with one. Help shows examples first.
//
// The exit status is 0 for success, 1 for a failure (one line on standard error says what and
// where), and 2 for a wrong call.
package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// Streams are the standard streams, the environment and the name of a program.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	Env      []string // as os.Environ returns it
	Version  string   // of the program
	Program  string   // as it was called
}

// Escaped returns the streams with output that cannot control a terminal. Commands write data for
// other programs through termtext.Data.
func (s Streams) Escaped() Streams {
	s.Out, s.Err = termtext.Escaping(s.Out), termtext.Escaping(s.Err)
	return s
}

// System returns the escaped streams of this process.
func System(version string) Streams {
	enableEscapes()
	return Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Env: os.Environ(), Version: version, Program: os.Args[0]}.Escaped()
}

// Text is what help and man pages say of a command.
type Text struct {
	Name     string
	Args     string // what follows the name in a call: "[flags] FILE..."
	Short    string // one line for lists
	Long     string // "" = Short says it all
	Examples string // lines that begin with two spaces

	// FlagGroups has a line "heading: name name ..." for each group of a long list of flags. A flag
	// is in the first group that names it. Commands can share groups: help ignores unknown names.
	FlagGroups string
}

// Run does the work of a command. args are the arguments that are not flags.
type Run func(ctx context.Context, args []string) error

// Any lets New accept any number of arguments.
const Any = -1

// New returns a command that takes up to maxArgs arguments besides its flags. define defines the
// flags and returns the function that runs once they are parsed; that may be nil for a command that
// only groups others.
func New(t Text, maxArgs int, define func(f *pflag.FlagSet) Run) *cobra.Command {
	c := &cobra.Command{
		Use: strings.TrimSpace(t.Name + " " + t.Args), Short: t.Short, Long: t.Long, Example: strings.Trim(t.Examples, "\n"),
		DisableFlagsInUseLine: true, DisableAutoGenTag: true, Annotations: map[string]string{FlagGroups: t.FlagGroups},
	}
	f := pflag.NewFlagSet(t.Name, pflag.ContinueOnError)
	run := define(f)
	f.VisitAll(func(flag *pflag.Flag) {
		if len(flag.Name) == 1 { // cobra completes values of flags of one letter by their shorthand only, which no help shows
			flag.Shorthand, flag.ShorthandDeprecated = flag.Name, "use the long form"
		}
		c.Flags().AddFlag(flag)
	})
	c.RunE = func(c *cobra.Command, args []string) error { return run(c.Context(), args) }
	c.Args = func(c *cobra.Command, args []string) error { return checkArgs(c, maxArgs, args) }
	if maxArgs == 0 {
		c.ValidArgsFunction = cobra.NoFileCompletions
	}
	return c
}

// Group returns a command that groups others. Calling it without one of them is an error.
func Group(t Text, subs ...*cobra.Command) *cobra.Command {
	c := New(t, 0, func(*pflag.FlagSet) Run {
		return func(context.Context, []string) error {
			return UsageError("expected one of %s; -h shows examples", names(subs))
		}
	})
	c.AddCommand(subs...)
	return c
}

// ShowVersion adds the flag -version, which prints a line. cobra's own one would link
// text/template, which calls methods by name: the linker would keep all methods, a fifth of a node.
func ShowVersion(c *cobra.Command, line string) {
	show := c.Flags().Bool("version", false, "print the version and exit")
	run, check := c.RunE, c.Args
	c.Args = func(c *cobra.Command, args []string) error {
		if *show {
			return nil
		}
		return check(c, args)
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if *show {
			_, err := fmt.Fprintln(c.OutOrStdout(), line)
			return err
		}
		return run(c, args)
	}
}

// Main runs root with the arguments of a call and returns the exit status. Errors go to standard
// error.
func Main(ctx context.Context, root *cobra.Command, args []string, s Streams) int {
	called, err := Execute(ctx, root, args, s)
	program := strings.Fields(called.CommandPath())
	return Report(err, strings.Join(program[:min(2, len(program))], " "), s.Err)
}

// Execute runs root with the arguments of a call, and returns the command that they name.
func Execute(ctx context.Context, root *cobra.Command, args []string, s Streams) (*cobra.Command, error) {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.CompletionOptions.DisableDefaultCmd = true
	if root.Annotations[ownHelp] == "" {
		root.SetHelpCommand(helpCommand())
	}
	root.SetHelpFunc(func(c *cobra.Command, _ []string) { PrintHelp(c.OutOrStdout(), c) })
	root.SetFlagErrorFunc(flagError)
	if s.In != nil {
		root.SetIn(s.In)
	}
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	if len(args) > 1 && (args[0] == cobra.ShellCompRequestCmd || args[0] == cobra.ShellCompNoDescRequestCmd) {
		return complete(ctx, root, args)
	}
	root.SetArgs(doubleDashes(root, args))
	called, err := root.ExecuteContextC(ctx)
	return called, withoutSecrets(err, args)
}

// ErrUsage marks errors of the call itself. Returned unwrapped, it means that the command has
// already explained the error.
var ErrUsage = errors.New("wrong usage")

// UsageError returns an error of the call.
func UsageError(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrUsage}, args...)...)
}

// Report prints err after the name of the program and returns the exit status for it.
func Report(err error, program string, w io.Writer) int {
	code := 1
	switch {
	case err == nil:
		return 0
	case errors.Is(err, ErrUsage):
		code = 2
	}
	if err != ErrUsage {
		fmt.Fprintf(w, "%s: %v\n", program, err)
	}
	return code
}
