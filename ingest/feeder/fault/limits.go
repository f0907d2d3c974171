package fault

import (
	"errors"
	"regexp"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/subjectlimit"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The messages of nodes up to release 0.4.0, whose rejections have no detail.
var (
	tooManyReports  = regexp.MustCompile(`subject (".*") would have (\d+) rows, at most`)
	tooManyVersions = regexp.MustCompile(`subject ".*" would have (more than )?\d+ dated versions`)
)

// LimitOf returns the detail of a bad request, which package subjectlimit reads; "" if it has none.
func LimitOf(err error) string {
	rejection, ok := errors.AsType[*protocol.Error](err)
	switch {
	case !ok || rejection.Code != protocol.CodeBadRequest:
		return ""
	case rejection.Detail != "":
		return rejection.Detail
	}
	return limitOfOlderNode(rejection.Message)
}

func limitOfOlderNode(message string) string {
	if tooManyVersions.MatchString(message) {
		return subjectlimit.Versions
	}
	match := tooManyReports.FindStringSubmatch(message)
	if match == nil {
		return ""
	}
	subject, badName := strconv.Unquote(match[1])
	count, badCount := strconv.Atoi(match[2])
	if badName != nil || badCount != nil {
		return ""
	}
	return subjectlimit.Reports(subject, count)
}
