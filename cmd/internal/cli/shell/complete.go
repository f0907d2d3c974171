package shell

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/functionhelp"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// complete returns what may stand at the cursor, which is pos characters behind the beginning of a
// line: the text before it, the candidates, and the text behind them.
func (s *shell) complete(ctx context.Context, line string, pos int) (head string, found []string, tail string) {
	runes := []rune(line)
	typed := string(runes[:pos])
	from, found := s.candidates(ctx, typed)
	// The line editor prints candidates itself, past the escaping streams.
	found = slices.DeleteFunc(found, func(name string) bool { return strings.ContainsFunc(name, termtext.Unsafe) })
	return typed[:from], found, string(runes[pos:])
}

// beginning returns the names that begin with a text, each once and in order.
func beginning(with string, names []string) []string {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasPrefix(name, with) })
	slices.Sort(names)
	return slices.Compact(names)
}

// candidates returns what may stand at the end of a line, and the byte from which that replaces it.
func (s *shell) candidates(ctx context.Context, typed string) (from int, found []string) {
	own, isOwn := strings.CutPrefix(strings.TrimLeft(typed, " \t"), `\`)
	if isOwn && !strings.ContainsAny(own, " \t") {
		for _, c := range ownCommands() {
			found = append(found, c.name+" ")
		}
		return len(typed) - len(own), beginning(own, found)
	}
	words, quote := split(typed)
	if last := len(typed); len(words) == 0 || quote == 0 && unicode.IsSpace(rune(typed[last-1])) {
		words = append(words, word{start: last})
	}
	c := completion{shell: s, typed: typed, word: words[len(words)-1], quote: quote, root: s.root(s.o.Streams, s.format)}
	if isOwn {
		return c.ofOwn(ctx, texts(words))
	}
	args := texts(words)
	if len(args) < 2 {
		found = []string{"help "}
		for _, sub := range c.root.Commands() {
			found = append(found, sub.Name()+" ")
		}
		return c.start, beginning(c.typed[c.start:], found)
	}
	if args[0] == "help" {
		return c.ofOwn(ctx, args)
	}
	return c.ofCommand(ctx, args)
}

// completion is a line that is being completed.
type completion struct {
	*shell
	typed string // up to the cursor
	word         // in which the cursor is
	quote rune   // that is open
	root  *cobra.Command
}

// ofOwn completes the arguments of a command of the shell.
func (c *completion) ofOwn(ctx context.Context, args []string) (from int, found []string) {
	switch at := len(args) - 1; {
	case args[0] == `format` && at == 1:
		return c.plain(Formats)
	case args[0] == `numbers` && at == 1:
		return c.plain(NumberStyles)
	case args[0] == `timing` && at == 1:
		return c.plain([]string{"on", "off"})
	case args[0] == `help` && at == 1:
		found = functionhelp.Glossary().Completions(nil, c.text)
		for _, sub := range c.root.Commands() {
			found = append(found, sub.Name())
		}
		return c.plain(found)
	case args[0] == `help` && at > 1:
		return c.plain(functionhelp.Glossary().Completions(args[1:at], c.text))
	case (args[0] == `explain` || args[0] == `spark`) && at == 1:
		return c.plain(c.names.subjects(ctx, c.text))
	case args[0] == `spark` && at == 2:
		return c.plain(c.names.indicators(ctx, ""))
	case args[0] == `spark` && at == 3:
		return c.plain(c.names.tableNames(ctx))
	}
	return len(c.typed), nil
}

// ofCommand completes a flag, its value or another argument of a command.
func (c *completion) ofCommand(ctx context.Context, args []string) (from int, found []string) {
	i := slices.IndexFunc(c.root.Commands(), func(sub *cobra.Command) bool { return sub.Name() == args[0] })
	if i < 0 {
		return len(c.typed), nil
	}
	flags := c.root.Commands()[i].Flags()
	table, kind, others := "", "concept", 0
	for k := 1; k < len(args); k++ {
		last := k == len(args)-1
		name, value, given := strings.Cut(strings.TrimLeft(args[k], "-"), "=")
		f := flags.Lookup(name)
		switch {
		case !strings.HasPrefix(args[k], "-"):
			if last {
				return c.ofArgument(ctx, args[0], others, table)
			}
			others++
			continue
		case last && !given:
			return c.ofFlags(flags)
		case f == nil || !given && f.NoOptDefVal != "":
			continue
		case !given:
			k++
			value = args[k]
		}
		switch {
		case k == len(args)-1:
			return c.ofValue(ctx, f, table, kind)
		case name == "table":
			table = value
		case name == "kind":
			kind = value
		}
	}
	return len(c.typed), nil
}

// ofFlags completes the name of a flag, with as many dashes as were typed.
func (c *completion) ofFlags(flags *pflag.FlagSet) (from int, found []string) {
	dashes := "-"
	if strings.HasPrefix(c.text, "--") {
		dashes = "--"
	}
	flags.VisitAll(func(f *pflag.Flag) { found = append(found, dashes+f.Name+" ") })
	return c.start, beginning(c.typed[c.start:], found)
}

// ofArgument completes an argument that is no flag; at is how many stand before it.
func (c *completion) ofArgument(ctx context.Context, name string, at int, table string) (from int, found []string) {
	switch {
	case name == "explain" && at == 0:
		return c.plain(c.names.subjects(ctx, c.text))
	case name == "explain" && at == 1, (name == "screen" || name == "groups" || name == "backtest") && at == 0:
		return c.ofExpression(ctx, table)
	}
	return len(c.typed), nil
}

// ofValue completes the value of a flag.
func (c *completion) ofValue(ctx context.Context, f *pflag.Flag, table, kind string) (from int, found []string) {
	if choices := f.Annotations[command.Choices]; choices != nil {
		return c.plain(choices)
	}
	begin := c.typed[c.begin():]
	switch f.Name {
	case "topic":
		return c.plain(c.names.values(ctx, protocol.OfTopics, begin))
	case "subject", "subjects":
		return c.plain(c.names.subjects(ctx, begin))
	case "ids", "field", "formula":
		return c.plain(append(c.names.indicators(ctx, table), "report_date"))
	case "table":
		return c.plain(c.names.tableNames(ctx))
	case "saved", "screen":
		return c.plain(c.names.screens(ctx))
	case "kind":
		return c.plain(c.names.kinds(ctx))
	case "keyword":
		return c.plain(c.names.values(ctx, protocol.TagPrefix+kind, begin))
	case "tag":
		if of, text, ok := strings.Cut(c.text, "="); ok {
			return c.plain(c.names.values(ctx, protocol.TagPrefix+of, text))
		}
		return c.plain(c.names.kinds(ctx))
	case "where", "columns", "sort", "by":
		return c.ofExpression(ctx, table)
	}
	if screenoption.Expression(f.Name) != nil {
		return c.ofExpression(ctx, table)
	}
	return len(c.typed), nil
}

// begin returns the byte at which the name in the cursor's word begins: behind the last comma, the
// sign of a flag's value, and the quote that is open.
func (c *completion) begin() int {
	signs := ","
	if strings.HasPrefix(c.text, "-") || c.quote == 0 {
		signs = ",="
	}
	if c.quote != 0 {
		signs += string(c.quote)
	}
	return c.start + strings.LastIndexAny(c.typed[c.start:], signs) + 1
}

// plain completes a name with one of others, in quotes where one of them needs these. The quotes
// are closed behind the only one.
func (c *completion) plain(names []string) (from int, found []string) {
	from = c.begin()
	found = beginning(c.typed[from:], names)
	if c.quote != 0 || !slices.ContainsFunc(found, func(name string) bool { return quoted(name) != name }) {
		return from, found
	}
	if len(found) == 1 {
		return from, []string{quoted(found[0])}
	}
	for i, name := range found {
		found[i] = "'" + name
	}
	return from, found
}

// Ends of expressions within a text that is compared with tags or topics, within the kind of a tag,
// and within another text.
var (
	inTag   = regexp.MustCompile(`tag\(\s*"([^"]+)"\s*\)\s*(?:has|contains)\s*"([^"]*)$`)
	inTopic = regexp.MustCompile(`topic\s+(?:has|contains)\s*"([^"]*)$`)
	inKind  = regexp.MustCompile(`tag\(\s*"([^"]*)$`)
	inName  = regexp.MustCompile(`[\pL_][\pL\pN_]*$`)
)

// ofExpression completes an expression: names, functions, and the texts of tags and topics.
func (c *completion) ofExpression(ctx context.Context, table string) (from int, found []string) {
	text := c.typed[c.start:]
	if m := inTag.FindStringSubmatch(text); m != nil {
		return c.within(m[2], c.names.values(ctx, protocol.TagPrefix+m[1], m[2]))
	}
	if m := inTopic.FindStringSubmatch(text); m != nil {
		return c.within(m[1], c.names.values(ctx, protocol.OfTopics, m[1]))
	}
	if m := inKind.FindStringSubmatch(text); m != nil {
		return c.within(m[1], c.names.kinds(ctx))
	}
	if strings.Count(text, `"`)%2 != 0 {
		return len(c.typed), nil
	}
	functions, attributes, reserved := expr.Words()
	for _, name := range append(functions, "tag") {
		found = append(found, name+"(")
	}
	for _, name := range slices.Concat(attributes, reserved, c.names.indicators(ctx, table)) {
		if inName.FindString(name) == name {
			found = append(found, name)
		}
	}
	return c.within(inName.FindString(text), found)
}

// within completes a part at the end of an expression.
func (c *completion) within(part string, names []string) (from int, found []string) {
	return len(c.typed) - len(part), beginning(part, names)
}
