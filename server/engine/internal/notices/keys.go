package notices

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// keyFindings is what is wrong with the subjects that of() reads. Unlike other findings,
// it covers all days of a ranking.
type keyFindings struct {
	unknown affected
}

// affected counts the subjects of the query that have one kind of fault.
type affected struct {
	rows    []expr.Bits // this node's, by chunk
	count   int
	example string // the smallest description of a fault
}

func (a *affected) has(number uint32) bool {
	chunk := int(number >> model.ChunkBits)
	return chunk < len(a.rows) && a.rows[chunk].Has(int(number&model.ChunkMask))
}

func (a *affected) add(number uint32, fault string) { a.addRows(rowOf(number), fault) }

func (a *affected) addRows(added ChunkRows, fault string) {
	if a.rows == nil || fault < a.example {
		a.example = fault
	}
	if lacking := added.Chunk + 1 - len(a.rows); lacking > 0 {
		a.rows = append(a.rows, make([]expr.Bits, lacking)...)
	}
	have := &a.rows[added.Chunk]
	a.count += ChunkRows{Rows: added.Rows.AndNot(*have)}.count()
	*have = have.Or(added.Rows)
}

// second is the partial.Value of the second round. Without findings it is empty.
func (k *keyFindings) second(m *partial.Fold) {
	if k != nil {
		m.Sum(&k.unknown.count)
		m.Least(&k.unknown.example)
	}
}

// HasKeys reports whether a notice may concern a call to of().
func HasKeys(usages []expr.Usage) bool {
	return slices.ContainsFunc(usages, func(u expr.Usage) bool { return len(u.Keys) > 0 })
}

// InspectKeys takes the place of Inspect on a day that gets no notices of its own. Its findings
// outlast Reset, and join those of the next Inspect.
func (a *Audit) InspectKeys() {
	for i := range a.Usages {
		for _, use := range a.Usages[i].Keys {
			a.earlierKeys.inspect(a, use)
		}
	}
}

// ForgetKeys discards the findings of InspectKeys.
func (a *Audit) ForgetKeys() { a.earlierKeys = keyFindings{} }

// beginKeys returns the findings of the first round, or nil if the query needs none.
func beginKeys(a *Audit) *keyFindings {
	if !HasKeys(a.Usages) {
		return nil
	}
	k := a.earlierKeys
	a.ForgetKeys()
	return &k
}

// countKeys inspects the keys at the query's date.
func countKeys(a *Audit, use *expr.Usage, _ *tableFindings) {
	for _, call := range use.Keys {
		a.findings.keys.inspect(a, call)
	}
}

// inspect adds the subjects for which a call reads nothing.
func (k *keyFindings) inspect(a *Audit, use *expr.KeyUsage) {
	if a.Sheet != nil {
		classes := a.faultClasses(use)
		for i := range classes {
			a.eachOf(&classes[i], use.Scope, func(rows ChunkRows) { k.unknown.addRows(rows, classes[i].fault) })
		}
		return
	}
	if a.Chunks != nil && allKeysHaveReports(a, use) {
		return
	}
	rows := keyRowsOf(a, use.Scope)
	eachFault(a, use, rows, func(fault string, readers expr.Bits) {
		for i := range readers.Rows {
			k.unknown.add(rows.source.Number(i), fault)
		}
	})
}

// eachFault evaluates the key of a call for some subjects. It calls visit with each fault, and with
// the rows of the current block that have it.
func eachFault(a *Audit, use *expr.KeyUsage, rows *keyRows, visit func(fault string, readers expr.Bits)) {
	defer rows.source.End()
	faults := map[string]string{}
	a.reader.Fail(use.Keys(rows, func(key string, readers expr.Bits) {
		fault, ok := faults[key]
		if !ok {
			fault = keyFault(a, use, key)
			faults[key] = fault
		}
		if fault != "" {
			visit(fault, readers)
		}
	}))
}

// allKeysHaveReports reports whether no key that a call can compute has a fault. A large universe
// has far fewer keys than subjects, so this is cheaper than computing the key of each subject.
func allKeysHaveReports(a *Audit, use *expr.KeyUsage) bool {
	for _, source := range use.Sources {
		if !a.reader.Root.AllKeysName(source, func(number uint32) bool { return hasAnyReport(a, use, number) }) {
			return false
		}
	}
	return len(use.Sources) > 0
}

