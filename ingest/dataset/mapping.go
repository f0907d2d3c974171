package dataset

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/kamaitachi/kamaitachi/conf/maps"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
	"gopkg.in/ini.v1"
)

// Mapping describes a file that was not made for Kamaitachi. docs/reference/import-options.md lists
// the keys of its file.
type Mapping struct {
	name    string // "" = it is made of words alone
	builtIn bool
	form    Form
	// plain says that the mapping has only words by which a file is opened: what is in it is
	// canonical.
	plain bool
	// canonical says that columns which the mapping does not mention are those of a canonical file.
	canonical    bool
	ownNames     bool // columns that the mapping does not mention are indicators of their own names
	lowerCase    bool // in lower case
	ignoresAll   bool // or they have no use
	undated      bool // the rows only describe subjects
	constantKey  string
	constantDate dateText
	named        string               // the column with the names of indicators, where each row has one value
	value        string               // the column with that value
	valueID      string               // the indicator of all values that columns named by dates or subjects have
	unflagged    []string             // names and patterns of the indicators whose unit implies no Flag
	changesOnly  bool                 // a later declaration has only what changed
	uses         map[string][]*action // by column
	constants    protocol.SubjectUpdate
	reportType   string            // constant
	period       string            // constant
	indicators   map[string]string // column -> indicator
	ignored      string            // the names of columns without a use, each between two commas

	constantDeclared dateText
	knownBy          bool     // a column has a time by which the values were known
	afterPeriod      bool     // only a date after the report date is a declare date
	optional         []string // columns that the file may lack
	absentType       string   // the report type if the file lacks its column

	skipNoSubject bool
	skipNoDate    bool
	skipUnlisted  bool     // rows whose report type has no translation
	nulls         []string // texts that stand for an empty field
	join          *join

	settings protocol.Table              // of [table] and [formulas]
	perShare []string                    // names and patterns of indicators
	shares   []string                    // likewise
	kinds    map[string]protocol.Measure // by indicator
	units    map[string]string           // likewise

	formWarnings map[string]string // by the form of a company's annual filing

	alternatives []Alternatives
	adjusted     *Adjusted
	prefix       string            // of the subjects
	keyFields    []string          // the columns of the code and the subject in a file of keys
	absentKey    string            // the subject if the file lacks its column
	absentNotes  map[string]string // by column: what a user must know of a file that lacks it
	sharesSplits bool              // a new table uses the split ratios of the other tables

	members *MemberDays // nil = the rows are not memberships
}

// Empty reports whether the mapping says nothing of what is in a file, which is then canonical.
func (m *Mapping) Empty() bool { return m == nil || m.plain }

// mentions reports whether the mapping says something of a column.
func (m *Mapping) mentions(column string) bool {
	_, isIndicator := m.indicators[column]
	return isIndicator || m.uses[column] != nil || m.isAlternative(column) || strings.Contains(m.ignored, joinedList(column))
}

// MapsTo reports whether the mapping, which may be nil, names an indicator as that of a column.
func (m *Mapping) MapsTo(id string) bool {
	if m == nil {
		return false
	}
	for _, mapped := range m.indicators {
		if mapped == id {
			return true
		}
	}
	return m.valueID == id
}

// join names the file with the names of subjects.
type join struct {
	file, key, name string
}

// LoadMapping returns the shipped mapping of that name (maps.Names), or else the mapping in the
// file at that path.
func LoadMapping(name string) (*Mapping, error) { return ReadMapping(name, nil) }

// ReadMapping is LoadMapping with words (see Words) that replace those of the mapping's section
// [file]. Without a name there are only these.
func ReadMapping(name string, words map[string]string) (*Mapping, error) {
	text, err := MappingText(name)
	if err != nil {
		return nil, err
	}
	m, err := parseMapping(text, name, words)
	if err == nil {
		m.builtIn = IsBuiltInMapping(name)
	}
	return m, err
}

// MappingText returns the text of the mapping that LoadMapping reads.
func MappingText(name string) ([]byte, error) {
	if text, builtIn := maps.Text(name); name == "" || builtIn {
		return text, nil
	}
	f, err := os.Open(name)
	if os.IsNotExist(err) {
		return nil, fmt.Errorf("%w %s: no such file; the built-in mappings are %s", ErrMapping, name, strings.Join(maps.Names(), ", "))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMapping, err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, MaxMappingBytes+1))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMapping, err)
	}
	if len(text) == 0 { // A failed import -detect leaves such a file, which would mean the canonical format.
		return nil, fmt.Errorf("%w %s: the file is empty; import -detect prints a mapping", ErrMapping, name)
	}
	return text, nil
}

// ParseMapping reads a mapping. Errors mention name.
func ParseMapping(text []byte, name string) (*Mapping, error) { return parseMapping(text, name, nil) }

func parseMapping(text []byte, name string, words map[string]string) (*Mapping, error) {
	return parseMappingOf(text, name, words, nil)
}

