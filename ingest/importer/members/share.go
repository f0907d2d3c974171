package members

import (
	"maps"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// share is the part that one owner has in one subject.
type share struct {
	owner   *Owner
	subject *protocol.Subject // with its initial values
	rows    []Row
	named   storedGroups // by all links of the owner

	before, after  claims // of the owner
	others         claims
	stored, wanted history
	update         protocol.SubjectUpdate // of the initial values that are not lists
	contested      bool
	deprived       bool // The subject loses something that the owner has not claimed.
}

func newShare(o *Owner, subject *protocol.Subject, versions []protocol.SubjectVersion, rows []Row, named storedGroups) *share {
	s := &share{owner: o, subject: subject, rows: rows, named: named, stored: historyOf(subject, versions), after: claims{}, others: claims{}}
	s.wanted, s.before, s.update.Key = maps.Clone(s.stored), claimsOf(s.stored, o.Name), subject.Key
	for _, name := range o.Others {
		s.others.add(claimsOf(s.stored, name))
	}
	return s
}

// apply finds the wanted attributes and claims, and reports whether an attribute changes.
func (s *share) apply() bool {
	mapped := &s.owner.Mapped
	for _, f := range fields {
		if mapped.Set&f.bit != 0 {
			s.applyField(f)
		}
	}
	for _, kind := range kindsOf(mapped) {
		s.applyList(kind)
	}
	if mapped.Effective.Given {
		s.applyVersions()
	}
	s.applyDelisting()
	return s.update.Set != 0 || stepsOf(s.subject.Key, s.stored, s.wanted) != nil
}

// wasWritten reports whether the owner has written the subject without claims.
func (s *share) wasWritten() bool {
	isID := func(t protocol.Tag) bool { return t.Kind == s.owner.IDKind }
	return s.owner.WasAlone && (len(s.rows) > 0 || slices.ContainsFunc(s.subject.Tags, isID))
}

// inherits reports whether the initial values without a claim are the owner's.
func (s *share) inherits() bool { return s.wasWritten() && !s.owner.Mapped.Effective.Given }

// applyField decides an initial value. The first owner that has a value keeps the attribute.
func (s *share) applyField(f field) {
	value, stored, others := "", f.get(s.subject), s.others[f.name]
	for i := range s.rows {
		if r := &s.rows[i]; r.Set&f.bit != 0 && (!r.Effective.Given || f.bit&protocol.DatedFields == 0) {
			value = f.get(&r.Subject)
		}
	}
	switch taken := slices.Contains(others, ""); {
	case taken && value != "":
		s.after[f.name] = []string{value}
		s.contested = s.contested || value != stored
		return
	case value != "":
		s.after[f.name] = []string{""}
	case taken, s.before[f.name] == nil && !s.inherits():
		return
	case len(others) > 0:
		value = slices.Max(others)
	default:
		value = f.get(new(protocol.NewSubject(s.subject.Key)))
	}
	if value != stored {
		f.set(&s.update, value)
	}
}

// claimList claims the memberships of a kind that the rows have, and returns them.
func (s *share) claimList(kind string) map[string]stays {
	own := map[string]stays{}
	for i := range s.rows {
		if r := &s.rows[i]; !r.Effective.Given {
			for _, text := range r.texts(kind) {
				own[text] = append(own[text], stayOf(r.From, r.To))
			}
		}
	}
	for _, text := range slices.Sorted(maps.Keys(own)) {
		own[text] = union(own[text])
		s.after.addStays(group{Kind: kind, Text: text}, own[text])
	}
	return own
}

// applyList decides the topics, or the tags of a kind. A dated version replaces a whole list, so
// beside dated memberships, a value for all days must be in every version.
func (s *share) applyList(kind string) {
	o, column, h := s.owner, columnOf(kind), s.wanted
	initialOnly := !o.Links && (o.Versioned(column) || kind != topicKind && !o.Linked(column))
	if initialOnly {
		h = history{beginning: h[beginning]}
	}
	all, own, before := h.memberships(kind), s.claimList(kind), s.before.memberships(kind)
	replaces := !o.Links && (s.inherits() || len(own) > 0 && kind != topicKind)
	for text, days := range all {
		mirrored := s.named[group{Kind: kind, Text: text}] && !s.others.hasVersions(column)
		if own[text] == nil && (before[text] != nil || mirrored || replaces && days.index(beginning) >= 0) {
			own[text] = stays{}
		}
	}
	changed, others := false, s.others.memberships(kind)
	for text, days := range own {
		days = union(slices.Concat(days, others[text]))
		changed = changed || !slices.Equal(days, all[text])
		s.deprived = s.deprived || o.Links && before[text] == nil && !days.covers(all[text])
		all[text] = days
	}
	if changed {
		h.setMemberships(kind, all)
		s.wanted[beginning] = h[beginning]
	}
}

// applyVersions replaces the mapped attributes in the dated versions, and keeps their other
// attributes. Of two owners that have versions of an attribute, the later one replaces them once.
func (s *share) applyVersions() {
	o, columns := s.owner, Columns(&s.owner.Mapped)
	dated := slices.DeleteFunc(slices.Clone(s.rows), func(r Row) bool { return !r.Effective.Given })
	has, had := len(dated) > 0, s.before[protocol.EffectiveField] != nil
	if has {
		s.after[protocol.EffectiveField] = columns
	}
	taken := slices.ContainsFunc(columns, s.others.hasVersions)
	s.contested = s.contested || taken && has
	if taken && (had || !has) || !has && !had && !s.wasWritten() {
		return
	}
	for _, day := range s.wanted.days()[1:] {
		v := s.wanted[day]
		rest := v.without(&o.Mapped)
		isReplaced := slices.ContainsFunc(dated, func(r Row) bool { return protocol.DayStart(r.Effective.Seconds) == day })
		s.deprived = s.deprived || !had && !isReplaced && (rest.Set != v.Set || len(rest.Tags) != len(v.Tags))
		s.wanted.put(rest)
	}
	for i := range dated {
		s.wanted.put(s.wanted.on(protocol.DayStart(dated[i].Effective.Seconds)).with(&dated[i]))
	}
	for _, kind := range kindsOf(&o.Mapped) {
		if others := s.others.memberships(kind); len(others) > 0 && o.Linked(columnOf(kind)) {
			all := s.wanted.memberships(kind)
			for text, days := range others {
				all[text] = union(days)
			}
			s.wanted.setMemberships(kind, all)
		}
	}
}

// applyDelisting gives the subject the status delisted from the day that its rows have, and
// withdraws the delisting that the owner has given it before.
func (s *share) applyDelisting() {
	const column = dataset.DelistingDateColumn
	for _, text := range s.before[column] {
		n, err := strconv.ParseInt(text, 10, 32)
		if v := s.wanted.on(n * protocol.SecondsPerDay); err == nil && v.Status == protocol.StatusDelisted && !slices.Contains(s.others[column], text) {
			s.wanted.put(v.without(&protocol.SubjectUpdate{Set: protocol.FieldStatus}))
		}
	}
	for i := range s.rows {
		if delisted := s.rows[i].Delisted; delisted.Given && delisted.Seconds != dataset.NotDelisted {
			day := protocol.DayStart(delisted.Seconds)
			s.wanted.put(s.wanted.on(day).with(&Row{SubjectUpdate: dataset.Delisting(s.subject.Key, day)}))
			s.after[column] = append(s.after[column], strconv.FormatInt(day/protocol.SecondsPerDay, 10))
		}
	}
}

// writes returns the writes that store the result of apply.
func (s *share) writes(exists bool) ([]write, error) {
	s.after.store(s.wanted, s.owner.Name)
	writes, err := s.through(s.stored, s.wanted)
	if len(writes) > 1 { // a crash between the writes must leave no membership without its claim
		both, first, second := claims{}, maps.Clone(s.stored), maps.Clone(s.wanted)
		both.add(s.before)
		both.add(s.after)
		both.store(first, s.owner.Name)
		both.store(second, s.owner.Name)
		writes, err = s.through(s.stored, first, second, s.wanted)
	}
	if err != nil || s.update.Set == 0 && (exists || writes != nil) {
		return writes, err
	}
	if writes == nil {
		writes = []write{{}}
	}
	w := &writes[len(writes)-1]
	w.updates = append(w.updates, s.update)
	w.bytes += len((&protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{s.update}}).AppendTo(nil))
	return writes, nil
}

