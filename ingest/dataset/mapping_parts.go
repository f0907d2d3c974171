package dataset

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// partOf matches a part of a column: focus[4:], acceptance[0:8].
var partOf = regexp.MustCompile(`^(.+)\[(\d*):(\d*)\]$`)

// use adds an action to a column.
func (m *mappingParser) use(column string, act action) error {
	if match := partOf.FindStringSubmatch(column); match != nil {
		column = match[1]
		act.from, _ = strconv.Atoi(match[2]) // empty = 0
		act.to, _ = strconv.Atoi(match[3])
		if act.from >= MaxRowBytes || act.to >= MaxRowBytes || act.to != 0 && act.from >= act.to {
			return fmt.Errorf("%s: the range from byte %s to byte %s is empty", match[0], match[2], match[3])
		}
	}
	act.column = column
	m.uses[column] = append(m.uses[column], &act)
	return nil
}

// skip reads reject or skip.
func (s section) skip(key string) (bool, error) {
	switch s.values[key] {
	case "", "reject":
		return false, nil
	case "skip":
		return true, nil
	}
	return false, fmt.Errorf("%s = %s: expected reject or skip", key, s.values[key])
}

// flag reads yes or no.
func (s section) flag(key string) (bool, error) {
	switch strings.ToLower(s.values[key]) {
	case "yes", "true", "on", "1":
		return true, nil
	case "", "no", "false", "off", "0":
		return false, nil
	}
	return false, fmt.Errorf("%s = %s: expected yes or no", key, s.values[key])
}

func (m *mappingParser) rows(s section) (err error) {
	if m.skipNoSubject, err = s.skip("without_subject"); err == nil {
		m.skipNoDate, err = s.skip("without_report_date")
	}
	if err == nil {
		m.skipUnlisted, err = s.skip("unlisted_report_type")
	}
	for text := range strings.SplitSeq(s.values["null"], ",") {
		if text = strings.TrimSpace(text); text != "" {
			m.nulls = append(m.nulls, text)
		}
	}
	if m.form.Skip.Notes {
		m.skipNoSubject, m.skipNoDate = true, true
	}
	return err
}
