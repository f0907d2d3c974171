package quotes

import (
	"errors"
	"fmt"
	"time"
)

// Hours are the keys that limit quotes to the hours of their calendars. The zero value sets no
// limit.
//
// They are not among the Options, because changing them needs no copy. The cluster stores them in
// the feed's cursor, which an earlier release can read, and not in its definition.
type Hours struct {
	Rule       string `json:"rule,omitempty"`        // Rule is CalendarHours, AllHours or "".
	AfterClose string `json:"after_close,omitempty"` // AfterClose is a duration, or "".
}

// The values of the key quote-hours.
const (
	CalendarHours = "calendar"
	AllHours      = "all"
)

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
	rule := HoursRule{Applies: h.Rule == CalendarHours}
	switch {
	case !rule.Applies && h.Rule != "" && h.Rule != AllHours:
		return rule, fmt.Errorf("quote-hours = %s: expected %s or %s; the hours themselves belong in a calendar of the table "+
			"(docs/reference/catalog.md#calendars)", h.Rule, CalendarHours, AllHours)
	case h.AfterClose == "":
		return rule, nil
	case !rule.Applies:
		return rule, errors.New("quote-after-close needs quote-hours = " + CalendarHours)
	}
	margin, err := time.ParseDuration(h.AfterClose)
	if err != nil || margin < 0 || margin > maxAfterClose {
		return rule, fmt.Errorf("quote-after-close = %s: expected a duration from 0s to %.0fh, such as 10m", h.AfterClose, maxAfterClose.Hours())
	}
	rule.Margin, rule.IgnoresLate = int64(margin/time.Second), true
	return rule, nil
}