// through returns the writes that lead from each history to the next.
func (s *share) through(states ...history) (all []write, _ error) {
	for i, to := range states[1:] {
		writes, err := writesOf(s.subject.Key, states[i], to, s.owner.MaxRequest)
		if err != nil {
			return nil, err
		}
		for _, w := range writes {
			for n := range w.updates {
				if u := &w.updates[n]; !u.Effective.Given {
					omitUnchanged(u, states[i][beginning])
				}
			}
		}
		all = append(all, writes...)
	}
	return all, nil
}

// omitUnchanged removes the lists that an update leaves as they are. The writes of an owner are
// unconditional, so repeating such a list could undo the change of another writer.
func omitUnchanged(u *protocol.SubjectUpdate, stored version) {
	lists := version{Set: u.Set, Topics: u.Topics, Tags: u.Tags}
	for _, kind := range kindsOf(u) {
		before, _ := stored.list(kind)
		if after, _ := lists.list(kind); slices.Equal(before, after) {
			lists.unset(kind)
		}
	}
	u.Set, u.Topics, u.Tags = lists.Set, lists.Topics, lists.Tags
}

// without returns a dated version that does not set the attributes of an update.
func (v version) without(u *protocol.SubjectUpdate) version {
	singles := u.Set &^ ListFields
	v = v.with(&Row{SubjectUpdate: protocol.SubjectUpdate{Set: singles}})
	v.Set &^= singles
	for _, kind := range kindsOf(u) {
		v.unset(kind)
	}
	return v
}

// with returns a dated version that also sets the attributes of a row.
func (v version) with(r *Row) version {
	u := protocol.SubjectUpdate{Subject: protocol.Subject{Name: v.Name, Status: v.Status, Category: v.Category, FiscalYearEnd: v.FiscalYearEnd}}
	for _, f := range fields {
		if r.Set&f.bit&protocol.DatedFields != 0 {
			f.set(&u, f.get(&r.Subject))
		}
	}
	v.Name, v.Status, v.Category, v.FiscalYearEnd = u.Name, u.Status, u.Category, u.FiscalYearEnd
	v.Set |= u.Set
	for _, kind := range kindsOf(&r.SubjectUpdate) {
		v.set(kind, r.texts(kind))
	}
	return v
}
