package command

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// ownHelp is the annotation of a root whose help command has a glossary.
const ownHelp = "own-help"

// Glossary is a set of terms that help explains besides the commands, such as the functions of a
// language. If its name is "functions", then `help functions` lists the terms, and `help TERM` and
// `help functions TERM` explain a term. If a command has the name of a term, `help TERM` shows the
// command, and says how to reach the term.
type Glossary struct {
	// Name is the plural of Noun, and the argument of help that lists the terms.
	Name string
	// Noun is what messages call a term.
	Noun string
	// Terms are the names of all terms.
	Terms []string
	// Normalize returns the name that an argument stands for, whether or not that term exists.
	Normalize func(arg string) string
	// List returns the page that lists all terms.
	List func() string
	// Explain returns the page of a term that is in Terms.
	Explain func(term string) string
}

// AddGlossary makes the help command of root explain the terms of a glossary too.
func AddGlossary(root *cobra.Command, g *Glossary) {
	if root.Annotations == nil {
		root.Annotations = map[string]string{}
	}
	root.Annotations[ownHelp] = g.Name
	help := helpCommand()
	help.Use = "help [COMMAND | " + g.Name + " [NAME]]"
	help.Short += ", or explain a " + g.Noun
	showCommand, completeCommand := help.RunE, help.ValidArgsFunction
	help.RunE = func(c *cobra.Command, args []string) error {
		if len(args) > 0 && child(root, args[0]) == nil {
			return g.help(root, c.OutOrStdout(), args)
		}
		if err := showCommand(c, args); err != nil {
			return err
		}
		if len(args) == 1 && slices.Contains(g.Terms, args[0]) {
			fmt.Fprintf(c.OutOrStdout(), "\n%s is also a %s: see help %s %[1]s.\n", args[0], g.Noun, g.Name)
		}
		return nil
	}
	help.ValidArgsFunction = func(c *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		commands, directive := completeCommand(c, args, typed)
		return append(commands, g.Completions(args, typed)...), directive
	}
	root.SetHelpCommand(help)
}

// Has reports whether an argument of help names the glossary or one of its terms.
func (g *Glossary) Has(arg string) bool {
	name := g.Normalize(arg)
	return name == g.Name || slices.Contains(g.Terms, name)
}

// Words returns the name of the glossary and its terms.
func (g *Glossary) Words() []string {
	return append([]string{g.Name}, g.Terms...)
}

// Completions returns the words of the glossary that may follow the arguments of help. If nothing
// is typed yet, it leaves out the terms, so that they do not bury the commands.
func (g *Glossary) Completions(args []string, typed string) []string {
	switch {
	case len(args) == 0 && typed == "":
		return []string{g.Name}
	case len(args) == 0:
		return g.Words()
	case len(args) == 1 && args[0] == g.Name:
		return g.Terms
	}
	return nil
}

// help prints the page for arguments of help that do not begin with the name of a command.
func (g *Glossary) help(root *cobra.Command, w io.Writer, args []string) error {
	if !g.Has(args[0]) {
		known := slices.AppendSeq(g.Words(), namesOf(available(root)))
		return unknownCommand(root, args[0], suggest.Hint(g.Normalize(args[0]), slices.Values(known)))
	}
	if g.Normalize(args[0]) == g.Name {
		args = args[1:]
	}
	if len(args) == 0 {
		_, err := io.WriteString(w, g.List())
		return err
	}
	term := g.Normalize(args[0])
	if !slices.Contains(g.Terms, term) {
		return UsageError("unknown %s %q%s; help %s lists them", g.Noun, args[0], suggest.Hint(term, slices.Values(g.Terms)), g.Name)
	}
	if len(args) > 1 {
		return UsageError("unexpected argument %q", args[1])
	}
	_, err := io.WriteString(w, g.Explain(term))
	return err
}
