package detect

import (
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"regexp"
)

// Directory is a directory whose files share one mapping.
type Directory struct {
	Path  string
	Files []string // These are the paths of the files that are not empty.
	// ColumnsVary says that some files lack columns of the sample, or have others.
	ColumnsVary bool
}

var (
	// tickerName matches AAPL, BRK-B, ^GSPC, 7203.T, sh600519 and aapl.us. A plain word in lower
	// case does not match, since close.csv is as likely as aapl.csv.
	tickerName = regexp.MustCompile(`^(\^?[A-Z]{1,6}([.=-][A-Z]{1,4}){0,2}|([A-Za-z]{2}\.?)?\d{4,6}(\.[A-Z]{1,4})?|[a-z-]{1,6}\.[a-z]{2})$`)
	// periodName matches a year, a month, and a day with a year of two digits.
	periodName = regexp.MustCompile(`(?i)^((FY|CY)?(19|20)\d\d(0[1-9]|1[0-2])?|[12]\d(0[1-9]|1[0-2])[0-3]\d)$`)
)

// hasTickerNames reports whether most files are named like tickers. d may be nil.
func (d *Directory) hasTickerNames() bool {
	if d == nil {
		return false
	}
	tickers := 0
	for _, path := range d.Files {
		if name := dataset.Stem(path); tickerName.MatchString(name) && !periodName.MatchString(name) {
			tickers++
		}
	}
	return 2*tickers > len(d.Files)
}

// proposeFileSubject makes the name of each file its subject if the names look like tickers. The
// first value of a word holds, so this replaces a question that follows it.
func (g *guess) proposeFileSubject() {
	if g.Directory.hasTickerNames() {
		g.say("subject", "="+dataset.FileSubject, "the name of each file, such as "+dataset.Stem(g.Name))
	}
}

// argument returns what the import command is given to read with the mapping.
func (s *Sample) argument() string {
	path := s.Name
	if s.Directory != nil {
		path = s.Directory.Path
	}
	return oneLine(shellword.Quote(path))
}
