// Package subjectlimit has the details of the errors with which a node rejects a write because a
// subject is full. protocol/SPEC.md defines them.
package subjectlimit

import (
	"strconv"
	"strings"
)

// Versions is the detail for a subject that would have too many dated versions.
const Versions = "versions"

const reportsPrefix = "reports "

// Reports returns the detail for a subject that would have count reports.
func Reports(subject string, count int) string {
	return reportsPrefix + strconv.Itoa(count) + " " + subject
}

// ParseReports reads what Reports returned. ok is false for any other detail.
func ParseReports(detail string) (subject string, count int, ok bool) {
	rest, ok := strings.CutPrefix(detail, reportsPrefix)
	number, subject, _ := strings.Cut(rest, " ")
	count, err := strconv.Atoi(number)
	return subject, count, ok && err == nil && subject != ""
}
