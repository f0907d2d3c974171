package schema_test

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestEveryFieldOfATableIsASettingOrHasItsOwnList(t *testing.T) {
	others := []string{"number", "name", "default_report_type", "indicators", "formulas", "screens", "calendars"}
	fields, _ := wireFields()
	var want, got []string
	for _, f := range fields {
		if key, _, _ := strings.Cut(f, " "); !slices.Contains(others, key) {
			want = append(want, key)
		}
	}
	for _, s := range schema.Settings {
		got = append(got, s.Key)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("protocol.Table -, schema.Settings +:\n%s", diff)
	}
}

func TestASettingIsResetCopiedAndOmitted(t *testing.T) {
	for _, s := range schema.Settings {
		var write, copied protocol.Table
		s.Reset(&write)
		s.Copy(&copied, &write)
		if got := s.Of(&copied).Text(); got != s.Default() || !reflect.DeepEqual(write, copied) {
			t.Errorf("%s: the copy of a reset is %q, want %q", s.Key, got, s.Default())
		}
		if !s.IsSet(&write) {
			t.Errorf("%s: a reset changes nothing", s.Key)
		}
		s.Omit(&write)
		if !reflect.DeepEqual(write, protocol.Table{}) {
			t.Errorf("%s: Omit leaves %+v", s.Key, write)
		}
	}
}

// Python takes the number of a word on the wire from its position.
func TestChoicesAreInTheOrderOfTheirNumbers(t *testing.T) {
	for _, s := range schema.Settings {
		if kindOf(s) != "word" {
			continue
		}
		for i, choice := range s.Choices {
			f := s.Of(new(protocol.Table))
			err := f.Parse(choice)
			if got := reflect.ValueOf(f.Value).Elem().Uint(); err != nil || got != uint64(i+1) {
				t.Errorf("%s: %s is %d (%v), want %d", s.Key, choice, got, err, i+1)
			}
		}
	}
}

func TestEveryNoticeHasAHeadlineAndIsDocumented(t *testing.T) {
	var codes []string
	for _, match := range regexp.MustCompile(`(?m)^\tNotice\w+ += "(\w+)"`).FindAllStringSubmatch(read(t, "protocol/msg_notice.go"), -1) {
		codes = append(codes, match[1])
	}
	slices.Sort(codes)
	if diff := cmp.Diff(codes, slices.Sorted(maps.Keys(schema.Notices))); diff != "" {
		t.Errorf("package protocol -, schema.Notices +:\n%s", diff)
	}
	page := read(t, "docs/reference/notices.md")
	for _, code := range codes {
		if !strings.Contains(page, "| `"+code+"` |") {
			t.Errorf("docs/reference/notices.md has no row for %s", code)
		}
	}
}
