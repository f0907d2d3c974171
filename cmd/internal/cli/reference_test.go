package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

const referenceHead = `# Commands

<!-- Generated from the commands' help by: go test ./cmd/internal/cli -run ReferencePage -update -->

This page has the text of ` + "`kamaitachi help COMMAND`" + ` and of the man pages. [The command line](../guides/command-line.md) is the introduction.

Flags take one or two dashes, and may follow other arguments. The exit status is 0 for success, 1 for a failure, and 2 for a wrong call.
`

const flagTableHead = "\n| Flag | Meaning |\n| --- | --- |\n"

var (
	// helpFlag matches a flag in help, and captures its name, the name of its value, and its usage.
	helpFlag  = regexp.MustCompile(`(?m)^  (-\S+)(.*?)(?:\n    )?\t(.*)$`)
	citedPage = regexp.MustCompile(`docs/([\w/-]+\.md(?:#[\w-]+)?)`)
	markup    = regexp.MustCompile(`[\\|*<$~]`)
)

func TestReferencePageMatchesHelp(t *testing.T) {
	root := allCommands()[0]
	screen, _, err := root.Find([]string{"screen"})
	if err != nil {
		t.Fatal(err)
	}
	var r referencePage
	_, r.connection, _ = strings.Cut(flagHelp(screen), "\nconnection:\n")
	r.WriteString(referenceHead)
	r.index(root)
	r.WriteString("\n## Connection flags\n\nMany commands share these flags.\n" + flagTableHead)
	for _, flag := range helpFlag.FindAllStringSubmatch(r.connection, -1) {
		r.WriteString(flagRow(flag))
	}
	r.commands(root, "##")
	isGolden(t, "../../../docs/reference/commands.md", r.String())
}

// referencePage renders the commands as Markdown.
type referencePage struct {
	strings.Builder
	connection string // the help of the flags that are described only once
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
		fmt.Fprintf(r, "\n%s %s\n\n`%s`\n", heading, name, c.UseLine())
		for paragraph := range strings.SplitSeq(about, "\n\n") {
			if strings.Contains(paragraph, "  ") { // aligned columns
				fmt.Fprintf(r, "\n```\n%s\n```\n", paragraph)
			} else {
				fmt.Fprintf(r, "\n%s\n", asMarkdown(paragraph))
			}
		}
		if c.Example != "" && c.Example != parent.Example {
			fmt.Fprintf(r, "\n```%s\n```\n", strings.ReplaceAll("\n"+c.Example, "\n  ", "\n"))
		}
		r.flags(c)
		r.commands(c, heading+"#")
	}
}

func (r *referencePage) flags(c *cobra.Command) {
	if first := c.Parent().Commands()[0]; c != first && flagHelp(c) != "" && flagHelp(c) == flagHelp(first) {
		fmt.Fprintf(r, "\nIt has the flags of `%s`.\n", first.CommandPath())
		return
	}
	var shared []string
	head := flagTableHead
	for group := range strings.SplitSeq(flagHelp(c), "\n\n") {
		title, _, _ := strings.Cut(group, ":\n")
		for _, flag := range helpFlag.FindAllStringSubmatch(group, -1) {
			if strings.Contains(r.connection, flag[0]+"\n") {
				shared = append(shared, flag[1])
				continue
			}
			if title != "" {
				head += "| **" + title + "** | |\n"
			}
			r.WriteString(head + flagRow(flag))
			head, title = "", ""
		}
	}
	if len(shared) > 0 {
		fmt.Fprintf(r, "\n[Connection flags](#connection-flags): `%s`.\n", strings.Join(shared, "`, `"))
	}
}

// flagHelp returns the groups of flags in a command's help. The first group has an empty title.
func flagHelp(c *cobra.Command) string {
	var help strings.Builder
	command.PrintHelp(&help, c)
	_, flags, _ := strings.Cut(help.String(), "(-- ends them)")
	return flags
}

func flagRow(flag []string) string {
	return fmt.Sprintf("| `%s%s` | %s |\n", flag[1], flag[2], asMarkdown(flag[3]))
}

// asMarkdown escapes a text outside its code spans, and links the pages that it cites.
func asMarkdown(text string) string {
	parts := strings.Split(text, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = citedPage.ReplaceAllString(markup.ReplaceAllString(parts[i], `\$0`), "[$0](../$1)")
	}
	return strings.Join(parts, "`")
}
