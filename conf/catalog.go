package conf

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// LoadCatalog returns the tables of the catalog file at path ("" = the built-in catalog.ini), by
// number:
//
//	[table.finance]
//	number = 1                                             ; greater than 0, of one table alone
//	default_report_type = 0408
//	series = quarter:3m, annual:12m                        ; optional
//	cadence = quarter                                      ; or month, day; optional
//	keep = 10y                                             ; optional, like those below
//	report_types = annual, quarter
//	amendments = merge
//	splits = px.split
//	placement = split
//	market_zone = America/New_York
//	[table.finance.indicators]
//	operating_income = 1001 | operating income | CNY | flow  ; id = code | title | unit | kind
//
// Code, title, unit and kind may be empty, and per_share or shares may follow the kind after a
// comma.
// A table may have no indicators, with or without the
// section: the first write to it names its columns c0, c1, ... The error names the file, section
// and key of the first fault.
func LoadCatalog(path string) ([]protocol.Table, error) {
	data, source, err := readSource(path, "catalog.ini")
	if err != nil {
		return nil, err
	}
	return parseCatalog(data, source)
}

// The two sections of a table are called tablePrefix + name, and the same + indicatorsSuffix.
const (
	tablePrefix      = "table."
	indicatorsSuffix = ".indicators"
)

func parseCatalog(data []byte, source string) ([]protocol.Table, error) {
	sections, err := parseINI(data, source)
	if err != nil {
		return nil, err
	}
	p := catalogParser{source: source, indicators: map[string][]protocol.Indicator{}}
	for _, s := range sections {
		name, isTable := strings.CutPrefix(s.name, tablePrefix)
		owner, isIndicators := strings.CutSuffix(name, indicatorsSuffix)
		switch {
		case !isTable:
			err = p.fault(s.name, "", fmt.Errorf("%w; expected [%sNAME] or [%sNAME%s]",
				ErrUnknownSection, tablePrefix, tablePrefix, indicatorsSuffix))
		case isIndicators:
			p.indicators[owner], err = p.readIndicators(s)
		default:
			err = p.readTable(s, name)
		}
		if err != nil {
			return nil, err
		}
	}
	return p.join()
}

// catalogParser collects the two sections of each table.
type catalogParser struct {
	source     string
	tables     []protocol.Table
	indicators map[string][]protocol.Indicator // by table name
}

// fault returns an *Error about a section, or about one of its keys.
func (c *catalogParser) fault(section, key string, err error) error {
	return &Error{Source: c.source, Section: section, Key: key, NoValue: true, Err: err}
}

// bad returns an *Error about a value.
func (c *catalogParser) bad(section, key, value, expect string) error {
	return &Error{Source: c.source, Section: section, Key: key, Value: value,
		Err: fmt.Errorf("%w: expected %s", ErrBadValue, expect)}
}

// refuse returns an *Error about a part of a value that package protocol refuses.
func (c *catalogParser) refuse(section string, v parsedValue, part string, reason error) error {
	return &Error{Source: c.source, Section: section, Key: v.key, Value: v.text,
		Err: fmt.Errorf("%w: %s: %w", ErrBadValue, part, reason)}
}

// readTable reads [table.NAME].
func (c *catalogParser) readTable(s parsedSection, name string) error {
	if err := protocol.CheckName(name); err != nil {
		return c.fault(s.name, "", fmt.Errorf("%w: table name: %w", ErrBadValue, err))
	}
	if isDigits(name) {
		return c.fault(s.name, "", fmt.Errorf("%w: a table name must not consist of digits only", ErrBadValue))
	}
	t := protocol.Table{Name: name}
	for _, v := range s.values {
		switch v.key {
		case "number":
			n, err := strconv.ParseUint(v.text, 10, 32)
			if err != nil || n == 0 {
				return c.bad(s.name, v.key, v.text, "a positive integer")
			}
			t.Number = uint32(n)
		case "default_report_type":
			if err := protocol.CheckName(v.text); err != nil {
				return c.refuse(s.name, v, "a report type", err)
			}
			t.DefaultReportType = v.text
		default:
			if err := c.readSetting(s.name, v, &t); err != nil {
				return err
			}
		}
	}
	if t.Number == 0 {
		return c.fault(s.name, "number", ErrMissing)
	}
	if t.DefaultReportType == "" {
		return c.fault(s.name, "default_report_type", ErrMissing)
	}
	if i := slices.IndexFunc(c.tables, func(o protocol.Table) bool { return o.Number == t.Number }); i >= 0 {
		return &Error{Source: c.source, Section: s.name, Key: "number", Value: fmt.Sprint(t.Number),
			Err: fmt.Errorf("%w: [%s%s] already has this number", ErrConflict, tablePrefix, c.tables[i].Name)}
	}
	c.tables = append(c.tables, t)
	return nil
}

