package screen

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// If a clause of a screen is missing for most subjects, the notice "missing_data" gives a few of
// these subjects as examples, each with the cause. A clause is the condition, the option "among",
// or the first sort key. A cause might be that a window needs more reports than the subject has.
//
// expr.Diagnosis finds the cause by evaluating parts of the clause for one subject. That is slow,
// so this file caches the examples. It also skips a subject for which no suspect applies. The
// suspects are the indicators and functions over time of the clause, because only they can be a
// cause (see expr.Suspects).

// diagnoser finds out why one clause of a screen is missing for some subjects.
type diagnoser struct {
	// screen is the universe of the screen, which is still at the screen's point in time.
	screen *universe
	// clause holds the expressions that contain the clause: those of the screen, or those of the
	// option "among".
	clause *expressions
	// request holds the source texts of these expressions.
	request *protocol.Screen
	program *screenProgram
	// item is the index of the clause in clause.picks.
	item int
	// prepared is set if the request executes a prepared screen.
	prepared bool
	// suspects is nil until findSuspects has run.
	suspects *expr.Suspects
}

// diagnoser returns a diagnoser for one clause of the screen that has just run.
func (s *Session) diagnoser(q *protocol.Screen, program *screenProgram, clause notices.Clause) *diagnoser {
	d := &diagnoser{
		screen:   &s.universe,
		clause:   &s.compiler.expressions,
		request:  q,
		program:  program,
		prepared: s.compiler.executed.Prepared != nil,
	}
	// The condition needs no further settings, because it is item 0 of the screen's expressions.
	switch clause {
	case notices.Among:
		among := &s.compiler.narrowing.among
		d.clause = &among.expressions
		d.request = &among.request
		d.program = among.program
	case notices.SortKey:
		d.item = s.compiler.firstKey()
	}
	return d
}

func (d *diagnoser) names() screenCatalog { return screenCatalog{d.screen.Root, d.screen.reader.Own()} }

// errNoSuspect means that no suspect applies to the subject, so a diagnosis could not find a cause.
// It is an error so that the empty result takes no entry in the cache.
var errNoSuspect = errors.New("the subject lacks no value that it has had")

// examples returns one example for each subject key. findSuspects must have been called. It
// diagnoses the subjects that this node owns, and leaves the other examples empty. A lack of memory
// also leaves an example empty, because a notice must not fail a screen that has already finished.
func (d *diagnoser) examples(keys []string) ([]notices.Example, error) {
	u := d.screen
	examples := make([]notices.Example, len(keys))
	queryKey, err := d.queryKey()
	for i := 0; err == nil && i < len(keys); i++ {
		if number, ok := u.Root.Find(keys[i]); ok && (u.Share == nil || u.Root.Owns(number)) {
			diagnose := func() (notices.Example, error) { return d.run(number) }
			examples[i], err = u.service.diagnoses.get(d.appendSubject(queryKey, number), diagnose)
		}
		if errors.Is(err, errNoSuspect) || errors.Is(err, protocol.ErrTooLarge) || errors.Is(err, protocol.ErrOverloaded) {
			examples[i], err = notices.Example{}, nil
		}
	}
	return examples, err
}

