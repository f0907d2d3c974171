package compare

import (
	"context"
	_ "embed" // the catalog
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/protocol"
)

//go:embed application.yaml
var applicationCatalog []byte

// The size of the application's market.
const (
	appDays       = 500
	appQuarters   = 40
	appIndicators = 30
	appPastDays   = 335 // calendar days up to the last day, through which past screens move
)

// applicationFile is the name of the application's catalog among the files of a market.
const applicationFile = "application.yaml"

// overdueDays is the default limit of age of a daily table.
const overdueDays = 14

// appSpec identifies a realistic market.
type appSpec struct {
	subjects       int
	statementsOnly bool // with six indicators, and without prices
	day            bool // The market is the one that the example's trading day uses.
}

// appData is what a lab keeps for the application's benchmarks.
type appData struct {
	markets   map[appSpec]*appMarket // shared by both builds
	imported  map[appSpec]string     // data directories, of which each node gets a copy
	shared    *appNode
	guarded   *appNode // This node belongs to the running benchmark.
	day       *dayNode
	counted   *dayNode // This node runs under callgrind.
	publicDay *appNode
	library   *appNode
	peers     map[*database]*shell
}

// appMarket is a realistic market whose files have been written.
type appMarket struct {
	*generator.Realistic
	dir          string
	subjectFiles []string
	tables       []string
	live         []liveStock
}

// liveStock is a stock that is neither delisted nor halted, with its last bar.
type liveStock struct {
	key string
	bar generator.Bar
}

// appMarket returns the market of a spec, which is written on first use. It ends yesterday, because
// fresh and notices count from a node's clock.
func (l *lab) appMarket(spec appSpec) (a *appMarket, err error) {
	if a := l.app.markets[spec]; a != nil {
		return a, nil
	}
	o := generator.RealisticOptions{Subjects: spec.subjects, Days: appDays, Seed: 1, To: protocol.At(time.Now().Unix() - protocol.SecondsPerDay)}
	if spec.day {
		a, err = l.writeDayMarket(o)
	} else {
		a, err = writeAppMarket(l.newDir("realistic"), o, spec.statementsOnly)
	}
	if err != nil {
		return nil, err
	}
	l.app.markets[spec] = a
	return a, nil
}

func writeAppMarket(dir string, o generator.RealisticOptions, statementsOnly bool) (_ *appMarket, err error) {
	a := &appMarket{dir: dir, subjectFiles: []string{"companies.csv"}, tables: []string{"finance"}}
	o.Quarters = appQuarters
	files := []string{"catalog.yaml", "companies.csv", "finance.csv"}
	if !statementsOnly {
		o.Indicators, a.tables, files = appIndicators, append(a.tables, "fx", "px"), append(files, "fx.csv", "px.csv")
	}
	if a.Realistic, err = generator.NewRealistic(o); err != nil {
		return nil, err
	}
	if err := errors.Join(a.WriteFiles(a.dir, files...), a.writeCatalog(applicationCatalog)); err != nil {
		return nil, err
	}
	if !statementsOnly {
		a.findLiveStocks()
	}
	return a, nil
}

// writeCatalog writes the formulas and screens that the application adds to the market's tables.
func (a *appMarket) writeCatalog(catalog []byte) error {
	return os.WriteFile(a.file(applicationFile), catalog, 0o600)
}

func (a *appMarket) findLiveStocks() {
	for c := range a.Companies() {
		last := c.Bars[len(c.Bars)-1]
		if !slices.ContainsFunc(a.Days, func(day int64) bool { return day > last.Day && c.Exchange.IsOpen(day) }) {
			a.live = append(a.live, liveStock{c.Key, last})
		}
	}
}

func (a *appMarket) file(name string) string { return filepath.Join(a.dir, name) }

func (a *appMarket) pastDates() dateSpan {
	return dateSpan{first: a.LastDay()/protocol.SecondsPerDay - appPastDays, days: appPastDays}
}

