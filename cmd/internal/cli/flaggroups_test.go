package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

func TestHelpListsEachFlagOnceInAShortList(t *testing.T) {
	for _, c := range allCommands() {
		var help strings.Builder
		command.PrintHelp(&help, c)
		for list := range strings.SplitSeq(help.String(), "\n\n") {
			if n := strings.Count(list, "\n  -"); n > command.LongList {
				heading, _, _ := strings.Cut(list, "\n")
				t.Errorf("%s has %d flags under %q; group them in flaggroups.go", c.CommandPath(), n, heading)
			}
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if n := len(regexp.MustCompile(`\n  -`+f.Name+`\s`).FindAllString(help.String(), -1)); n != 1 && !f.Hidden {
				t.Errorf("%s lists -%s %d times", c.CommandPath(), f.Name, n)
			}
		})
	}
}

func TestHelpGroupsNameExistingFlags(t *testing.T) {
	exists := map[[2]string]bool{} // by heading and name: in any command that has the group
	for _, c := range allCommands() {
		for group := range strings.Lines(c.Annotations[command.FlagGroups]) {
			heading, names, _ := strings.Cut(strings.TrimSpace(group), ":")
			for name := range strings.FieldsSeq(names) {
				key := [2]string{heading, name}
				exists[key] = exists[key] || c.Flags().Lookup(name) != nil
			}
		}
	}
	for key, ok := range exists {
		if !ok {
			t.Errorf("the group %q names -%s, which none of its commands has", key[0], key[1])
		}
	}
}
