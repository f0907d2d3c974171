package dataset

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// Word is a word by which a user says how a file is read: a flag of the import command, and a key
// of section [file] of a mapping, with the same value.
type Word struct{ Name, Usage string }

// SkipEmptyWord is the only word whose value is true or false. See Record.Empty.
const SkipEmptyWord = "skip-empty"

// DuplicatesWord is the word whose values are Duplicates.
const DuplicatesWord = "duplicates"

// Duplicates says what rows mean that seem to be one report. By default, a file with such rows is
// rejected.
type Duplicates string

// The meanings of such rows.
const (
	DuplicatesLast Duplicates = "last" // The last of the rows of one identity wins.
	DuplicatesKeep Duplicates = "keep" // A row that is some hours beside a stored report is another report.
)

// Words are all of them.
var Words = []Word{
	{"format", "file `format`: csv, ndjson, json, xlsx, parquet, sqlite or companyfacts (default: detected from the content)"},
	{"encoding", "text `encoding` of the files and of -keys: gb18030, big5, shift_jis, euc-kr, windows-1252, ... (default: UTF-8); " +
		"a byte order mark overrides it"},
	{"delimiter", "`character` between columns: ;, |, tab, ... (default: detected)"},
	{"header", "for a file without a header: the comma-separated `names` of its columns, or none to select them as 'column 1', 'column 2', ..."},
	{"decimal", "decimal `separator`: . or ,"},
	{"thousands", "thousands `separator`: , or . or ' or space"},
	{"percent", "`mode` for reading 12 %: fraction (0.12) or number (12)"},
	{"suffix", "`meaning` of the letter in 1.5 b or 1.5 m: scale (billion, million) or flags (Eurostat's observation flags)"},
	{"missing", "comma-separated `strings` that mean no value, in addition to NA, N/A, NULL, None, nan, - and . (example: x,-200)"},
	{"date-layout", "`layout` of dates: DD/MM/YYYY, M/D/YY, YYYY年MM月DD日, D-MMM-YYYY, seconds, ..."},
	{"pivot", "first two-digit `year` of the 1900s (default: 69)"},
	{"time-zone", "time `zone` of times that have none: UTC, Asia/Shanghai, ... (default: the market zone of the table)"},
	{"days", "`day` of a time whose offset puts it on another day than UTC: local (default) or utc"},
	{DuplicatesWord, "`rule` for rows that seem to be one report: last lets the last row of an identity win, and keep stores rows that " +
		"are some hours beside stored reports (default: reject the file)"},
	{"skip", "`what` to skip: a number of leading lines, units (the line after the header), notes (lines without a subject or date, and totals), " +
		"commas (at the ends of lines)"},
	{SkipEmptyWord, "store no report for a row without any value, such as a day without trading; its attributes still apply"},
	{"sheet", "`name` of the sheet of a workbook, or of the file in a zip archive"},
	{"merged", "`mode` for merged cells of a workbook: fill (each gets the value) or first (only the first gets it)"},
	{"query", "`SQL` that reads a SQLite, PostgreSQL or MySQL database"},
	{"path", "`path` of the rows in JSON: data.items"},
	{"columns", "`meaning` of the column names: indicators (default), dates, subjects, reports (a transposed file), or for two " +
		"header rows indicators,subjects or subjects,indicators"},
	{"subject", "`column` with the subjects, or =TEXT for all rows, in which " + FileSubject + " is the name of the file"},
	{"pad", "pad numeric subject codes with zeros to this `width`: 6 turns 931 into 000931, and 0 takes every key as it is " +
		"written, even if it resembles another"},
	{"date", "`column` with the report dates, or =DATE for all rows; two columns are written 'A + B'"},
	{"declare-date", "`column` with the publication dates, or =DATE for all rows; of several (A,B), the first that has a date is used"},
	{"report-type", "`column` with the report types, or =TYPE for all rows"},
	{"topic", "`column` with the topics, or =TOPIC for all subjects"},
	{"indicator", "`column` that names the indicator of each value, or =ID for all values"},
	{"value", "`column` with the values, when -indicator names a column"},
	{"comma", "`text` that replaces commas in subject and indicator names, which cannot contain any"},
	{"ignore", "comma-separated `columns` to ignore; * means all unused columns"},
}

// Formats are the values of the word format.
var Formats = []Format{FormatCSV, FormatNDJSON, FormatJSON, FormatXLSX, FormatParquet, FormatSQLite, FormatFacts}

// Format is the form of a file.
type Format string

// The forms of files. This package reads CSV and NDJSON, and others as a Table.
const (
	FormatAuto    Format = ""
	FormatCSV     Format = "csv"
	FormatNDJSON  Format = "ndjson"
	FormatJSON    Format = "json"
	FormatXLSX    Format = "xlsx"
	FormatParquet Format = "parquet"
	FormatSQLite  Format = "sqlite"
	FormatFacts   Format = "companyfacts" // of the SEC
)

// Names says what the names of the columns are.
type Names string

// What the names of columns can be.
const (
	NamesIndicators Names = "indicators"
	NamesDates      Names = "dates"
	NamesSubjects   Names = "subjects"
	NamesReports    Names = "reports" // each column is a report, and the first one names the rows

	// Two header rows, in this order; see stacked.
	NamesIndicatorsSubjects Names = "indicators,subjects"
	NamesSubjectsIndicators Names = "subjects,indicators"
)

// Skip says which lines are no reports.
type Skip struct {
	Lines  int  // at the beginning of the file
	Units  bool // the line behind the names of columns
	Notes  bool // lines without a subject or date
	Commas bool // empty fields behind the last column
}

