package shell

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/functionhelp"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Formats are the formats of answers.
var Formats = []string{"table", "json", "csv", "ndjson", "arrow", "parquet"}

// NumberStyles are the values of the flag -numbers, the default first.
var NumberStyles = []string{"auto", "exact", "en", "zh"}

// fileFormats are the formats that ends of file names stand for.
var fileFormats = map[string]string{".json": "json", ".csv": "csv", ".ndjson": "ndjson", ".jsonl": "ndjson", ".arrow": "arrow", ".parquet": "parquet"}

// formatOf returns the format that the name of a file stands for, or "".
func formatOf(file string) string { return fileFormats[strings.ToLower(filepath.Ext(file))] }

// ownCommand is a command of the shell itself, which begins with a backslash.
type ownCommand struct {
	name, args, short string
	most              int // arguments
	run               func(s *shell, ctx context.Context, args []string) error
}

// usage returns how the command is called.
func (oc *ownCommand) usage() string { return strings.TrimSpace(`\` + oc.name + " " + oc.args) }

// ownCommands returns them in the order of the help text.
func ownCommands() []ownCommand {
	return []ownCommand{
		{"explain", "SUBJECT", "show why the last screen does or does not include the subject", 1, (*shell).explain},
		{"spark", "SUBJECT INDICATOR [TABLE]", "draw the series of an indicator; -adjusted allows for splits", 3, (*shell).spark},
		{"watch", "[SECONDS [TIMES]]", "repeat the last query until Ctrl-C, every 2 seconds", 2, (*shell).watch},
		{"format", "[FORMAT]", "print results as " + strings.Join(Formats, ", "), 1, (*shell).setFormat},
		{"numbers", "[STYLE]", "show the numbers of tables as " + strings.Join(NumberStyles, ", "), 1, (*shell).setNumbers},
		{"output", "[FILE]", "write the next result to a file, in the format of its extension", 1, (*shell).setOutput},
		{"timing", "[on|off]", "show how long each query takes", 1, (*shell).setTiming},
		{"help", "[COMMAND|FUNCTION]", `explain a command or a function; \help functions lists the functions`, 2, (*shell).help},
		{"quit", "", "exit the shell, as Ctrl-D does", 0, func(*shell, context.Context, []string) error { return errQuit }},
	}
}

// aliases are names that other shells have for some of them.
var aliases = map[string]string{"q": "quit", "exit": "quit", "?": "help", "o": "output"}

// own runs a command of the shell itself; line lacks the backslash.
func (s *shell) own(ctx context.Context, line string) error {
	words, _ := split(line)
	if len(words) == 0 {
		return command.UsageError(`missing command; \help lists the commands`)
	}
	all := ownCommands()
	name := cmp.Or(aliases[words[0].text], words[0].text)
	i := slices.IndexFunc(all, func(c ownCommand) bool { return c.name == name })
	if i < 0 {
		names := func(yield func(string) bool) {
			for _, c := range all {
				if !yield(c.name) {
					return
				}
			}
		}
		return command.UsageError(`unknown command \%s%s; \help lists the commands`, words[0].text, suggest.Hint(words[0].text, names))
	}
	args := make([]string, 0, len(words))
	for _, w := range words[1:] {
		args = append(args, w.text)
	}
	if len(args) > all[i].most {
		return command.UsageError("unexpected argument %q; usage: %s", args[all[i].most], all[i].usage())
	}
	return all[i].run(s, ctx, args)
}

// help lists the commands or the functions, or explains one of them.
func (s *shell) help(ctx context.Context, args []string) error {
	root, out := s.root(s.o.Streams, s.format), s.o.Streams.Out
	if len(args) > 0 && !strings.HasPrefix(args[0], `\`) {
		functions := functionhelp.Glossary()
		if !functions.Has(args[0]) {
			if err := known(root, args[0], functions.Words()...); err != nil {
				return err
			}
		}
		command.AddGlossary(root, functions)
		_, err := command.Execute(ctx, root, append([]string{"help"}, args...), s.o.Streams)
		return err
	}
	fmt.Fprintln(out, `Queries, which take the flags of the kamaitachi commands of the same name (\help COMMAND):`)
	for _, c := range root.Commands() {
		fmt.Fprintf(out, "  %-34s %s\n", c.Name(), c.Short)
	}
	fmt.Fprintln(out, "\nShell commands:")
	for _, c := range ownCommands() {
		fmt.Fprintf(out, "  %-34s %s\n", c.usage(), c.short)
	}
	_, err := fmt.Fprintln(out, "\nQuotes and backslashes work as in sh. Ctrl-C cancels a query, not the shell.")
	return err
}

func (s *shell) setFormat(_ context.Context, args []string) error {
	if len(args) > 0 {
		if !slices.Contains(Formats, args[0]) {
			return command.UsageError("%q is not a format%s; "+
				"want one of %s", args[0], suggest.Hint(args[0], slices.Values(Formats)), strings.Join(Formats, ", "))
		}
		s.format = args[0]
	}
	fmt.Fprintf(s.o.Streams.Err, "format: %s\n", s.format)
	return nil
}

func (s *shell) setNumbers(_ context.Context, args []string) error {
	if len(args) > 0 {
		if !slices.Contains(NumberStyles, args[0]) {
			return command.UsageError("%q is not a style of numbers; want one of %s", args[0], strings.Join(NumberStyles, ", "))
		}
		s.numbers = args[0]
	}
	fmt.Fprintf(s.o.Streams.Err, "numbers: %s\n", s.numbers)
	return nil
}

func (s *shell) setOutput(_ context.Context, args []string) error {
	if s.output = command.First(args); s.output == "" {
		fmt.Fprintln(s.o.Streams.Err, "output: standard output")
		return nil
	}
	fmt.Fprintf(s.o.Streams.Err, "output: the next result goes to %s\n", s.output)
	return nil
}

func (s *shell) setTiming(_ context.Context, args []string) error {
	switch command.First(args) {
	case "on":
		s.timing = true
	case "off":
		s.timing = false
	case "":
		s.timing = !s.timing
	default:
		return command.UsageError("%q is neither on nor off", args[0])
	}
	fmt.Fprintf(s.o.Streams.Err, "timing: %s\n", map[bool]string{true: "on", false: "off"}[s.timing])
	return nil
}

// watchEvery is the time between two answers of \watch.
const watchEvery = 2.0 // s

// maxWait bounds what is asked of \watch.
const maxWait = 24 * 3600.0 // s

// watch repeats the last query until the command is interrupted, which is no error.
func (s *shell) watch(ctx context.Context, args []string) error {
	seconds, times := watchEvery, 0
	var err error
	if len(args) > 0 {
		if seconds, err = strconv.ParseFloat(args[0], 64); err != nil || !(seconds >= 0.1 && seconds <= maxWait) {
			return command.UsageError("%q: want the interval in seconds, from 0.1 to %.0f", args[0], maxWait)
		}
	}
	if len(args) > 1 {
		if times, err = strconv.Atoi(args[1]); err != nil || times < 1 {
			return command.UsageError("%q: want the number of repetitions, at least 1", args[1])
		}
	}
	if s.last == nil {
		return command.UsageError("there is no query to repeat: type one first")
	}
	for n := 1; ; n++ {
		if s.terminal {
			fmt.Fprintf(s.o.Streams.Out, "\n%s  every %v s; Ctrl-C stops\n", time.Now().Format(time.TimeOnly), seconds)
		}
		if err := s.ask(ctx, s.last); err != nil || n == times {
			return s.unlessInterrupted(ctx, err)
		}
		select {
		case <-time.After(time.Duration(seconds * float64(time.Second))):
		case <-ctx.Done():
			return s.unlessInterrupted(ctx, ctx.Err())
		}
	}
}

// unlessInterrupted returns nil for an error that Ctrl-C at a terminal has caused.
func (s *shell) unlessInterrupted(ctx context.Context, err error) error {
	if s.terminal && ctx.Err() != nil {
		return nil
	}
	return err
}

// notOfExplain are the flags of a screen that are about the page which it shows.
var notOfExplain = []string{"offset", "limit", "o"}

// explain explains a subject by the last screen.
func (s *shell) explain(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return command.UsageError(`a subject key is required: \explain SUBJECT`)
	}
	if s.screen == nil {
		return command.UsageError("there is no screen to explain: type one first, or explain SUBJECT CONDITION")
	}
	all := []string{"explain", args[0]}
	for i := 0; i < len(s.screen); i++ {
		arg := s.screen[i]
		name, _, given := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		if strings.HasPrefix(arg, "-") && slices.Contains(notOfExplain, name) {
			if !given {
				i++
			}
			continue
		}
		all = append(all, arg)
	}
	return s.ask(ctx, all)
}

// spark draws the series of an indicator of a subject: of the reports that have the type of the
// newest, so that years and quarters are not mixed.
func (s *shell) spark(ctx context.Context, args []string) error {
	const flag = "-adjusted"
	adjusted := slices.Contains(args, flag)
	if args = slices.DeleteFunc(args, func(arg string) bool { return arg == flag }); len(args) < 2 {
		return command.UsageError(`a subject and an indicator are required: \spark SUBJECT INDICATOR`)
	}
	q := protocol.Period{Subjects: args[:1], View: protocol.View{IDs: args[1:2], With: protocol.WithSubjects | protocol.WithReports}, Adjusted: adjusted}
	if len(args) > 2 {
		q.Table = args[2]
	}
	var r protocol.Result
	if err := s.client.Period(ctx, &q, &r); err != nil {
		return err
	}
	var values []float64
	var days []string
	for i := range r.Rows() {
		if r.Heads[i].Type == r.Heads[0].Type { // the newest comes first
			values = append(values, r.Value(i, 0))
			days = append(days, string(protocol.AppendDay(nil, r.Heads[i].ReportDate)))
		}
	}
	slices.Reverse(values)
	slices.Reverse(days)
	least, greatest := -1, -1
	for i, v := range values {
		if v == v && (least < 0 || v < values[least]) {
			least = i
		}
		if v == v && (greatest < 0 || v > values[greatest]) {
			greatest = i
		}
	}
	if r.Rows() == 0 {
		if hint, known, err := s.o.LookUp(ctx, s.client, args[0]); err != nil || !known {
			return cmp.Or(err, fmt.Errorf("there is no subject %q%s", args[0], hint))
		}
	}
	if least < 0 {
		return fmt.Errorf("%s has no values of %s", args[0], args[1])
	}
	subject := r.Subjects[0].Key
	if name := r.Subjects[0].Name; name != subject {
		subject += " " + name
	}
	_, err := fmt.Fprintf(s.o.Streams.Out, "%s\n%s of %s, %s to %s; min %g (%s), max %g (%s)\n", sparkline(values, s.columns()-1), args[1],
		subject, days[0], days[len(days)-1], values[least], days[least], values[greatest], days[greatest])
	return err
}
