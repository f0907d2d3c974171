// Package manpages writes the man pages of a command line. Only programs that have the command link
// it.
package manpages

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// Command is `man DIR`, which writes a page for each command of the program.
func Command(s command.Streams) *cobra.Command {
	t := command.Text{Name: "man", Args: "DIR", Short: "write the man pages into a directory",
		Examples: "\n  mkdir -p man1 && kamaitachi man man1\n"}
	c := command.New(t, 1, func(*pflag.FlagSet) command.Run { return nil })
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return command.UsageError("specify the output directory")
		}
		pages, err := write(c.Root(), args[0], s.Version)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(s.Out, "wrote %d man pages into %s\n", pages, args[0])
		return err
	}
	return c
}

// write writes the pages of c and of its subcommands, and returns how many they are.
func write(c *cobra.Command, dir, version string) (pages int, err error) {
	for _, sub := range c.Commands() {
		if !sub.IsAvailableCommand() || sub.Name() == "help" {
			continue
		}
		n, err := write(sub, dir, version)
		if pages += n; err != nil {
			return pages, err
		}
	}
	c.InitDefaultHelpFlag()
	var page bytes.Buffer
	if err := doc.GenMan(c, &doc.GenManHeader{Source: "kamaitachi " + version, Manual: "Kamaitachi"}, &page); err != nil {
		return pages, fmt.Errorf("%s: %w", c.CommandPath(), err)
	}
	text := oneDash.ReplaceAllString(page.String(), `$1-`)
	file := filepath.Join(dir, strings.ReplaceAll(c.CommandPath(), " ", "-")+".1")
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		return pages, err
	}
	return pages + 1, nil
}

// oneDash matches the double dashes with which cobra writes flags.
var oneDash = regexp.MustCompile(`(?m)(\\fB|^)(?:--|\\-\\-)`)
