package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

const referenceHead = `# Commands

<!-- Generated from the commands' help by: go test ./cmd/internal/cli -run ReferencePage -update -->

This page has the text of ` + "`kamaitachi help COMMAND`" + ` and of the man pages. [The command line](../guides/command-line.md) is the introduction, and
[Expressions](expressions.md#functions) has the list of ` + "`kamaitachi help functions`" + `.

Usage lines leave out the flags, which take one or two dashes and may follow other arguments.
The exit status is 0 for success, 1 for a failure, and 2 for a wrong call.
`

const (
	flagTableHead = "\n| Flag | Meaning |\n| --- | --- |\n"
	// minSharedWords is the length of rows from which a link to an earlier command replaces them.
	minSharedWords = 14
	// maxUngrouped is the number of rows above which a table has the headings that help has.
	maxUngrouped = 30
)

var (
	// helpFlag matches a flag in help, and captures its name, the name of its value, and its usage.
	helpFlag  = regexp.MustCompile(`(?m)^  (-\S+)(.*?)(?:\n    )?\t(.*)$`)
	citedPage = regexp.MustCompile(`docs/([\w/-]+\.md(?:#[\w-]+)?)`)
	markup    = regexp.MustCompile(`[\\|*<$~]`)
)

// sharedFlags are the sets of flags that the page describes only once. Their text is that of the
// named command. Another command links to a set for each flag that has the same text.
var sharedFlags = []struct{ title, command, flags string }{
	{"Connection", "screen", "addr token-file ca cert key insecure-skip-verify"},
	{"Query", "query snapshot", "table report-types report-type o numbers timeout"},
	{"Screen", "screen", "columns params topic subjects among fresh universe-now at every known-at sort top-per by limit offset " +
		"saved select filter timeout"},
	{"Cluster", "status", "addr config set timeout"},
}

func TestReferencePageMatchesHelp(t *testing.T) {
	root := allCommands()[0]
	var r referencePage
	r.WriteString(referenceHead)
	r.index(root)
	r.WriteString("\n## Shared flags\n\nA command links to the tables of this section, and to earlier commands, for the flags that it shares with them.\n")
	for _, shared := range sharedFlags {
		c, _, err := root.Find(strings.Fields(shared.command))
		if err != nil {
			t.Fatal(err)
		}
		names := strings.Fields(shared.flags)
		flags := slices.DeleteFunc(flagsOf(c), func(f helpEntry) bool { return !slices.Contains(names, f.name[1:]) })
		if len(flags) != len(names) {
			t.Fatalf("%s lacks some of the flags %s", shared.command, shared.flags)
		}
		heading := shared.title + " flags"
		fmt.Fprintf(&r, "\n### %s\n", heading)
		r.table(flags, false)
		r.shared = append(r.shared, flagTable{link: linkTo(strings.ToLower(shared.title), heading), flags: flags, whole: true})
	}
	r.commands(root, "##")
	isGolden(t, "../../../docs/reference/commands.md", r.String())
}

// referencePage renders the commands as Markdown.
type referencePage struct {
	strings.Builder
	// shared are the tables of sharedFlags, and earlier are the tables of the commands so far.
	shared, earlier []flagTable
}

// helpEntry is a flag in the help of a command.
type helpEntry struct {
	name  string // It includes the dash.
	group string // It is the heading above the flag, if there is one.
	row   string // It is the flag's line in a Markdown table.
}

// flagTable is a table of the page to which later commands can refer.
type flagTable struct {
	link  string
	flags []helpEntry
	// whole is true unless the link leads to a command that has more flags than the table.
	whole bool
}

// split returns the names of the table's flags that a command has with the same text, the names of
// the table's other flags, and the number of words in the common rows.
func (f *flagTable) split(flags []helpEntry) (common, others []string, words int) {
	for _, own := range f.flags {
		if slices.ContainsFunc(flags, func(e helpEntry) bool { return e.row == own.row }) {
			common = append(common, own.name)
			words += len(strings.Fields(own.row))
		} else {
			others = append(others, own.name)
		}
	}
	return common, others, words
}

func (r *referencePage) index(root *cobra.Command) {
	for _, group := range append(root.Groups(), &cobra.Group{Title: "other commands"}) {
		fmt.Fprintf(r, "\n| %s | |\n| --- | --- |\n", group.Title)
		for _, c := range root.Commands() {
			if c.IsAvailableCommand() && c.GroupID == group.ID {
				fmt.Fprintf(r, "| [`%s`](#%[1]s) | %s |\n", c.Name(), asMarkdown(c.Short))
			}
		}
	}
}

