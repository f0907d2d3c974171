package command

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// LongList is the number of flags above which help prints them in the groups of Text.FlagGroups.
const LongList = 12

// FlagGroups is the annotation of a command that holds its Text.FlagGroups.
const FlagGroups = "flag-groups"

// printFlags prints the flags of a command except -help. Flags without a group come first.
func printFlags(w io.Writer, c *cobra.Command) {
	var rest []*pflag.Flag
	c.NonInheritedFlags().VisitAll(func(f *pflag.Flag) {
		if f.Name != "help" && !f.Hidden {
			rest = append(rest, f)
		}
	})
	if len(rest) == 0 {
		return
	}
	var groups strings.Builder
	if len(rest) > LongList {
		for group := range strings.Lines(c.Annotations[FlagGroups]) {
			rest = printGroup(&groups, group, rest)
		}
	}
	fmt.Fprintln(w, "\nflags, which may also follow other arguments (-- ends them):")
	for _, f := range rest {
		printFlag(w, f)
	}
	fmt.Fprint(w, groups.String())
}

// printGroup prints the flags that a line of Text.FlagGroups names, and returns the other flags.
func printGroup(w io.Writer, group string, flags []*pflag.Flag) []*pflag.Flag {
	heading, names, _ := strings.Cut(strings.TrimSpace(group), ":")
	heading = "\n" + heading + ":\n"
	for name := range strings.FieldsSeq(names) {
		if i := slices.IndexFunc(flags, func(f *pflag.Flag) bool { return f.Name == name }); i >= 0 {
			fmt.Fprint(w, heading)
			printFlag(w, flags[i])
			heading, flags = "", slices.Delete(flags, i, i+1)
		}
	}
	return flags
}
