package command

import (
	"bytes"
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Choices is the annotation that lists the possible values of a flag.
const Choices = "kamaitachi_choices"

// completeFlags declares how shells complete the values of flags: with choices, files, directories
// or nothing. cobra keeps these flags, and all that they refer to, for the life of the process, so
// this runs only when a shell asks for completions.
func completeFlags(c *cobra.Command) {
	for _, sub := range c.Commands() {
		completeFlags(sub)
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if _, registered := c.GetFlagCompletionFunc(f.Name); registered {
			return
		}
		choices := f.Annotations[Choices]
		complete := cobra.FixedCompletions(choices, cobra.ShellCompDirectiveNoFileComp)
		switch value, _ := unquoted(f); {
		case choices != nil:
		case value == "directory":
			complete = cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs)
		case value == "file" || value == "FILE":
			complete = cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault)
		}
		// This fails only if the flag does not exist or is registered twice.
		if err := c.RegisterFlagCompletionFunc(f.Name, complete); err != nil {
			panic(err)
		}
	})
}

// complete answers the request of a shell for completions. It returns flags with as many dashes as
// were typed.
func complete(ctx context.Context, root *cobra.Command, args []string) (*cobra.Command, error) {
	completeFlags(root)
	last := len(args) - 1
	typed := args[last]
	one := strings.HasPrefix(typed, "-") && !strings.HasPrefix(typed, "--")
	if one {
		typed = "-" + typed
	}
	var out bytes.Buffer
	shell := root.OutOrStdout()
	root.SetOut(&out)
	root.SetErr(io.Discard) // cobra logs there
	root.SetArgs(append(append(args[:1:1], doubleDashes(root, args[1:last])...), typed))
	called, err := root.ExecuteContextC(ctx)
	for line := range strings.Lines(out.String()) {
		if one && strings.HasPrefix(line, "--") {
			line = line[1:]
		}
		if _, failed := io.WriteString(shell, strings.ReplaceAll(line, "`", "")); failed != nil {
			return called, failed
		}
	}
	return called, err
}

// CompletionCommand returns `completion`, which prints the completion script for a shell.
func CompletionCommand(program string) *cobra.Command {
	shells := []struct {
		name, load string
		write      func(root *cobra.Command, w io.Writer) error
	}{
		{"bash", "  source <(" + program + " completion bash)\n  " + program + " completion bash > /etc/bash_completion.d/" + program,
			func(root *cobra.Command, w io.Writer) error { return root.GenBashCompletionV2(w, true) }},
		{"zsh", "  " + program + " completion zsh > \"${fpath[1]}/_" + program + "\"",
			func(root *cobra.Command, w io.Writer) error { return root.GenZshCompletion(w) }},
		{"fish", "  " + program + " completion fish > ~/.config/fish/completions/" + program + ".fish",
			func(root *cobra.Command, w io.Writer) error { return root.GenFishCompletion(w, true) }},
		{"powershell", "  " + program + " completion powershell | Out-String | Invoke-Expression",
			func(root *cobra.Command, w io.Writer) error { return root.GenPowerShellCompletionWithDesc(w) }},
	}
	var subs []*cobra.Command
	var examples strings.Builder
	for _, s := range shells {
		c := New(Text{Name: s.name, Short: "print the completion script for " + s.name, Examples: s.load}, 0,
			func(*pflag.FlagSet) Run { return nil })
		c.RunE = func(c *cobra.Command, _ []string) error { return s.write(c.Root(), c.OutOrStdout()) }
		subs = append(subs, c)
		examples.WriteString(s.load + "\n")
	}
	return Group(Text{Name: "completion", Args: "bash|zsh|fish|powershell", Short: "print a script that completes commands and flags in a shell",
		Examples: examples.String()}, subs...)
}
