// Package functionhelp describes the functions of the expression language for users. The
// descriptions are declared once, in this package. `kamaitachi help` prints them, and a test writes
// them into the tables of docs/reference/expressions.md. They are not beside the signatures in
// internal/base/syntax, because the SDK links that package.
package functionhelp

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

const (
	// page is the page of the manual that describes the language.
	page = "docs/reference/expressions.md"
	// width is the number of columns at which paragraphs are wrapped.
	width = 100
)

// group is a set of functions that are listed together.
type group struct {
	// title is the heading of the group in the list.
	title string
	// kind says what a function of the group is, as in "mean(x), a universe function".
	kind string
	// about is a paragraph that applies to all functions of the group.
	about string
	// section is the anchor of the group's table on the manual's page.
	section   string
	functions []function
}

// function describes one signature. Its texts are Markdown with code spans and no other markup.
type function struct {
	// signature equals the field Example of the function's row in internal/base/syntax.
	signature string
	// summary completes the sentence "The result is ...".
	summary string
	// details are full sentences with the exact rules. They may be empty.
	details string
	// section is the anchor on the manual's page, if it differs from that of the group.
	section string
	example example
}

// name returns the name of the function.
func (f *function) name() string { return normalize(f.signature) }

// groups are in the order in which help and the manual list them.
var groups = []*group{&overTime, &overWindow, &acrossUniverse, &scalar}

// Glossary returns the functions as terms of the help command.
func Glossary() *command.Glossary {
	var names []string
	for _, g := range groups {
		for _, f := range g.functions {
			names = append(names, f.name())
		}
	}
	slices.Sort(names)
	return &command.Glossary{
		Name: "functions", Noun: "function", Terms: slices.Compact(names), Normalize: normalize, List: list, Explain: explain,
	}
}

// normalize returns the name in a text such as TTM, ttm() or ttm(revenue).
func normalize(text string) string {
	name, _, _ := strings.Cut(text, "(")
	return strings.ToLower(strings.TrimSpace(name))
}

// list returns the text of `help functions`.
func list() string {
	column := 0
	for _, g := range groups {
		for _, f := range g.functions {
			column = max(column, len(f.signature))
		}
	}
	var b strings.Builder
	b.WriteString("These functions may be used in conditions, columns, sort keys and formulas.\n")
	b.WriteString("help FUNCTION, such as help ttm, explains a function with an example.\n")
	for _, g := range groups {
		fmt.Fprintf(&b, "\n%s:\n", g.title)
		for _, f := range g.functions {
			fmt.Fprintf(&b, "  %-*s  %s\n", column, f.signature, plain(f.summary))
		}
	}
	fmt.Fprintf(&b, "\n%s describes the whole language.\n", page)
	return b.String()
}

// explain returns the text of `help NAME`, which covers all signatures of the name.
func explain(name string) string {
	var parts []string
	for _, g := range groups {
		for _, f := range g.functions {
			if f.name() == name {
				parts = append(parts, f.explain(g))
			}
		}
	}
	return strings.Join(parts, "\n\n")
}

// explain returns the help of one signature, which belongs to g.
func (f *function) explain(g *group) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s, %s\n\n", f.signature, g.kind)
	b.WriteString(wrap("The result is " + f.summary + ". " + f.details))
	if g.about != "" {
		b.WriteString("\n" + wrap(g.about))
	}
	data := f.example.data
	arguments := append([]string{"-columns", strings.Join(f.example.columns, ", ")}, strings.Fields(data.flags)...)
	fmt.Fprintf(&b, "\nexample:\n  # This needs %s:\n", data.name)
	fmt.Fprintf(&b, "  kamaitachi screen %s\n", shellword.Join(arguments...))
	fmt.Fprintf(&b, "\nSee %s#%s.\n", page, cmp.Or(f.section, g.section))
	return b.String()
}

// plain returns Markdown without the marks of its code spans.
func plain(markdown string) string { return strings.ReplaceAll(markdown, "`", "") }

// wrap returns a paragraph of Markdown as plain lines of at most width columns.
func wrap(markdown string) string {
	var b strings.Builder
	line := ""
	for word := range strings.FieldsSeq(plain(markdown)) {
		switch {
		case line == "":
			line = word
		case len(line)+1+len(word) > width:
			b.WriteString(line + "\n")
			line = word
		default:
			line += " " + word
		}
	}
	return b.String() + line + "\n"
}
