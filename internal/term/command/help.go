package command

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func init() { cobra.EnableCommandSorting = false } // commands are listed in the order of their use

// helpCommand returns `help`, which takes the name of a command.
func helpCommand() *cobra.Command {
	c := New(Text{Name: "help", Args: "[COMMAND]", Short: "show the examples and flags of a command"}, Any,
		func(*pflag.FlagSet) Run { return func(context.Context, []string) error { return nil } })
	c.RunE = func(c *cobra.Command, args []string) error {
		of := c.Root()
		for _, arg := range args {
			sub := child(of, arg)
			if sub == nil {
				return checkArgs(of, 0, []string{arg})
			}
			of = sub
		}
		return of.Help()
	}
	c.ValidArgsFunction = func(c *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		of := c.Root()
		for _, arg := range args {
			if of = child(of, arg); of == nil {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
		}
		var all []cobra.Completion
		for _, sub := range available(of) {
			all = append(all, cobra.CompletionWithDesc(sub.Name(), sub.Short))
		}
		return all, cobra.ShellCompDirectiveNoFileComp
	}
	return c
}

// PrintHelp prints the help of a command to w.
func PrintHelp(w io.Writer, c *cobra.Command) {
	fmt.Fprintf(w, "usage: %s\n", strings.TrimSpace(c.UseLine())) // the commands of a shell have none above them
	about := c.Long
	if about == "" {
		about = c.Short
	}
	if about != "" {
		fmt.Fprintf(w, "\n%s\n", strings.TrimRight(about, "\n"))
	}
	if c.Example != "" {
		fmt.Fprintf(w, "\nexamples:\n%s\n", c.Example)
	}
	printCommands(w, c)
	printFlags(w, c)
}

// AddSection adds commands to parent, whose help lists them under a heading. A command that is
// added later joins the section if the heading is its GroupID.
func AddSection(parent *cobra.Command, heading string, subs ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: heading, Title: heading})
	for _, sub := range subs {
		sub.GroupID = heading
	}
	parent.AddCommand(subs...)
}

// printCommands lists the subcommands by section. Commands without a section come last.
func printCommands(w io.Writer, c *cobra.Command) {
	sections := map[string][]*cobra.Command{}
	width := 0
	for _, sub := range available(c) {
		sections[sub.GroupID] = append(sections[sub.GroupID], sub)
		width = max(width, len(sub.Name()))
	}
	rest := &cobra.Group{Title: "commands"}
	if len(c.Groups()) > 0 {
		rest.Title = "other commands"
	}
	for _, group := range append(slices.Clone(c.Groups()), rest) {
		if len(sections[group.ID]) > 0 {
			fmt.Fprintf(w, "\n%s:\n", group.Title)
		}
		for _, sub := range sections[group.ID] {
			fmt.Fprintf(w, "  %-*s  %s\n", width, sub.Name(), sub.Short)
		}
	}
}

func printFlag(w io.Writer, f *pflag.Flag) {
	value, usage := unquoted(f)
	line := "  -" + f.Name
	if value != "" {
		line += " " + value
	}
	if len(line) <= 4 {
		line += "\t"
	} else {
		line += "\n    \t"
	}
	fmt.Fprintf(w, "%s%s%s\n", line, usage, shownDefault(f))
}

// unquoted returns the name of a flag's value, "" for a switch, and the usage without the
// backquotes around that name.
func unquoted(f *pflag.Flag) (value, usage string) {
	before, rest, quoted := strings.Cut(f.Usage, "`")
	if name, after, ok := strings.Cut(rest, "`"); quoted && ok {
		return name, before + name + after
	}
	switch {
	case f.NoOptDefVal != "":
		return "", f.Usage
	case f.Value.Type() == "func":
		return "value", f.Usage
	}
	return f.Value.Type(), f.Usage
}

// shownDefault returns the default of a flag as help shows it, or "" if it is the zero value.
func shownDefault(f *pflag.Flag) string {
	switch f.DefValue {
	case "", "0", "false", "0s", "[]":
		return ""
	}
	return " (default " + f.DefValue + ")"
}