// Form says what a file is and how its rows and cells are found. The zero value is canonical.
type Form struct {
	Format    Format
	Encoding  string
	Delimiter byte     // 0 = detected
	Header    []string // the names of the columns, or NoHeader; nil = they are in the first row
	Skip      Skip
	SkipEmpty bool // rows without values are no reports
	Sheet     string
	Merged    string // fill, first, or "" = an error
	Query     string
	Path      string
	Names     Names // "" = NamesIndicators

	Duplicates Duplicates
	ExactKeys  bool // A subject key is meant as written, even if it resembles another or a total.

	utcDays bool // A time counts for its UTC day, whatever its offset is.
	numbers cells.Numbers
	dates   cells.Layout
	clock   cells.Clock
	pad     int
	comma   *string // nil = a name with a comma is refused
}

// Form returns how the file is read. A nil mapping reads a canonical one.
func (m *Mapping) Form() Form {
	if m == nil {
		return Form{}
	}
	return m.form
}

// Zone returns the zone of times that have none; nil = it is not given.
func (f Form) Zone() *time.Location { return f.clock.Zone }

// delimiters are names of characters that separate columns.
var delimiters = map[string]byte{"tab": '\t', `\t`: '\t', "comma": ',', "semicolon": ';', "space": ' '}

// signs are names of characters that separate thousands.
var signs = map[string]byte{"space": ' ', "comma": ',', "point": '.', "apostrophe": '\'', "’": '\''}

// sign reads the name of a character, or the character itself, which must be one of those allowed.
func sign(text string, names map[string]byte, allowed string) (byte, error) {
	if c, ok := names[text]; ok {
		text = string(c)
	}
	if len(text) != 1 || allowed != "" && !strings.Contains(allowed, text) || strings.ContainsAny(text, "\"\r\n\x00") || text[0] >= 0x80 {
		if allowed == "" {
			return 0, fmt.Errorf("expected one character, or tab")
		}
		return 0, fmt.Errorf("expected one of %s", strings.Replace(strings.Join(strings.Split(allowed, ""), " "), "   ", " space ", 1))
	}
	return text[0], nil
}

// set reads the value of a word that says something about the form.
func (f *Form) set(word, text string) (err error) {
	switch word {
	case "format":
		return choose(&f.Format, text, Formats)
	case "columns":
		return choose(&f.Names, text, []Names{NamesIndicators, NamesDates, NamesSubjects, NamesReports, NamesIndicatorsSubjects,
			NamesSubjectsIndicators})
	case "suffix":
		return choose(&f.numbers.Suffix, text, []cells.Suffix{cells.SuffixScale, cells.SuffixFlags})
	case "pad":
		if f.pad, err = strconv.Atoi(text); err != nil || f.pad < 0 || f.pad > maxPad {
			err = fmt.Errorf("expected a width from 0 to %d", maxPad)
		}
		f.ExactKeys = f.pad == 0
	case DuplicatesWord:
		return choose(&f.Duplicates, text, []Duplicates{DuplicatesLast, DuplicatesKeep})
	case "days":
		f.utcDays = text == "utc"
		return choose(new(string), text, []string{"local", "utc"})
	case "encoding":
		f.Encoding = text
	case "header":
		f.Header = strings.Split(text, ",")
	case "sheet":
		f.Sheet = text
	case "merged":
		if f.Merged = text; text != "fill" && text != "first" {
			err = fmt.Errorf("expected fill or first")
		}
	case "query":
		f.Query = text
	case "path":
		f.Path = text
	case "comma":
		f.comma = &text
	case "delimiter":
		f.Delimiter, err = sign(text, delimiters, "")
	case "decimal":
		f.numbers.Decimal, err = sign(text, signs, ".,")
	case "thousands":
		f.numbers.Thousands, err = sign(text, signs, "., '")
	case "percent":
		meanings := map[string]cells.Percent{"fraction": cells.PercentFraction, "number": cells.PercentNumber}
		if f.numbers.Percent = meanings[text]; f.numbers.Percent == cells.PercentUnsaid {
			err = fmt.Errorf("expected fraction or number")
		}
	case "missing":
		f.numbers.Missing = list(text)
	case "skip":
		return f.skip(text)
	case SkipEmptyWord:
		return setBool(&f.SkipEmpty, text)
	case "pivot":
		f.clock.Pivot, err = strconv.Atoi(text)
		if err != nil || f.clock.Pivot < 1 || f.clock.Pivot > 99 {
			err = fmt.Errorf("expected a year from 1 to 99")
		}
	case "time-zone":
		if f.clock.Zone, err = time.LoadLocation(text); err != nil {
			err = fmt.Errorf("%w; expected a name such as UTC or Asia/Shanghai", err)
		}
	}
	return err
}

func setBool(dst *bool, text string) (err error) {
	if *dst, err = strconv.ParseBool(text); err != nil {
		return fmt.Errorf("expected true or false")
	}
	return nil
}

// choose sets a value that must be one of some.
func choose[T ~string](dst *T, text string, values []T) error {
	var known []string
	for _, v := range values {
		if text == string(v) {
			*dst = v
			return nil
		}
		known = append(known, string(v))
	}
	return fmt.Errorf("expected one of %s", strings.Join(known, ", "))
}

// list returns the parts of a text between commas that are not empty.
func list(text string) (parts []string) {
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

// maxSkipped bounds the lines that are left out at the beginning of a file.
const maxSkipped = 10_000

func (f *Form) skip(text string) error {
	for _, what := range list(text) {
		switch what {
		case "units":
			f.Skip.Units = true
		case "notes":
			f.Skip.Notes = true
		case "commas":
			f.Skip.Commas = true
		default:
			n, err := strconv.Atoi(what)
			if err != nil || n < 0 || n > maxSkipped {
				return fmt.Errorf("%q: expected a number of lines, units, notes or commas", what)
			}
			f.Skip.Lines = n
		}
	}
	return nil
}
