// Package feedconfig reads the configuration file of kamaitachi feed. The packages below it
// propose such a file for the schema of a database.
package feedconfig

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/ini.v1"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxFileBytes limits the size of a file.
const maxFileBytes = 1 << 20

// Feed is a section [feed NAME].
type Feed struct {
	Name, Source string
	URL          string // it may have a password
	Keys         []Key  // those of its source, and then its own
}

// Key is a line of a section.
type Key struct {
	Name, Value string
	Inherited   bool // from the source
}

// IsRelativeMapping reports whether a value of the key map is a path from the directory of the
// configuration file, rather than an absolute path or the name of a built-in mapping.
func IsRelativeMapping(value string) bool {
	return value != "" && !filepath.IsAbs(value) && !dataset.IsBuiltInMapping(value)
}

// Line returns the text of a key, which Read reads back. The comment may be "".
func Line(key, value, comment string) string {
	if strings.ContainsAny(value, ";#\"'`\n") {
		value = `"""` + value + `"""`
	}
	if comment == "" {
		return key + " = " + value
	}
	return fmt.Sprintf("%-31s ; %s", key+" = "+value, comment)
}

// Read returns the feeds of a file, which has at least one.
func Read(path string) ([]Feed, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if err != nil {
		return nil, err
	}
	feeds, err := parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return feeds, nil
}

func parse(text []byte) (feeds []Feed, err error) {
	if len(text) > maxFileBytes {
		return nil, fmt.Errorf("the file is larger than %d bytes", maxFileBytes)
	}
	text, err = textfile.Decode(text)
	if err != nil {
		return nil, err
	}
	file, err := ini.LoadSources(ini.LoadOptions{KeyValueDelimiters: "=", IgnoreContinuation: true, SpaceBeforeInlineComment: true,
		AllowShadows: true, AllowDuplicateShadowValues: true, AllowNonUniqueSections: true}, spacedComment.ReplaceAll(text, []byte(" $1")))
	if err != nil {
		return nil, errors.New(withoutURL(strings.TrimSpace(err.Error())))
	}
	var sources []Feed
	for _, s := range file.Sections() {
		kind, name, _ := strings.Cut(strings.Join(strings.Fields(s.Name()), " "), " ")
		switch kind = strings.ToLower(kind); {
		case s.Name() == ini.DefaultSection && len(s.Keys()) == 0:
		case kind == "source":
			sources, err = appendSection(sources, name, s, true)
		case kind == "feed":
			feeds, err = appendSection(feeds, name, s, false)
		default:
			err = errors.New("keys belong in a section [source NAME] or [feed NAME]")
		}
		if err != nil {
			return nil, fmt.Errorf("[%s]: %w", withoutURL(s.Name()), err)
		}
	}
	if feeds, err = applyAnswers(sources, feeds); err != nil {
		return nil, err
	}
	if len(feeds) == 0 || len(sources) == 0 {
		return nil, errors.New("expected the sections [source NAME] and [feed NAME]; kamaitachi feed init writes them")
	}
	for i := range feeds {
		f := &feeds[i]
		at := slices.IndexFunc(sources, func(s Feed) bool { return s.Name == f.Source || f.Source == "" && len(sources) == 1 })
		if at < 0 {
			return nil, fmt.Errorf("[feed %s]: the key source must name a section [source NAME]", f.Name)
		}
		f.Source, f.URL, f.Keys = sources[at].Name, sources[at].URL, slices.Concat(sources[at].Keys, f.Keys)
	}
	return feeds, checkURLs(sources)
}

// spacedComment matches the start of a comment after any blank. The parser knows only the space.
var spacedComment = regexp.MustCompile(`[\t\p{Zs}]([;#])`)

// withoutURL cuts a text where a URL, and so a password, may begin.
func withoutURL(text string) string {
	if before, _, found := strings.Cut(text, "://"); found {
		return before + "://..."
	}
	return text
}

func appendSection(all []Feed, name string, s *ini.Section, isSource bool) ([]Feed, error) {
	if err := protocol.CheckName(name); err != nil {
		return nil, fmt.Errorf("the name of the section: %w", err)
	} else if withoutURL(name) != name || slices.ContainsFunc(all, func(f Feed) bool { return f.Name == name }) {
		return nil, errors.New("each section needs a name of its own")
	}
	f, seen := Feed{Name: name}, map[string]bool{}
	for _, k := range s.Keys() {
		key, value := strings.ReplaceAll(strings.ToLower(withoutURL(k.Name())), "_", "-"), k.Value()
		switch {
		case seen[key] || len(k.ValueWithShadows()) > 1:
			return nil, fmt.Errorf("%s is given twice", key)
		case !isSource && (key == "url" || key == "slot" || key == "heartbeat" || key == "poll-load"):
			return nil, fmt.Errorf("%s belongs in the section of the source", key)
		case isSource && key == "overwrite":
			return nil, errors.New("overwrite belongs in the section of each feed whose table you hand over")
		case key == "url":
			f.URL = value
		case key == "source" && !isSource:
			f.Source = value
		default:
			f.Keys = append(f.Keys, Key{key, value, isSource})
		}
		seen[key] = true
	}
	return append(all, f), nil
}

func checkURLs(sources []Feed) error {
	names := map[string]string{}
	for _, s := range sources {
		db, err := sqldb.Parse(s.URL)
		if err != nil {
			return fmt.Errorf("[source %s]: url: %w", s.Name, err)
		} else if other := names[db.String()]; other != "" {
			return fmt.Errorf("[source %s]: [source %s] has the same url; the feeds of a database share one source", s.Name, other)
		}
		names[db.String()] = s.Name
	}
	return nil
}
