package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// oddTable is the page about odd files: a row for each way of importing one.
type oddTable []oddRow

type oddRow struct{ file, with, result string }

const oddPage = `# Odd files

What becomes of files as people have them: each of [these](odd), the flags or the mapping that it was imported with beside
` + "`-create`" + `, and the result. A file that could be read in two ways is refused, and the message names the flag that decides; the next row has it.
docs/reference/import-options.md explains the flags. TestOddFiles writes this file.

| file | flags or mapping | result |
| --- | --- | --- |
`

// wroteReports matches what is said of an import that wrote something.
var wroteReports = regexp.MustCompile(`rows: (.*) written( and \d+ rows with only attributes)?`)

// add adds what was said of an import.
func (o *oddTable) add(file, mapping string, flags []string, said string, status int) {
	r := oddRow{file: "`" + file + "`"}
	if mapping != "" {
		r.with = "`-map " + mapping + "` "
	}
	for _, flag := range flags {
		name, value, _ := strings.Cut(flag, "=")
		if value == "" || strings.ContainsAny(value, " ;*") {
			value = "'" + value + "'"
		}
		r.with += fmt.Sprintf("`%s %s` ", name, value)
	}
	r.with = strings.TrimSpace(r.with)
	first, rest, _ := strings.Cut(said, "\n")
	if status != 0 {
		first = strings.TrimPrefix(first, "kamaitachi import: ")
		r.result = "refused: " + strings.TrimPrefix(first, file+": ")
	} else if found := wroteReports.FindStringSubmatch(first); found != nil {
		r.result = found[1] + found[2]
	}
	if _, warning, ok := strings.Cut(rest, "warning: "); ok {
		warning, _, _ = strings.Cut(warning, "\n")
		r.result += "; warning: " + warning
	}
	r.result = strings.NewReplacer("|", `\|`, "<", "&lt;", "*", `\*`, "_", `\_`).Replace(r.result)
	*o = append(*o, r)
}

// page returns the page, with the ways of each file beside each other.
func (o oddTable) page() string {
	var page strings.Builder
	page.WriteString(oddPage)
	slices.SortStableFunc(o, func(a, b oddRow) int { return strings.Compare(a.file, b.file) })
	for _, r := range o {
		fmt.Fprintf(&page, "| %s | %s | %s |\n", r.file, r.with, r.result)
	}
	return page.String()
}
