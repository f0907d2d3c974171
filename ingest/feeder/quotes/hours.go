package quotes

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Hours are the keys that say how the hours of calendars limit quotes. With the zero value, a quote
// outside those hours starts no day.
//
// They are not among the Options, because changing them needs no copy. The cluster stores them in
// the feed's cursor, which an earlier release can read, and not in its definition.
type Hours struct {
	Rule       string // Rule is AllHours or "".
	AfterClose string // AfterClose is a duration, or "".
}

// AllHours is the value of the key quote-hours with which a quote at any hour starts its day.
const AllHours = "all"

// StoredHours is the form of Hours in a cursor, where only the rule "calendar" limits quotes.
type StoredHours struct {
	Rule       string `json:"rule,omitempty"`
	AfterClose string `json:"after_close,omitempty"`
}

const calendarHours = "calendar"

// Stored returns the keys for a cursor.
func (h *Hours) Stored() StoredHours {
	return StoredHours{cmp.Or(h.Rule, calendarHours), h.AfterClose}
}

// Hours returns the keys that have the effect of the stored rule.
func (s StoredHours) Hours() Hours {
	if s.Rule == calendarHours {
		return Hours{AfterClose: s.AfterClose}
	}
	return Hours{Rule: AllHours}
}

// maxAfterClose is the maximum of the key quote-after-close.
const maxAfterClose = 12 * time.Hour

// Keys returns the options by their names in a configuration file.
func (h *Hours) Keys() map[string]*string {
	return map[string]*string{"quote-hours": &h.Rule, "quote-after-close": &h.AfterClose}
}

// HoursRule is the parsed form of Hours.
type HoursRule struct {
	// Applies says that a quote outside the hours starts no day.
	Applies bool
	// Margin is the number of seconds after a close that count as part of the hours.
	Margin int64
	// IgnoresLate says that a quote after the margin does not update a day that has started.
	IgnoresLate bool
}

// Parse checks the keys, and returns their rule.
func (h *Hours) Parse() (HoursRule, error) {
	rule := HoursRule{Applies: h.Rule == ""}
	switch {
	case !rule.Applies && h.Rule != AllHours:
		return rule, fmt.Errorf("quote-hours = %s: expected %s, or remove the key; the hours of the table's calendars apply without it "+
			"(docs/reference/feeds.md#trading-hours)", h.Rule, AllHours)
	case h.AfterClose == "":
		return rule, nil
	case !rule.Applies:
		return rule, errors.New("quote-after-close has no effect with quote-hours = " + AllHours + "; remove one of them")
	}
	margin, err := time.ParseDuration(h.AfterClose)
	if err != nil || margin < 0 || margin > maxAfterClose {
		return rule, fmt.Errorf("quote-after-close = %s: expected a duration from 0s to %.0fh, such as 10m", h.AfterClose, maxAfterClose.Hours())
	}
	rule.Margin, rule.IgnoresLate = int64(margin/time.Second), true
	return rule, nil
}
