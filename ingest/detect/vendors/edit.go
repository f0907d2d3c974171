package vendors

import (
	"slices"
	"strings"
)

// Option is a line of the section [file].
type Option struct{ Key, Value, Comment string }

// replaces has, for an option, the section whose column or constant it replaces.
var replaces = map[string]string{"subject": "subject", "date": "report_date", "declare-date": "declare_date", "report-type": "report_type"}

// With returns the text of the vendor's mapping with further options, which replace what the
// mapping says of the same. It leaves out the command in the first line, and the section [vendor].
func (v *Vendor) With(options []Option) string {
	var added []string
	for _, o := range options {
		line := o.Key + " = " + o.Value
		if o.Comment != "" {
			line += strings.Repeat(" ", max(1, 32-len(line))) + "; " + o.Comment
		}
		added = append(added, line)
	}
	if len(added) > 0 && !strings.Contains(v.Text, "\n[file]") {
		added = slices.Concat([]string{"[file]"}, added, []string{""})
	}
	var lines []string
	section := ""
	for _, line := range strings.Split(v.Text, "\n")[1:] {
		if name, isHeader := strings.CutPrefix(line, "["); isHeader {
			if section, _, _ = strings.Cut(name, "]"); section == "file" {
				lines, added = append(append(lines, line), added...), nil
				continue
			} else if len(added) > 0 && added[0] == "[file]" {
				lines, added = append(lines, added...), nil
			}
		}
		key, _, _ := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		replaced := slices.ContainsFunc(options, func(o Option) bool {
			return section == "file" && key == o.Key || section != "" && section == replaces[o.Key] && (key == "column" || key == "default")
		})
		if !replaced && section != "vendor" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}
