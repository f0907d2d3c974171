package colkind

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestCodeAndFileHaveTheSameKeys(t *testing.T) {
	used := map[string]bool{}
	for function, lists := range map[string]map[string][]string{"Names": loaded().names, "Words": loaded().words} {
		for key, list := range lists {
			used[function+`("`+key+`")`] = slices.Contains(strings.Fields(string(wordsFile)), "@"+key)
			if !every(list, func(word string) bool { return word == Plain(word) }) {
				t.Errorf("%s has a word that no name can match: %q", key, list)
			}
		}
	}
	for key := range loaded().patterns {
		used[`Pattern("`+key+`")`] = false
	}
	root := os.DirFS("../../..")
	call := regexp.MustCompile(`(?:colkind\.|[^.\w])((?:Names|Words|Pattern)\([^ )]*\))`)
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(root, path)
		if !strings.Contains(string(source), "colkind") {
			return err
		}
		for _, match := range call.FindAllStringSubmatch(string(source), -1) {
			if _, found := used[match[1]]; !found {
				t.Errorf("%s: %s is not in words.ini", path, match[1])
			}
			used[match[1]] = true
		}
		return nil
	}
	for _, dir := range []string{"cmd", "ingest"} {
		if err := fs.WalkDir(root, dir, visit); err != nil {
			t.Fatal(err)
		}
	}
	for key, isUsed := range used {
		if !isUsed {
			t.Errorf("nothing uses %s", key)
		}
	}
}

func best(role Role, noun string, names ...string) string {
	var columns []*string
	for i := range names {
		columns = append(columns, &names[i])
	}
	if found := Best(role, noun, columns, func(name *string) string { return *name }); found != nil {
		return *found
	}
	return ""
}

func TestNames(t *testing.T) {
	for _, c := range []struct{ got, want any }{
		{strings.Join(Split("GICSSectorID_2"), " "), "gics sector id 2"},
		{Stem("SectorID"), "sector"},
		{Stem("id"), "id"},
		{Words("entity").Ends("DimSecurities"), true},
		{Words("entity").Ends("security_prices"), false},
		{Words("lookup").In("ccy_code"), true}, // from an included list
		{Words("id").In("paid"), false},
		{best(Names("declare-date"), "", "close", "ann_date", "F_ANN_DATE"), "F_ANN_DATE"},
		{Names("declare-date").Has("披露日期"), true}, // from a continued line
		{best(Names("subject"), "", "close"), ""},
		{best(Names("table-name"), "sector", "title", "SectorName"), "SectorName"},
		{Words("deleted").Only("is_deleted", Words("marker-filler")), true},
		{Words("deleted").Only("deleted_by", Words("marker-filler")), false},
	} {
		if c.got != c.want {
			t.Errorf("got %v, want %v", c.got, c.want)
		}
	}
}
