package job

import (
	"cmp"
	"context"
	"fmt"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/importer/members"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// validateMembers rejects the flags that contradict -members, or need it.
func (o *Options) validateMembers() error {
	switch {
	case !o.Members && o.MemberDays != dataset.MemberDays{}:
		return command.UsageError("-member-from, -member-to, -member-through and -member-as-of need -members")
	case !o.Members:
		return nil
	case o.Partial:
		return command.UsageError("-members and -partial exclude each other: memberships are checked in full before they are written")
	case o.Create || o.Catalog != "" || o.Layout != Layout{}:
		return command.UsageError("-members creates no table, so -create, -catalog and the settings of a table do not apply")
	}
	if err := o.MemberDays.Validate(); err != nil {
		return command.UsageError("%v", err)
	}
	return nil
}

// membersFile is the import of one file of memberships.
type membersFile struct{ *file }

// mirrors reports whether members that the file lacks leave. Whole lists imply that.
func (m membersFile) mirrors() bool { return m.o.Mirror || m.o.MemberDays.AsOf != "" }

func (m membersFile) load(ctx context.Context) error {
	if m.isRestricted(ctx) {
		return fmt.Errorf("%w: -members requires a user with access to all tables, since they share their subjects; nothing was written",
			errRestricted)
	}
	limits, err := m.limitsFor(ctx)
	if err != nil {
		return err
	}
	m.subjects.Subjects = limits.Subjects
	list, err := m.read(ctx)
	if err != nil {
		return err
	}
	sink := m.identity.sink(m.target)
	sum, err := members.Import(ctx, list, members.Options{Subjects: limits.Subjects, Put: sink.PutSubjects, MaxRequest: limits.Pace.MaxRequest,
		DryRun: m.o.DryRun, Mirror: m.mirrors(), Replace: m.o.Replace, Yes: m.o.Yes})
	if err = cmp.Or(err, m.target.Sync()); err == nil {
		m.summarize(list, &sum)
		m.warn(list, &sum)
	}
	return err
}

func (m membersFile) read(ctx context.Context) (*members.List, error) {
	mapping, err := dataset.ReadMembersMapping(m.o.Map, m.o.Words, m.o.MemberDays)
	if err != nil {
		return nil, err
	}
	rekey, err := m.rekeying(ctx, mapping)
	if err != nil {
		return nil, err
	}
	src, err := m.sources.open(ctx, m.stdin, m.report, m.path, dataset.SourceOptions{Mapping: mapping, Edit: rekey})
	if err != nil {
		return nil, err
	}
	defer src.Close()
	if src.Note() != "" {
		m.report.Infof(m.path, "%s", src.Note())
	}
	keys := &m.subjects
	if mapping.Form().ExactKeys {
		keys = nil
	}
	list, err := members.Read(ctx, src.Unwrap().(*dataset.MemberRows), keys, m.o.MaxErrors, m.report.Reject)
	m.report.EndRejects(m.path)
	if err == nil {
		err = list.CheckShape(m.o.MemberDays)
	}
	if err != nil {
		return nil, fmt.Errorf("the check stopped, %s: %w", importer.NothingWritten(m.followsWrites()), err)
	}
	return list, nil
}

func (m membersFile) summarize(list *members.List, sum *members.Summary) {
	did := "imported"
	if m.o.DryRun {
		did = "checked"
	}
	m.report.Infof(m.path, "%s %d rows: %d memberships of %d subjects in %d topics or tags (%d new, %d changed, %d unchanged), "+
		"%d rejected, %d skipped", did, list.Rows, sum.New+sum.Changed+sum.Same, sum.Subjects, sum.Groups, sum.New, sum.Changed, sum.Same,
		list.Rejected, list.Skipped)
	say := func(count members.Count, format string) {
		if count.N > 0 {
			m.report.Infof(m.path, format, count.N, count.First)
		}
	}
	say(sum.Created, "%d subjects are new and have no reports, such as %s")
	say(sum.Shortened, "%d memberships end or become shorter, such as %s")
	say(sum.Removed, "%d members that the file lacks leave, such as %s")
	say(sum.Unlisted, "%d members that the file lacks stay, such as %s; if the file is the whole list, add -mirror")
	if !m.mirrors() { // a mirror is meant to keep the days before its list
		say(sum.Longer, "%d memberships keep stored days outside their rows, such as %s; if the rows are their whole history, add -replace")
	}
}

func (m membersFile) warn(list *members.List, sum *members.Summary) {
	if list.Rows == 0 {
		m.report.Warnf(m.path, "the file has a header but no rows")
	}
	for _, text := range list.Guesses {
		if text != "" {
			m.report.Warnf(m.path, "%s", text)
		}
	}
	// A column of another name than from or to needs its flag anyway, so the flag may be a mistake.
	if text := list.ShapeWarning(m.o.MemberDays, "-"); text != "" {
		m.report.Warnf(m.path, "%s", text)
	}
	if sum.Lookalikes.N > 0 {
		m.report.Warnf(m.path, "%d topics or tags have several spellings, such as %s, each with its own members; if they are the same, "+
			"use one letter case and Unicode form", sum.Lookalikes.N, sum.Lookalikes.First)
	}
	if m.o.DryRun && !m.o.Yes && sum.NeedsYes() {
		m.report.Warnf(m.path, "more than half of the members leave, so the import needs -yes")
	}
}
