package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func askSubjects(f *pflag.FlagSet, a *asked) asker {
	var q protocol.ListSubjects
	f.StringVar(&q.Query, "q", "", "search codes, names, aliases and pinyin initials for this `text`; the best match comes first")
	f.StringVar(&q.Topic, "topic", "", "only subjects of this `topic`")
	f.StringVar(&q.After, "after", "", "only keys greater than this `key`")
	f.IntVar(&q.Limit, "limit", 0, "subjects; -1 = all (default 100, but all in other formats than table)")
	momentVar(f, &q.At, "at", reaching, "show attributes, topics and tags as of this `date`; default: today")
	f.Func("tag", "only with this tag, `kind=text` or kind; may be repeated", func(v string) error {
		kind, text, _ := strings.Cut(v, "=")
		q.Tags = append(q.Tags, protocol.Tag{Kind: kind, Text: text})
		return nil
	})
	onlyHidden := f.Bool("hidden", false, "only subjects that are hidden from screens, rankings, panels and search")
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		if *onlyHidden {
			q.Tags = append(q.Tags, protocol.Tag{Kind: hidden.Kind})
		}
		usual := a.oneMore(f, &q.Limit)
		subjects, err := fetchSubjects(ctx, c, q)
		if usual && len(subjects) > protocol.DefaultSearchLimit {
			subjects = subjects[:protocol.DefaultSearchLimit]
			if a.noteCut(subjects[len(subjects)-1].Key); q.Query != "" {
				a.note = fmt.Sprintf("these are the best %d matches; -limit shows more", len(subjects))
			}
		}
		return subjectGrid(subjects), err
	}
}

// oneMore asks for one row more than usual where nobody has said how many, and reports whether that
// is so: the last one says that there are others. In a format for programs, it asks for all.
func (a *asked) oneMore(f *pflag.FlagSet, limit *int) bool {
	if f.Changed("limit") {
		return false
	}
	if a.format != "table" {
		*limit = protocol.All
		return false
	}
	*limit = protocol.DefaultSearchLimit + 1
	return true
}

// noteCut notes that a list goes on behind its last row.
func (a *asked) noteCut(last string) {
	a.note = fmt.Sprintf("these are the first %d; -limit -1 shows all, and -after %s the next ones", protocol.DefaultSearchLimit, shellword.Quote(last))
}

func askTopics(f *pflag.FlagSet, a *asked) asker {
	q := protocol.ListValues{Of: protocol.OfTopics}
	return askValues(f, a, &q, "topic", func() {})
}

func askTags(f *pflag.FlagSet, a *asked) asker {
	var q protocol.ListValues
	kind := f.String("kind", "concept", "`kind` of the tags")
	f.StringVar(&q.Topic, "topic", "", "count only subjects of this `topic` (default: all)")
	ask := askValues(f, a, &q, "tag", func() { q.Of = protocol.TagPrefix + *kind })
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		g, err := ask(ctx, c)
		if err == nil && len(g.rows) == 0 {
			err = a.noteKind(ctx, c, *kind, q.Topic)
		}
		return g, err
	}
}

// askValues lists values. fill completes the query after the flags are parsed.
func askValues(f *pflag.FlagSet, a *asked, q *protocol.ListValues, column string, fill func()) asker {
	f.StringVar(&q.After, "after", "", "only values greater than this `text`")
	momentVar(f, &q.At, "at", reaching, "tags as of this `date`; default: today")
	f.IntVar(&q.Limit, "limit", 0, "values; -1 = all (default 100, but all in other formats than table)")
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		fill()
		usual := a.oneMore(f, &q.Limit)
		values, err := fetchValues(ctx, c, *q)
		if usual && len(values) > protocol.DefaultSearchLimit {
			values = values[:protocol.DefaultSearchLimit]
			a.noteCut(values[len(values)-1].Value)
		}
		return valueGrid(column, values), err
	}
}

func askStats(*pflag.FlagSet, *asked) asker {
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		stats, err := c.Stats(ctx)
		return statGrid(stats), err
	}
}
