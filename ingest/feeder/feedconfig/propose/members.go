package propose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// topic returns the field that names the group in a link table; false = it is no link table.
func (r *rows) topic() (field, bool) {
	t := r.table()
	if r.header != nil || r.isSingle() || len(linksTo(t, r.tables)) > 0 ||
		slices.ContainsFunc(valuesOf(t), func(c *schema.Column) bool { return !colkind.Words("member-number").In(c.Name) }) {
		return field{}, false
	}
	named := func(f field) bool {
		return colkind.Words("topic").In(f.name) || f.link != nil && colkind.Words("topic").In(f.link.To.Bare)
	}
	topics := r.matching(func(f field) bool {
		return f.isText() && (named(f) || f.link != nil && !colkind.Words("lookup").Ends(noun(f.link.To)) &&
			t.InKey(append(slices.Clip(r.owner), f.via)...))
	})
	if topics = roles.Prefer(topics, func(f field) bool { return f.keyed }, named); len(topics) == 0 {
		return field{}, false
	}
	if f := topics[0]; len(topics) > 1 || !named(f) && !colkind.Words("member-table").In(t.Bare) {
		r.ask("should each %s of %s become a topic?", f.name, t.Name)
	}
	return topics[0], true
}

// addMembers completes the section of a link table. Its rows may repeat, since they form a union.
func addMembers(r *rows, topic field) {
	r.set("members", "true", "")
	if group := topic.Source; group != r.q.Base {
		group.Optional = false
		r.filter(group)
		if !group.Table.IsUnique(topic.Column) && !r.probes.IsKey(group.Table, []*schema.Column{topic.Column}) {
			r.ask("rows of %s may share a %s, and would then be one topic. Which column names a topic?", group.Table.Name, topic.Column.Name)
		}
	}
	if r.probes.Nulls(r.q, topic.Expr).Found {
		r.q.Where = append(r.q.Where, query.Format("%s IS NOT NULL", topic.Expr))
	}
	if name := r.output(topic.Expr, "topic"); name != "topic" {
		r.set("topic", name, "")
	}
	for _, name := range r.probes.Values(r.q, topic.Expr).Texts {
		if protocol.CheckName(name) != nil || strings.Contains(name, ";") {
			r.ask("%q cannot be the name of a topic. Which column has short names without commas and semicolons?", name)
		}
	}
	ends := r.matching(func(f field) bool {
		return f.isDate() && (colkind.Words("end").In(f.name) || colkind.Words("last-day").In(f.name))
	})
	starts := r.matching(func(f field) bool {
		return f.isDate() && (colkind.Words("start").In(f.name) || colkind.Words("first-day").In(f.name)) && !colkind.Words("end").In(f.name)
	})
	if len(starts) == 1 {
		r.set("member-from", r.output(query.Day(starts[0].Expr), starts[0].name), "the first day in")
	}
	if len(ends) == 1 {
		r.set("member-to", r.output(query.Day(ends[0].Expr), ends[0].name), checkMark+"the first day out; if it is the last day in, write member-through")
	}
	r.addLayout(slices.Concat(starts, ends)...)
	dates := roles.Keep(r.fields, func(f field) bool {
		return f.isDate() && !f.role().IsDeclared() || f.Class == schema.Other && !colkind.Words("id").Ends(f.name)
	})
	flag := cmp.Or(retiredColumn(r.table()), best(r.table(), colkind.Names("member-flag"), func(*schema.Column) bool { return true }))
	switch {
	case len(starts) == 1 && len(ends) == 1:
	case len(starts) > 1 || len(ends) > 1 || len(dates) > len(starts)+len(ends) || len(starts) == 1 && starts[0].keyed:
		r.ask("%s has %s. When does a membership begin (member-from) and end (member-to)?", r.table().Name, fieldNames(dates))
	case flag != nil && len(ends) == 0:
		r.ask("%s has the column %s. Which rows are members?", r.table().Name, flag.Name)
	}
}
