package command

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// doubleDashes rewrites the flags of a call to the form that pflag parses: -name and --name become
// --name, and a value in the next argument becomes --name=value, whatever it begins with. The flags
// are those of the command that the arguments name.
func doubleDashes(c *cobra.Command, args []string) []string {
	out := make([]string, 0, len(args))
	named := true // all arguments so far name commands
	for i := 0; i < len(args); i++ {
		arg := args[i]
		switch {
		case arg == "--":
			return append(out, args[i:]...)
		case len(arg) < 2 || arg[0] != '-': // "-" is standard input
			if sub := child(c, arg); named && sub != nil {
				c = sub
			} else {
				named = false
			}
			out = append(out, arg)
			continue
		}
		name, value, given := strings.Cut(strings.TrimPrefix(arg[1:], "-"), "=")
		if name == "h" && c.Flags().Lookup(name) == nil {
			name = "help"
		}
		f := c.Flags().Lookup(name)
		if !given && f != nil && f.NoOptDefVal == "" && i+1 < len(args) {
			i++
			value, given = args[i], true
		}
		if given {
			name += "=" + value
		}
		out = append(out, "--"+name)
	}
	return out
}

// child returns the subcommand with this name, or nil.
func child(c *cobra.Command, name string) *cobra.Command {
	all := c.Commands()
	if i := slices.IndexFunc(all, func(sub *cobra.Command) bool { return sub.Name() == name }); i >= 0 {
		return all[i]
	}
	return nil
}

// checkArgs returns an error if a command does not take these arguments.
func checkArgs(c *cobra.Command, most int, args []string) error {
	subs := available(c)
	switch {
	case most < 0 || len(args) <= most:
		return nil
	case len(subs) == 0:
		return UsageError("unexpected argument %q", args[most])
	}
	hint := suggest.Hint(args[0], namesOf(subs))
	if !c.HasParent() {
		return unknownCommand(c, args[0], hint)
	}
	return UsageError("unknown %s %q: want one of %s%s", c.Name(), args[0], names(subs), hint)
}

// unknownCommand returns the error for a name that is no command of root. hint may be empty.
func unknownCommand(root *cobra.Command, name, hint string) error {
	return UsageError("unknown command %q%s; %s help lists the commands", name, hint, root.Name())
}

// available returns the subcommands that help shows.
func available(c *cobra.Command) (subs []*cobra.Command) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() && sub.Name() != "help" {
			subs = append(subs, sub)
		}
	}
	return subs
}

// namesOf returns an iterator over the names of commands.
func namesOf(subs []*cobra.Command) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for _, sub := range subs {
			if !yield(sub.Name()) {
				return
			}
		}
	}
}

// names returns the names of commands, separated by commas.
func names(subs []*cobra.Command) string {
	return strings.Join(slices.Collect(namesOf(subs)), ", ")
}

// flagError explains why a flag cannot be parsed.
func flagError(c *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var missing *pflag.ValueRequiredError
	var wrong *pflag.InvalidValueError
	switch {
	case errors.As(err, &unknown):
		name := unknown.GetSpecifiedName()
		return UsageError("unknown flag -%s; -h shows the flags (put an argument of that name after --)%s", name, flagHint(c, name))
	case errors.As(err, &missing):
		return UsageError("flag -%s needs a value; -h shows examples and flags", missing.GetSpecifiedName())
	case errors.As(err, &wrong):
		return UsageError("flag -%s: value %q: %w; -h shows examples and flags", wrong.GetFlag().Name, wrong.GetValue(), wrong.Unwrap())
	}
	return UsageError("%w; -h shows examples and flags", err)
}

// flagHint suggests the known flag most similar to name, or returns "".
func flagHint(c *cobra.Command, name string) string {
	var known []string
	c.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, f.Name) })
	if near := suggest.Like(name, slices.Values(known)); near != "" {
		return "; did you mean -" + near + "?"
	}
	return ""
}

// Given returns the flags that a call set, in the form in which they can be written again.
func Given(f *pflag.FlagSet) (args []string) {
	f.VisitAll(func(flag *pflag.Flag) {
		switch {
		case !flag.Changed:
		case flag.NoOptDefVal == "":
			args = append(args, "-"+flag.Name, flag.Value.String())
		case flag.Value.String() == flag.NoOptDefVal:
			args = append(args, "-"+flag.Name)
		default:
			args = append(args, "-"+flag.Name+"="+flag.Value.String())
		}
	})
	return args
}

// First returns the first argument, or "" if there is none.
func First(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}
