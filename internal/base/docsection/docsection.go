// Package docsection maintains the generated sections of Markdown pages. A section lies between two
// comments, the first of which tells a writer how to generate it:
//
//	<!-- begin NAME: COMMAND -->
//
//	text
//
//	<!-- end NAME -->
package docsection

import (
	"fmt"
	"os"
	"strings"
)

// Sections are the generated texts of a page, by name. Each text ends with a line break.
type Sections map[string]string

// Splice returns the page with the text of each section replaced. The markers of the sections must
// name the command.
func (s Sections) Splice(page, command string) (string, error) {
	for name, text := range s {
		begin := "<!-- begin " + name + ": " + command + " -->\n"
		end := "<!-- end " + name + " -->"
		before, rest, _ := strings.Cut(page, begin)
		_, after, found := strings.Cut(rest, end)
		if !found {
			return "", fmt.Errorf("the markers %q and %q are missing", begin, end)
		}
		page = before + begin + "\n" + text + "\n" + end + after
	}
	return page, nil
}

// Check returns an error if the file at path has other texts in its sections. If update is set, it
// writes the sections instead.
func (s Sections) Check(path, command string, update bool) error {
	page, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	current, err := s.Splice(string(page), command)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case current == string(page):
		return nil
	case update:
		return os.WriteFile(path, []byte(current), 0o600) //nolint:gosec // The path is a literal of a test.
	default:
		return fmt.Errorf("%s is out of date: run %s", path, command)
	}
}