// run diagnoses one subject, in a separate universe that contains only this subject.
func (d *diagnoser) run(number uint32) (notices.Example, error) {
	screen := d.screen
	q := d.screen.request
	key := d.screen.Root.Key(number)
	u := screen.service.idleUniverse()
	u.start(screen.ctx, screen.View)
	defer screen.service.release(u)
	single := &protocol.Screen{
		Table:       q.Table,
		Subjects:    []string{key},
		At:          q.At,
		KnownAt:     q.KnownAt,
		Today:       q.Today,
		ReportTypes: q.ReportTypes,
		Fresh:       protocol.FreshNone,
	}
	if _, err := u.open(single); err != nil {
		return notices.Example{}, err
	}
	u.members.partitionList(u.members.numbers())
	// Without a function over time, the only possible causes are an overdue report, and an
	// indicator that the subject's earlier reports have and its current report lacks.
	if !d.suspects.OverTime && !u.lacksAny(d.suspects.Indicators, number) && !u.hasOverdueReport(d.program.reads().Ages, number) {
		return notices.Example{}, cmp.Or(u.reader.Failure(), errNoSuspect)
	}
	if screen.Quick {
		// A diagnosis is too slow for an event loop, so a worker must repeat the screen.
		return notices.Example{}, ErrExpensive
	}
	diagnosis, err := d.diagnosis()
	if err != nil {
		return notices.Example{}, err
	}
	diagnosis.Outside = u.formulasWithout(number, d.program.reads())
	cause, err := diagnosis.Run(u)
	err = cmp.Or(u.reader.Failure(), err)
	if errors.Is(err, protocol.ErrBadRequest) {
		// A diagnosis tries out changed expressions to find a remedy, and such an expression has
		// exceeded the limit on the steps of functions over time. The screen itself is valid, so it
		// must not fail.
		return notices.Example{}, nil
	}
	return notices.ExampleOf(key, &cause), err
}

// diagnosis parses the clause, and returns an expr.Diagnosis for it. It declares the columns of
// stock split ratios as events: most reports lack them by design, so their absence is no cause.
func (d *diagnoser) diagnosis() (*expr.Diagnosis, error) {
	if err := d.clause.parse(d.request, d.names()); err != nil {
		return nil, err
	}
	diagnosis := &expr.Diagnosis{
		Catalog:   d.names(),
		Items:     d.clause.picks,
		Item:      d.item,
		Constants: d.clause.pickConstants(),
	}
	for slot := range d.screen.Root.Slots() {
		if table, column, ok := d.screen.Root.Catalog().Splits(slot); ok {
			diagnosis.Events = append(diagnosis.Events, expr.Column{Table: table, Column: column})
		}
	}
	return diagnosis, nil
}

// findSuspects sets d.suspects to the indicators that could make the clause missing. The program
// caches them.
func (d *diagnoser) findSuspects() error {
	cached := &d.program.suspects[d.item]
	d.suspects = cached.Load()
	if d.suspects != nil {
		return nil
	}
	diagnosis, err := d.diagnosis()
	if err != nil {
		return err
	}
	suspects, err := diagnosis.Suspects()
	d.suspects = &suspects
	if err == nil {
		cached.Store(d.suspects)
	}
	return err
}

// lacksAny reports whether a subject has no current value for an indicator that its earlier reports
// may have. The subject must be the only member of the universe. Errors are recorded in the reader.
func (u *universe) lacksAny(indicators []expr.Column, number uint32) bool {
	block, err := u.Block(0)
	if err != nil {
		return false
	}
	value := make([]float64, 1)
	return slices.ContainsFunc(indicators, func(in expr.Column) bool {
		// resident is nil if the series exists but is not in memory. It may then have any column.
		resident, exists := u.Root.Table(in.Table).Resident(number)
		neverHadValue := !exists || resident != nil && !resident.HasColumn(in.Column)
		if neverHadValue {
			return false
		}
		current := expr.Place{Table: in.Table, Other: in.Table != u.reader.Own()}
		return math.IsNaN(block.Numbers(current, in.Column, value)[0])
	})
}

// hasOverdueReport reports whether a subject's current report is too old for any of some reads.
func (u *universe) hasOverdueReport(ages []expr.Age, number uint32) bool {
	return slices.ContainsFunc(ages, func(age expr.Age) bool { return u.reader.IsOverdue(age, number) })
}

// formulasWithout returns the formulas whose own universe does not include a subject, because the
// subject is not in the formula's topic, or is too old or delisted. It checks the
// formulas that the parameter reads lists, and the formulas that these read in turn. It records
// errors in the reader.
func (u *universe) formulasWithout(number uint32, reads *model.Reads) (without []expr.Column) {
	all := model.Reads{Formulas: slices.Clone(reads.Formulas)}
	// The list grows during the loop, as each formula adds the formulas that it reads.
	for i := 0; i < len(all.Formulas); i++ {
		f := all.Formulas[i]
		all.Add(u.Root.Catalog().ReadsOf(f))
		if f.Topic == "" && f.KeepsAll {
			continue
		}
		own := u.formulaUniverse(f, u.Share)
		if !slices.Contains(own.members.numbers(), number) || own.exclusionOf(number) != (exclusions{}) {
			without = append(without, expr.Column{Table: f.Slot, Column: f.Column})
		}
		u.reader.Fail(own.reader.Failure())
		u.service.release(own)
	}
	return without
}