func (r *referencePage) commands(parent *cobra.Command, heading string) {
	for _, c := range parent.Commands() {
		if !c.IsAvailableCommand() {
			continue
		}
		_, name, _ := strings.Cut(c.CommandPath(), " ")
		about := strings.TrimSpace(c.Long)
		if about == "" || c.Long == parent.Long {
			about = strings.ToUpper(c.Short[:1]) + c.Short[1:] + "."
		}
		fmt.Fprintf(r, "\n%s %s\n", heading, name)
		usage := strings.Replace(c.UseLine(), " [flags]", "", 1)
		if strings.TrimSuffix(usage, " COMMAND") != c.CommandPath() {
			fmt.Fprintf(r, "\n`%s`\n", usage)
		}
		for paragraph := range strings.SplitSeq(about, "\n\n") {
			if strings.Contains(paragraph, "  ") { // aligned columns
				fmt.Fprintf(r, "\n```\n%s\n```\n", paragraph)
			} else {
				fmt.Fprintf(r, "\n%s\n", asMarkdown(paragraph))
			}
		}
		isCompletion := name == "completion" // Its usage and examples cover its subcommands.
		if isCompletion || c.Example != parent.Example && hasOwnExample(c) {
			fmt.Fprintf(r, "\n```%s\n```\n", strings.ReplaceAll("\n"+c.Example, "\n  ", "\n"))
		}
		r.flags(c, name)
		if !isCompletion {
			r.commands(c, heading+"#")
		}
	}
}

// hasOwnExample reports whether a command has an example that none of its subcommands shows.
func hasOwnExample(c *cobra.Command) bool {
	for line := range strings.SplitSeq(c.Example, "\n") {
		shows := func(sub *cobra.Command) bool { return sub.Example != c.Example && strings.Contains(sub.Example, line) }
		if line != "" && !slices.ContainsFunc(c.Commands(), shows) {
			return true
		}
	}
	return false
}

// flags writes the flags of a command: a table of its own flags, and links to all others.
func (r *referencePage) flags(c *cobra.Command, name string) {
	own := flagsOf(c)
	var references []string
	refer := func(table flagTable, minWords int) {
		common, others, words := table.split(own)
		switch {
		case words < minWords:
			return
		case table.whole && len(others) == 0:
			references = append(references, table.link)
		case table.whole && len(others) < len(common):
			references = append(references, table.link+" except `"+strings.Join(others, "`, `")+"`")
		default:
			references = append(references, table.link+" (`"+strings.Join(common, "`, `")+"`)")
		}
		own = slices.DeleteFunc(own, func(e helpEntry) bool { return slices.Contains(common, e.name) })
	}
	for _, table := range r.shared {
		refer(table, 1)
	}
	for _, table := range r.earlier {
		refer(table, minSharedWords)
	}
	r.table(own, len(own) > maxUngrouped)
	r.earlier = append(r.earlier, flagTable{link: linkTo("`"+name+"`", name), flags: own, whole: len(references) == 0})
	if len(references) > 0 {
		fmt.Fprintf(r, "\nShared flags: %s.\n", strings.Join(references, "; "))
	}
}

// table writes a table of flags, unless there are none.
func (r *referencePage) table(flags []helpEntry, withGroups bool) {
	if len(flags) > 0 {
		r.WriteString(flagTableHead)
	}
	group := ""
	for _, f := range flags {
		if withGroups && f.group != group {
			group = f.group
			r.WriteString("| **" + group + "** | |\n")
		}
		r.WriteString(f.row)
	}
}

// flagsOf returns the flags in the help of a command.
func flagsOf(c *cobra.Command) (flags []helpEntry) {
	var help strings.Builder
	command.PrintHelp(&help, c)
	_, groups, _ := strings.Cut(help.String(), "(-- ends them)")
	for group := range strings.SplitSeq(groups, "\n\n") {
		title, _, _ := strings.Cut(group, ":\n") // The first group has an empty title.
		for _, flag := range helpFlag.FindAllStringSubmatch(group, -1) {
			row := fmt.Sprintf("| `%s%s` | %s |\n", flag[1], flag[2], asMarkdown(flag[3]))
			flags = append(flags, helpEntry{name: flag[1], group: title, row: row})
		}
	}
	return flags
}

// linkTo returns a link to a heading of the page.
func linkTo(text, heading string) string {
	return "[" + text + "](#" + strings.ReplaceAll(strings.ToLower(heading), " ", "-") + ")"
}

// asMarkdown escapes a text outside its code spans, and links the pages that it cites.
func asMarkdown(text string) string {
	parts := strings.Split(text, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = citedPage.ReplaceAllString(markup.ReplaceAllString(parts[i], `\$0`), "[$0](../$1)")
	}
	return strings.Join(parts, "`")
}
