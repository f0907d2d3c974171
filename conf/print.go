package conf

import (
	"bufio"
	"fmt"
	"io"
)

// Print writes the configuration in the form of a file that Load can read, with the source of each
// value in a comment. Secrets are masked, and their lines are comments. A master's unset bootstrap
// is a comment too, because an explicit false has another meaning.
func (c *Config) Print(w io.Writer) error {
	b := bufio.NewWriter(w)
	name := ""
	for _, k := range c.keys() {
		if k.Section != name {
			if name != "" {
				fmt.Fprintln(b)
			}
			name = k.Section
			fmt.Fprintf(b, "[%s]\n", name)
		}
		from := "default"
		if o, ok := c.origins[k.id()]; ok {
			from = o.shown
		}
		line := k.Name + " ="
		if value := k.text(); value != "" {
			line += " " + quoteValue(k.shown(value))
			if k.Secret || k.shown(value) != value || k.id() == bootstrapKey && c.BootstrapsWithData() {
				line = "; " + line
			}
		}
		fmt.Fprintf(b, "%-32s ; %s\n", line, from)
	}
	return b.Flush()
}