func parseMappingOf(text []byte, name string, words map[string]string, members *MemberDays) (*Mapping, error) {
	if len(text) > MaxMappingBytes {
		return nil, fmt.Errorf("%w %s: larger than %d bytes", ErrMapping, name, MaxMappingBytes)
	}
	text, err := textfile.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrMapping, name, err)
	}
	file, err := ini.LoadSources(ini.LoadOptions{
		KeyValueDelimiters:         "=",
		IgnoreContinuation:         true,
		AllowShadows:               true, // so that a key that is given twice is seen
		AllowDuplicateShadowValues: true,
	}, text)
	if err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrMapping, name, err)
	}
	m := &Mapping{name: name, uses: map[string][]*action{}, indicators: map[string]string{}, members: members}
	p := mappingParser{Mapping: m, file: file, flags: words}
	if err := p.parse(); err != nil {
		if name == "" {
			return nil, err
		}
		return nil, fmt.Errorf("%w %s: %w", ErrMapping, name, err)
	}
	return m, nil
}

// mappingParser reads the sections of a mapping file.
type mappingParser struct {
	*Mapping
	file  *ini.File
	flags map[string]string // words that a user gave beside the mapping
	words map[string]string // of section [file], with those in their place

	replaced []string // declare-date columns that an option has replaced
}

// section reads one section.
type section struct {
	name   string
	values map[string]string
	order  []string
}

// fixedKeys are the keys of each section whose keys are given.
var fixedKeys = map[string]string{
	"rows":         "null without_subject without_report_date unlisted_report_type",
	"file":         fileKeys(),
	"subject":      "column prefix default without_column keys",
	"adjusted":     "splits per_share shares dividends dividends_unless",
	"report_date":  "column layout default",
	"declare_date": "column fallback known_by layout null time time_layout changes_only after_period",
	"report_type":  "column default without_column",
	"period":       "column default",
	"year":         "column min max",
	"names":        "file key name column",
	"ignore":       "columns",
	"optional":     "columns",
	"vendor":       "title columns unless note", // package vendors reads it
	"table":        strings.Join(schema.INIKeys(), " "),
}

// freeSections are those with keys of the user's choice.
const freeSections = "report_type.values period.values optional.notes constants attributes indicators alternatives kinds units " +
	"formulas forms"

func (m *mappingParser) parse() error {
	for _, s := range m.file.Sections() {
		if s.Name() == ini.DefaultSection && len(s.Keys()) == 0 {
			continue
		}
		if err := m.checkSection(s); err != nil {
			return fmt.Errorf("[%s]: %w", s.Name(), err)
		}
	}
	for _, step := range []struct {
		section string
		read    func(section) error
	}{
		{"file", m.readForm}, {"file", m.memberOptions},
		{"rows", m.rows}, {"subject", m.subject}, {"report_date", m.reportDate}, {"declare_date", m.declareDate},
		{"report_type", m.withoutColumn}, {"report_type", m.reportTypes}, {"period", m.periods}, {"year", m.year}, {"constants", m.constant},
		{"attributes", m.attributes}, {"names", m.names}, {"indicators", m.values}, {"alternatives", m.readAlternatives},
		{"optional", m.optionalColumns},
		{"ignore", m.ignore}, {"table", m.table}, {"kinds", m.describe}, {"units", m.readUnits}, {"formulas", m.formulas},
		{"adjusted", m.readAdjusted}, {"optional.notes", m.optionalNotes},
		{"forms", m.warnedForms}, {"file", m.shape},
	} {
		if err := step.read(m.section(step.section)); err != nil && step.section != "file" {
			return fmt.Errorf("[%s]: %w", step.section, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// checkSection refuses unknown sections and keys.
func (m *mappingParser) checkSection(s *ini.Section) error {
	fixed, ok := fixedKeys[s.Name()]
	if !ok && !hasWord(freeSections, s.Name()) {
		return fmt.Errorf("unknown section")
	}
	for _, k := range s.Keys() {
		if len(k.ValueWithShadows()) > 1 {
			return fmt.Errorf("%s is given twice", k.Name())
		}
		if _, answered := m.flags[k.Name()]; k.Value() == openQuestion && !(answered && s.Name() == "file") {
			return fmt.Errorf("%s = %s: unresolved setting: replace the question mark with a value that its "+
				"comment suggests", k.Name(), openQuestion)
		}
		if ok && !hasWord(fixed, k.Name()) {
			return fmt.Errorf("unknown key %s; expected one of %s", k.Name(), strings.ReplaceAll(fixed, " ", ", "))
		}
	}
	return nil
}

// openQuestion is the value that import -detect leaves where a file can be read in two ways.
const openQuestion = "?"

func hasWord(words, word string) bool {
	for w := range strings.FieldsSeq(words) {
		if w == word {
			return true
		}
	}
	return false
}

// section returns the keys and raw values of a section; none if there is no such section.
func (m *mappingParser) section(name string) section {
	s := section{name: name, values: map[string]string{}}
	if !m.file.HasSection(name) {
		return s
	}
	for _, k := range m.file.Section(name).Keys() {
		s.values[k.Name()] = k.Value()
		s.order = append(s.order, k.Name())
	}
	return s
}
