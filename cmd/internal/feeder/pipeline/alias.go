package pipeline

import (
	"cmp"
	"fmt"
	"strings"
)

// parseAliases reads record.Definition.Alias.
func parseAliases(text string) (map[string]string, error) {
	aliases := map[string]string{}
	if text == "" {
		return aliases, nil
	}
	for pair := range strings.SplitSeq(text, ",") {
		column, name, _ := strings.Cut(pair, "=")
		column, name = strings.TrimSpace(column), strings.TrimSpace(name)
		if column == "" || name == "" || aliases[column] != "" {
			return nil, fmt.Errorf("alias %q: expected NEW=OLD once for each column, such as last_price=last", pair)
		}
		aliases[column] = name
	}
	return aliases, nil
}

// ReadAs returns the name under which a column of the source is read.
func (f *Feed) ReadAs(column string) string { return cmp.Or(f.aliases[column], column) }

// mappedNames returns the names under which the used fields are read.
func (p *Plan) mappedNames() (names []string) {
	for _, i := range p.Mapped {
		names = append(names, p.names[i])
	}
	return names
}

// aliasOption spells the option that maps a new name to an old name, and keeps the present aliases.
func (f *Feed) aliasOption(old string) string {
	return f.Policy.Option("alias", strings.TrimPrefix(f.Alias+",NEW="+old, ","))
}

// withAliasHint adds the remedies for a changed source to the error of a mapping that has worked.
func (f *Feed) withAliasHint(err error) error {
	if f.Record.Known().Definition != f.digest {
		return err
	}
	return fmt.Errorf("%w; if a column was renamed, map its new name with %s; if it was dropped, list it only under ignore", err,
		f.aliasOption("OLD"))
}