// firstFreshDay returns the earliest day of a bar that is not overdue on a day, in seconds.
func (a *appMarket) firstFreshDay(day int64) int64 {
	after, _ := slices.BinarySearch(a.Days, day+1)
	return a.Days[max(after-1, 0)] - overdueDays*protocol.SecondsPerDay
}

// someStocks returns n distinct live stocks. The smallest market has over 90.
func (a *appMarket) someStocks(rnd *rand.Rand, n int) (some []liveStock) {
	for picked := map[int]bool{}; len(some) < n; {
		if i := rnd.IntN(len(a.live)); !picked[i] {
			picked[i], some = true, append(some, a.live[i])
		}
	}
	return some
}

func (a *appMarket) someKeys(rnd *rand.Rand, n int) (keys []string) {
	for _, s := range a.someStocks(rnd, n) {
		keys = append(keys, s.key)
	}
	return keys
}

// importApp returns a data directory with a market and both catalogs. Each is imported once.
func (l *lab) importApp(ctx context.Context, spec appSpec, a *appMarket) (string, error) {
	if dir, ok := l.app.imported[spec]; ok {
		return dir, nil
	}
	dir := l.newDir("market")
	if err := l.applyCatalogs(ctx, dir, a.file("catalog.yaml"), a.file(applicationFile)); err != nil {
		return "", err
	}
	for _, file := range a.subjectFiles {
		if _, err := l.command(ctx, nil, "import", "-db", dir, a.file(file)); err != nil {
			return "", err
		}
	}
	for _, table := range a.tables {
		if _, err := l.command(ctx, nil, "import", "-db", dir, "-create", "-table", table, a.file(table+".csv")); err != nil {
			return "", err
		}
	}
	l.app.imported[spec] = dir
	return dir, nil
}

// applyCatalogs applies files to a data directory, through a node that runs meanwhile.
func (l *lab) applyCatalogs(ctx context.Context, dir string, files ...string) (err error) {
	var ends []func() error
	defer func() { err = errors.Join(err, closeAll(&ends)) }()
	n, err := l.startNode(ctx, &ends, dir)
	if err != nil {
		return err
	}
	for _, file := range files {
		if _, err := l.command(ctx, nil, "catalog", "apply", "-addr", n.Addrs["native"], file); err != nil {
			return err
		}
	}
	return nil
}

// appNode is a node with a realistic market.
type appNode struct {
	*node
	data  *appMarket
	web   webClient
	index uint64 // of the last quotes
}

// startApp starts a node on a copy of a market. The other arguments are those of startNode and
// runNodeAs.
func (l *lab) startApp(ctx context.Context, ends *[]func() error, spec appSpec, token string, set ...string) (*appNode, error) {
	a, err := l.appMarket(spec)
	if err != nil {
		return nil, err
	}
	imported, err := l.importApp(ctx, spec, a)
	if err != nil {
		return nil, err
	}
	dir := l.newDir("node")
	if err := os.CopyFS(dir, os.DirFS(imported)); err != nil {
		return nil, err
	}
	*ends = append(*ends, func() error { return os.RemoveAll(dir) })
	settleDisk()
	n, err := l.runNodeAs(ctx, ends, child.NodeArgs(dir, set...), token)
	if err != nil {
		return nil, err
	}
	web := l.web(n.Addrs["http"])
	web.token = token
	return &appNode{node: n, data: a, web: web}, n.awaitIdle(ctx)
}

// renewClient gives a node that outlives a benchmark a client whose connections close with the
// current benchmark.
func (l *lab) renewClient(n *appNode) {
	token := n.web.token
	n.web = l.web(n.Addrs["http"])
	n.web.token = token
}

// sharedApp returns the node of the requests at the newest date, which is started on first use.
// The benchmarks that compare it with the market's true figures come before those that write.
func (l *lab) sharedApp(ctx context.Context) (_ *appNode, err error) {
	if n := l.app.shared; n != nil {
		l.renewClient(n)
		return n, nil
	}
	l.app.shared, err = l.startApp(ctx, &l.closers, appSpec{subjects: l.o.Subjects}, "")
	return l.app.shared, err
}