// readSetting reads one of the other keys of [table.NAME].
func (c *catalogParser) readSetting(section string, v parsedValue, t *protocol.Table) error {
	keys := schema.INIKeys()
	if !slices.Contains(keys, v.key) {
		return c.fault(section, v.key, fmt.Errorf("%w; expected number, default_report_type, %s", ErrUnknownKey, schema.Or(keys)))
	}
	if err := schema.ParseINI(t, v.key, v.text); err != nil {
		return c.refuse(section, v, "the "+v.key, err)
	}
	return nil
}

// readIndicators reads [table.NAME.indicators]. Ids and codes share one namespace.
func (c *catalogParser) readIndicators(s parsedSection) ([]protocol.Indicator, error) {
	if len(s.values) > protocol.MaxIndicators {
		return nil, c.fault(s.name, "", fmt.Errorf("%w: %d indicators; expected at most %d",
			ErrBadValue, len(s.values), protocol.MaxIndicators))
	}
	list := make([]protocol.Indicator, 0, len(s.values))
	owner := map[string]string{} // id or code -> id
	for _, v := range s.values {
		ind, err := c.readIndicator(s.name, v)
		if err != nil {
			return nil, err
		}
		names := []string{ind.ID, ind.Code}
		if ind.Code == "" || ind.Code == ind.ID {
			names = names[:1]
		}
		for _, name := range names {
			if other, taken := owner[name]; taken {
				return nil, &Error{Source: c.source, Section: s.name, Key: v.key, Value: v.text,
					Err: fmt.Errorf("%w: %s is the id or code of %s", ErrConflict, name, other)}
			}
			owner[name] = ind.ID
		}
		list = append(list, ind)
	}
	return list, nil
}

// readIndicator reads id = code | title | unit | kind.
func (c *catalogParser) readIndicator(section string, v parsedValue) (protocol.Indicator, error) {
	if err := checkKey(v.key); err != nil {
		return protocol.Indicator{}, c.fault(section, v.key, fmt.Errorf("%w: indicator id: %w", ErrBadValue, err))
	}
	parts := strings.Split(v.text, "|")
	if len(parts) > 4 {
		return protocol.Indicator{}, c.bad(section, v.key, v.text, "code | title | unit | kind")
	}
	parts = append(parts, "", "", "")
	ind := protocol.Indicator{
		ID:    v.key,
		Code:  strings.TrimSpace(parts[0]),
		Title: strings.TrimSpace(parts[1]),
		Unit:  strings.TrimSpace(parts[2]),
	}
	if ind.Code != "" {
		if err := protocol.CheckIndicator(ind.Code); err != nil {
			return ind, c.refuse(section, v, "the code", err)
		}
	}
	if err := protocol.CheckText(ind.Title); err != nil {
		return ind, c.refuse(section, v, "the title", err)
	}
	if err := protocol.CheckText(ind.Unit); err != nil {
		return ind, c.refuse(section, v, "the unit", err)
	}
	if kind := strings.TrimSpace(parts[3]); kind != "" {
		if err := ind.SetKind(kind); err != nil {
			return ind, c.refuse(section, v, "the kind", err)
		}
	}
	return ind, nil
}

// join gives the tables their indicators and sorts them by number.
func (c *catalogParser) join() ([]protocol.Table, error) {
	for i := range c.tables {
		t := &c.tables[i]
		t.Indicators = c.indicators[t.Name] // none: saves name its columns c0, c1, ...
		delete(c.indicators, t.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(c.indicators)) {
		return nil, c.fault(tablePrefix+name, "", fmt.Errorf("%w: required by its indicators section", ErrMissing))
	}
	if len(c.tables) == 0 || len(c.tables) > protocol.MaxTables {
		return nil, fmt.Errorf("%s: %w: %d tables; expected 1 to %d", c.source, ErrBadValue, len(c.tables), protocol.MaxTables)
	}
	slices.SortFunc(c.tables, func(a, b protocol.Table) int { return int(int64(a.Number) - int64(b.Number)) })
	return c.tables, nil
}

// errComment refuses a name that would be read as a comment at the beginning of a line. ini.v1
// returns such a name for a line with only a dash.
var errComment = errors.New("it begins with #, which starts a comment")

// checkKey returns an error if text cannot be the id of an indicator.
func checkKey(text string) error {
	if strings.HasPrefix(text, "#") {
		return errComment
	}
	return protocol.CheckIndicator(text)
}

func isDigits(text string) bool {
	return strings.Trim(text, "0123456789") == ""
}