// hasAnyReport reports whether a subject has a report in one of the tables that a call reads. It
// is true if the call reads no table.
func hasAnyReport(a *Audit, use *expr.KeyUsage, number uint32) bool {
	reportsIn := func(slot int) bool { return hasReport(a.reader.Table(slot), number) }
	return len(use.Tables) == 0 || slices.ContainsFunc(use.Tables, reportsIn)
}

// keyFault says what is wrong with a key, or returns "". If no subject has the key, a zero byte and
// the key follow.
func keyFault(a *Audit, use *expr.KeyUsage, key string) string {
	number, exists := a.reader.Root.Resolve(key)
	if !exists {
		return fmt.Sprintf("no subject has the key %.80q; import its reports, or correct the key\x00%s", key, key)
	}
	if use.Literal || hasAnyReport(a, use, number) {
		return ""
	}
	return fmt.Sprintf("on %s, %.80q has no report%s; import its reports, or correct the key",
		pit.DayText(a.reader.Day()), key, a.inTable(use.Tables[0]))
}

// hasReport reports whether a subject has a visible report. It reads the series, which may be
// borrowed from another shard.
func hasReport(t *pit.Table, number uint32) (found bool) {
	if t.Empty {
		return false
	}
	t.WithSeries(number, func(of series.Cursor) { found = of.Newest(&t.Filter, t.From, t.To) >= 0 })
	return found
}

// unknownKeys finds keys that lead to no subject, or to a subject without reports.
func unknownKeys(a *Audit) protocol.Notice {
	k := a.findings.keys
	if k == nil || k.unknown.count == 0 {
		return protocol.Notice{}
	}
	fault, key, unknown := strings.Cut(k.unknown.example, "\x00")
	if unknown {
		fault += a.Cache.KeyHint(key)
	}
	return notice(protocol.NoticeUnknownKey, k.unknown.count, "the function of has no value for %s: %s", subjects(k.unknown.count), fault)
}

// keyRows is some subjects as an expr.Universe that caches only texts.
type keyRows struct {
	reader  *pit.Reader
	numbers []uint32
	chunks  []ChunkRows // in place of numbers
	source  ungrouped
}

func keyRowsOf(a *Audit, scope expr.Scope) *keyRows {
	rows := &keyRows{reader: a.reader}
	switch {
	case a.Ranking: // its lists also have subjects without a report
		for _, c := range a.Current(a.reader.Own(), scope) {
			rows.numbers = append(rows.numbers, c.Number)
		}
	case a.Chunks != nil && len(a.Rows[scope]) > 0:
		rows.chunks, rows.source.cache = a.Rows[scope], a.Chunks
	default:
		rows.numbers = a.list(scope)
	}
	return rows
}

// ungrouped is a block as an expr.Source. A key has no function of the universe, so the subjects
// need no groups.
type ungrouped struct {
	pit.Block
	cache Chunks // nil unless the block is a chunk
}

func (u *ungrouped) TextColumn(key expr.TextKey) *expr.TextColumn {
	if u.cache == nil {
		return nil
	}
	return u.cache.Texts(u.Chunk, key)
}

// SpendTexts charges nothing, because the query has been admitted with the same keys.
func (*ungrouped) SpendTexts(int) {}

func (*ungrouped) Groups(_ expr.GroupKey, dst []int32) []int32 {
	clear(dst)
	return dst
}

func (k *keyRows) Blocks() int {
	return len(k.chunks) + (len(k.numbers)+expr.BlockSize-1)/expr.BlockSize
}

func (k *keyRows) Block(i int) (expr.Block, error) {
	b := &k.source
	if k.chunks != nil {
		b.Begin(k.reader, k.chunks[i].Chunk, nil)
		b.Members = k.chunks[i].Rows
	} else {
		rest := k.numbers[i*expr.BlockSize:]
		b.Begin(k.reader, -1, rest[:min(len(rest), expr.BlockSize)])
		b.Members = expr.FirstBits(b.Len)
	}
	return expr.Block{Source: b, Len: b.Len, Members: b.Members}, k.Check()
}

func (k *keyRows) Check() error {
	k.reader.Proceed()
	return k.reader.Err()
}
