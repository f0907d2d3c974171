// Package shell reads commands line by line, from a terminal with history and completion or from a
// pipe, and runs them over one connection. The commands themselves come from whoever calls Run.
package shell

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
)

// HistoryVariable is the environment variable that names another file for the history; "off" is
// none.
const HistoryVariable = "KAMAITACHI_HISTORY"

// Options of Run. Client may be zero; all others are required unless they say otherwise.
type Options struct {
	Streams command.Streams
	Client  client.Options // for the one connection of the shell
	Address string         // of the node, as it is shown
	// Commands returns new commands that write to the streams and ask the client. format is the
	// default of their flag -o.
	Commands func(s command.Streams, c *client.Client, format string) []*cobra.Command
	// LookUp reports whether a subject is known, and otherwise returns a hint at others.
	LookUp func(ctx context.Context, c *client.Client, key string) (hint string, known bool, err error)
	// KeepGoing goes on behind a command of a pipe that fails. Default: the first ends the shell.
	KeepGoing bool
}

var (
	// errQuit ends the shell. It is no error of the user's.
	errQuit = errors.New("quit")
	// errInterrupted is the error of a command that Ctrl-C has ended.
	errInterrupted = errors.New("interrupted")
	// errFailed is the error of a shell that went on behind commands that had failed.
	errFailed = errors.New("some commands failed")
	// errOpen is returned for a line that is not complete when the input ends.
	errOpen = errors.New("the input ends within a command: a quote is not closed")
)

// shell is a running shell. One goroutine at a time uses it, except connected and lost: while the
// completion does, the others wait for a line.
type shell struct {
	o        Options
	client   *client.Client
	names    *names
	format   string // of answers
	numbers  string // one of NumberStyles
	output   string // file for the next answer; "" = none
	timing   bool
	last     []string   // the last query that was answered, with its flags
	screen   []string   // the last screen
	columns  func() int // of the terminal
	terminal bool       // somebody types

	connected atomic.Bool
	lost      atomic.Pointer[error] // why the connection was lost; nil = it was not, or that was told
}

// Run connects, and runs commands until the input ends or ctx does.
func Run(ctx context.Context, o Options) error {
	s := &shell{o: o, format: "table", numbers: NumberStyles[0], columns: func() int { return 80 }}
	o.Client.OnConn = func(_ string, err error) {
		if err == nil {
			s.connected.Store(true)
			s.lost.Store(nil)
		} else if s.connected.Swap(false) {
			s.lost.Store(&err)
		}
	}
	var err error
	if s.client, err = client.Connect(ctx, o.Client); err != nil {
		return err
	}
	defer s.client.Close()
	defer s.client.AwaitSpread(ctx)
	s.names = &names{client: s.client}
	if o.Streams.In == os.Stdin && progress.OnTerminal(os.Stdin) && progress.OnTerminal(o.Streams.Out) {
		return s.converse(ctx)
	}
	return s.script(ctx)
}

// script runs the lines of a pipe or file.
func (s *shell) script(ctx context.Context) error {
	in, failed, number := newLines(s.o.Streams.In), 0, 0
	for {
		line, first, err := in.command(ctx)
		if err != nil {
			if errors.Is(err, io.EOF) {
				break
			}
			return err
		}
		number++
		err = s.run(ctx, line)
		switch {
		case err == nil:
			continue
		case errors.Is(err, errQuit):
			return failures(failed, number)
		case s.o.KeepGoing && !errors.Is(err, errInterrupted) && ctx.Err() == nil:
			failed++
			fmt.Fprintf(s.o.Streams.Err, "kamaitachi shell: line %d: %s\n", first, describe(err))
			continue
		}
		return fmt.Errorf("line %d: %w\nThe remaining lines were not run; -keep-going runs them", first, &described{err, describe(err)})
	}
	return failures(failed, number)
}

// failures returns the error of a shell in which so many of its commands have failed.
func failures(failed, commands int) error {
	if failed == 0 {
		return nil
	}
	return fmt.Errorf("%w: %d of %d", errFailed, failed, commands)
}

// run runs a command, of the shell's own or a query. Ctrl-C ends the command.
func (s *shell) run(ctx context.Context, line string) error {
	command, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	var err error
	if own, ok := strings.CutPrefix(strings.TrimLeft(line, " \t"), `\`); ok {
		err = s.own(command, own)
	} else {
		words, _ := split(line)
		err = s.ask(command, texts(words))
	}
	if err != nil && command.Err() != nil && ctx.Err() == nil {
		return errInterrupted
	}
	return err
}

// ask runs a query and prints its answer.
func (s *shell) ask(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return nil
	}
	switch args[0] {
	case "quit", "exit":
		return errQuit
	case "help", "-h", "-help", "--help":
		return s.help(ctx, args[1:])
	}
	streams, format := s.o.Streams, s.format
	var answer bytes.Buffer
	if s.output != "" {
		streams.Out, format = &answer, cmp.Or(formatOf(s.output), s.format)
	}
	root := s.root(streams, format)
	if err := known(root, args[0]); err != nil {
		return err
	}
	began := time.Now()
	if _, err := command.Execute(ctx, root, args, streams); err != nil {
		return err
	}
	s.last = args
	if args[0] == "screen" {
		s.screen = args[1:]
	}
	if s.timing {
		fmt.Fprintf(streams.Err, "time: %.1f ms\n", time.Since(began).Seconds()*1000)
	}
	if s.output == "" || answer.Len() == 0 { // as that of -h
		return nil
	}
	file := s.output
	s.output = ""
	if err := os.WriteFile(file, answer.Bytes(), 0o600); err != nil {
		return err
	}
	fmt.Fprintf(streams.Err, "wrote %d bytes to %s\n", answer.Len(), file)
	return nil
}

// root returns the commands of a line.
func (s *shell) root(streams command.Streams, format string) *cobra.Command {
	root := &cobra.Command{DisableAutoGenTag: true}
	root.AddCommand(s.o.Commands(streams, s.client, format)...)
	for _, c := range root.Commands() {
		if f := c.Flags().Lookup("numbers"); f != nil {
			_ = f.Value.Set(s.numbers) // setNumbers has checked it
		}
	}
	return root
}

// known returns an error unless root has a command of this name. The error suggests a similar name
// among the commands and the others.
func known(root *cobra.Command, name string, others ...string) error {
	var all []string
	for _, c := range root.Commands() {
		all = append(all, c.Name())
	}
	if slices.Contains(all, name) {
		return nil
	}
	return command.UsageError(`unknown command %q%s; \help lists the commands`, name, suggest.Hint(name, slices.Values(append(all, others...))))
}

// described is an error with more text than its own.
type described struct {
	error
	text string
}

func (d *described) Error() string { return d.text }
func (d *described) Unwrap() error { return d.error }

// describe returns the text of an error: below it, what it is about with the place marked, or that
// the next command connects again.
func describe(err error) string {
	text := err.Error()
	if m, ok := errors.AsType[*Misplaced](err); ok {
		text += "\n" + m.mark()
	}
	if errors.Is(err, client.ErrUnreachable) {
		text += "\nThe next command reconnects."
	}
	return text
}