// queryKey returns a cache key of everything that a diagnosis depends on, except the subject. It
// leaves out the thresholds of the condition, such as the 10 in "pe < 10". Applications vary these
// constants, but they do not change why a value is missing.
func (d *diagnoser) queryKey() ([]byte, error) {
	thresholds, err := d.thresholds()
	if err != nil {
		return nil, err
	}
	u := d.screen
	q := d.screen.request
	reads := d.program.reads()
	keyFields := protocol.Screen{ReportTypes: q.ReportTypes}
	// A diagnosis quotes the text of the clause. The shape (see parse.go) and the constants usually
	// determine that text. They do not if a prepared execution or parameters have supplied the
	// constants, so the key then includes the text itself.
	if d.prepared || d.request.Params != "" {
		keyFields.Where = d.request.Where
		keyFields.Sort = d.request.Sort
		keyFields.Columns = d.request.Columns
	}
	key := appendSized(keyFields.AppendTo(make([]byte, 0, 1024)), d.clause.shape.Key)
	key = u.reader.AppendAttributesKey(u.reader.AppendKey(key))
	for i, c := range d.clause.pickConstants() {
		if slices.Contains(thresholds, i) {
			// Keep only whether a text is empty, because an empty text is a missing value.
			hasText := c.Text != ""
			c = expr.Constant{Number: float64(boolToInt(hasText))}
		}
		key = appendSized(binary.AppendUvarint(key, math.Float64bits(c.Number)), c.Text)
	}
	// The clause may also read other subjects, which of() names either literally or by a computed
	// key.
	for _, other := range reads.Subjects {
		if number, ok := u.Root.Resolve(other); ok {
			key = d.appendSubject(key, number)
		}
	}
	key = appendAges(key, &u.reader, reads.Ages...)
	var allSubjectsVersion uint64
	key, appended := appendKeyed(key, u.Root, reads.Keys, reads.Tables)
	if !appended {
		// The computed keys can name too many subjects to list, so a write to any subject counts.
		allSubjectsVersion = universeVersion(&u.reader, reads.Tables, reads.Later)
	}
	numbers := [...]uint64{
		uint64(d.item),
		uint64(u.Host.Today(u.reader.Own())),
		u.Root.Epoch(),
		u.Root.Catalog().Edition(),
		u.Root.SubjectsVersion(),
		allSubjectsVersion,
	}
	for _, n := range numbers {
		key = binary.AppendUvarint(key, n)
	}
	return key, nil
}

// appendSubject extends a cache key by the name of a subject, and by the versions of the subject's
// series that the clause reads.
func (d *diagnoser) appendSubject(key []byte, number uint32) []byte {
	rt := d.screen.Root
	key = binary.AppendUvarint(appendSized(key, rt.Key(number)), seriesVersion(rt, d.screen.reader.Own(), number))
	for _, slot := range d.program.reads().Tables {
		key = binary.AppendUvarint(key, seriesVersion(rt, slot, number))
	}
	return key
}

// thresholds returns the indexes of the constants that are thresholds of the condition; see
// expr.Tree.Thresholds. The program caches them.
func (d *diagnoser) thresholds() ([]int, error) {
	if !d.clause.where {
		return nil, nil
	}
	if d.program.thresholds.Load() == nil {
		if err := d.clause.parse(d.request, d.names()); err != nil {
			return nil, err
		}
		d.program.thresholds.Store(new(d.clause.picks[0].Tree.Thresholds()))
	}
	return *d.program.thresholds.Load(), nil
}

// appendSized appends text with a length prefix.
func appendSized[T string | []byte](dst []byte, text T) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}
