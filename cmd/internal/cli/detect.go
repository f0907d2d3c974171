package cli

import (
	"context"
	"fmt"
	"strings"
)

// describe prints a mapping for each argument, and says which questions it has.
func (i *importFlags) describe(ctx context.Context, s Streams, paths []string) error {
	if i.options.Map != "" {
		return usageError("-detect writes a mapping and cannot be combined with -map")
	}
	for _, path := range paths {
		m, err := i.sources.Detect(ctx, s.In, &importReport{Streams: s}, path, i.options.Words)
		if err != nil {
			return err
		}
		fmt.Fprint(s.Out, m.Text)
		if len(m.Questions) > 0 {
			fmt.Fprintf(s.Err, "%s: the mapping has unresolved settings, marked with ?: %s\n", path, strings.Join(m.Questions, ", "))
		}
		for _, warning := range m.Warnings {
			fmt.Fprintf(s.Err, "%s: warning: %s\n", path, warning)
		}
		if len(m.IgnoredDates) > 0 {
			fmt.Fprintf(s.Err, "%s: warning: the mapping ignores these date columns: %s\n", path, strings.Join(m.IgnoredDates, ", "))
		}
	}
	return nil
}
