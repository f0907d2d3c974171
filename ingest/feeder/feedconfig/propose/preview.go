package propose

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/outline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// previewRows is the most rows of a section that its preview reads.
const previewRows = 50_000

// addPreviews shows what each section would store. It goes by the query and the keys of a finished
// section, as the feeder does. The rows of a private table are never shown, since the file is
// likely to be shared.
func addPreviews(sections []*section) {
	for _, s := range sections {
		var subjects *section
		if at := slices.IndexFunc(sections, func(other *section) bool { return other.name == s.get("references") }); at >= 0 {
			subjects = sections[at]
		}
		if s.decided("subject") && !s.private && (subjects == nil || !subjects.private) {
			s.preview = s.outline(subjects)
		}
	}
}

func (s *section) decided(key string) bool {
	return s.get(key) != "" && s.get(key) != feedconfig.Undecided
}

// sampleSQL selects the columns that some keys name from the first rows, as c0, c1 and so on.
func (s *section) sampleSQL(limit string, keys ...string) string {
	from := s.table().SQL
	if len(s.q.Outputs) > 0 {
		from = "(" + s.q.String() + ")"
	}
	var columns []string
	for i, key := range keys {
		name, _, _ := strings.Cut(s.get(key), "[")
		columns = append(columns, fmt.Sprintf("fed.%s AS c%d", schema.Quote(s.q.DB, name), i))
	}
	return fmt.Sprintf("SELECT %s FROM %s fed%s", strings.Join(columns, ", "), from, limit)
}

var bytePart = regexp.MustCompile(`\[(\d+):(\d*)\]$`)

// used returns the part of a cell that a key selects, as date = stamp[0:8] does.
func (s *section) used(key, cell string) string {
	if part := bytePart.FindStringSubmatch(s.get(key)); part != nil {
		if to, err := strconv.Atoi(part[2]); err == nil {
			cell = cell[:min(to, len(cell))]
		}
		from, _ := strconv.Atoi(part[1]) // they are digits
		cell = cell[min(from, len(cell)):]
	}
	return strings.TrimSpace(cell)
}

// subjectOf returns the key of the subject in a cell; "" = none.
func (s *section) subjectOf(cell string) string {
	if cell = s.used("subject", cell); cell == "" || s.spell == nil {
		return cell
	}
	return s.spell(cell)
}

// outline returns the lines of a preview. subjects is the section that turns IDs into the keys of
// subjects, or nil.
func (s *section) outline(subjects *section) []string {
	keys, dated := []string{"subject"}, s.decided("date") && s.get("date-layout") != feedconfig.Undecided
	if dated {
		keys = append(keys, "date")
	}
	long := dated && s.decided("indicator") // several rows form a report
	if long {
		keys = append(keys, slices.DeleteFunc([]string{"declare-date", "report-type"}, func(key string) bool { return !s.decided(key) })...)
	}
	sql, naming, subjectAt := s.sampleSQL(fmt.Sprint(" LIMIT ", previewRows+1), keys...), s, 0
	if subjects != nil {
		sql = fmt.Sprintf("SELECT head.*, named.c1 FROM (%s) head LEFT JOIN (%s) named ON named.c0 = head.c0", sql, subjects.sampleSQL("", "id", "subject"))
		naming, subjectAt = subjects, len(keys)
	}
	rows, failure := s.probes.Query(sql)
	switch {
	case failure != "":
		return []string{"No sample could be read: " + failure}
	case len(rows) == 0:
		return []string{"It would store nothing yet: there are no rows."}
	}
	lines := []string{"It would store, from all rows:"}
	if len(rows) > previewRows {
		rows, lines[0] = rows[:previewRows], fmt.Sprintf("It would store, from a sample of %d rows:", previewRows)
	}
	var stored outline.Outline
	seen, unusable := map[string]bool{}, 0
	for _, row := range rows {
		subject := naming.subjectOf(row[subjectAt])
		if subject == "" {
			unusable++
		} else if !dated {
			stored.AddSubject(subject)
		} else if day, err := colkind.Day(s.used("date", row[1]), s.get("date-layout")); err != nil {
			unusable++
		} else if report := fmt.Sprintf("%q %d %q", subject, day, row[2:len(keys)]); !seen[report] {
			seen[report] = long
			stored.Add(subject, day)
		}
	}
	for _, line := range stored.Lines() {
		lines = append(lines, "- "+line)
	}
	if unusable > 0 {
		lines = append(lines, fmt.Sprintf("- not counted, for lack of a known subject or a valid date: %d of the rows", unusable))
	}
	return lines
}
