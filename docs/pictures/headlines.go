package main

import (
	"fmt"
	"slices"
	"strings"
	"text/template"
)

// headlineTexts are the templates of the headlines by page, for a value of type figures.
var headlineTexts = map[string]string{
	"README.md":    englishHeadlines,
	benchmarksPage: englishHeadlines,
	"README.zh.md": chineseHeadlines,
}

const englishHeadlines = `- With 20,000 personal watchlists and all prices moving twice a second, computing, sorting and pushing a page takes
  {{.Pushed}} times the server CPU of a PUBLISH of a ready one, in the cheaper of Redis and Valkey.
- A node ranks 50 subjects {{.Rankings}} times per second, on {{.Cores}} cores shared with the load generator.
- A ranking takes {{.Ranking}} times the server CPU of a GET of a precomputed result, in the cheaper of Redis and Valkey.
  Computing it takes {{.Computed}} times our CPU in {{.Scriptable}}, the best of the scriptable caches measured.
- With its columns cached, a screen of {{.Subjects}} subjects takes {{.Gets.Min}} to {{.Gets.Max}} times the CPU of that GET.
  The best of PostgreSQL, SQLite, DuckDB and polars takes {{.Cached.Min}} to {{.Cached.Max}} times our CPU.
{{if .NewDate}}- With a new date each time and nothing cached, a screen takes {{.NewDateGets}} times the CPU of that GET.
  The best of those databases takes {{.NewDate}} times our CPU.
{{end}}- For windows over daily prices, the better of polars and DuckDB takes {{.Windows}} times our CPU with a new date each time,
  and {{.CachedWindows}} times with our windows cached.
- Durable writes have {{.Writes}} times the throughput of etcd.
`

const chineseHeadlines = `- 在 20,000 个自选股列表、全部价格每秒变动两次的负载下，计算、排序并推送一页的服务端 CPU 时间
  是 PUBLISH 一条现成消息的 {{.Pushed}} 倍（取 Redis 和 Valkey 中较低者）。
- 单个节点每秒完成 {{.Rankings}} 次 50 个主体的排名（与压测程序共用 {{.Cores}} 个核）。
- 一次排名的服务端 CPU 时间是 GET 返回现成结果的 {{.Ranking}} 倍（取 Redis 和 Valkey 中较低者）。
  所测的可编程缓存中 {{.Scriptable}} 最快，它计算同样的排名，CPU 时间是 Kamaitachi 的 {{.Computed}} 倍。
- 列已缓存时，筛选 {{.Subjects}} 个主体的 CPU 时间是上述 GET 的 {{.Gets.Min}} 到 {{.Gets.Max}} 倍；
  PostgreSQL、SQLite、DuckDB 和 polars 中最快者是 Kamaitachi 的 {{.Cached.Min}} 到 {{.Cached.Max}} 倍。
{{if .NewDate}}- 每次换一个日期、没有缓存时，筛选的 CPU 时间是上述 GET 的 {{.NewDateGets}} 倍；
  这些数据库中最快者是 Kamaitachi 的 {{.NewDate}} 倍。
{{end}}- 在日行情上计算窗口，每次换一个日期时，polars 和 DuckDB 中较快者的 CPU 时间是 Kamaitachi 的 {{.Windows}} 倍；
  Kamaitachi 已缓存窗口结果时为 {{.CachedWindows}} 倍。
- 持久化写入的吞吐量是 etcd 的 {{.Writes}} 倍。
`

// newDate is the screen with nothing cached. Reports of release 0.2.0 do not have it.
const newDate = "screen-past-new"

// figures are the formatted numbers of the headlines.
type figures struct {
	Cores                          int
	Subjects, Rankings, Ranking    string
	Computed, Scriptable, Pushed   string
	Cached, Gets                   interval // of cached screens: the peer's CPU over ours, and ours over a GET's
	NewDate, NewDateGets           string   // the same of newDate; "" = the report does not have it
	Windows, CachedWindows, Writes string
}

type interval struct{ Min, Max string }

func intervalOf(v []float64) interval { return interval{number(slices.Min(v)), number(slices.Max(v))} }

// headlineFigures returns the figures of a report with both suites. The texts name all peers, so
// all must have been measured.
func headlineFigures(r *report) (*figures, error) {
	if err := r.require("ranking/get", "ranking/get/redis-get", "ranking/get/valkey-get", "ranking-computed/best",
		"ranking-computed/best/tarantool", "writes/etcd", "windows-past/best", "windows-past/best/polars", "windows-past/best/duckdb",
		"windows-newest/best", "windows-newest/best/polars", "windows-newest/best/duckdb"); err != nil {
		return nil, err
	}
	median := func(id string) string { return number(r.find(id).Figure.Median) }
	ranking := r.benchmark("ranking")
	f := &figures{Cores: ranking.Machine.Cores, Subjects: digits(float64(r.Subjects)), Rankings: digits(ranking.side(subject).QPS.Median),
		Ranking: median("ranking/get"), Computed: median("ranking-computed/best"), Scriptable: r.find("ranking-computed/best").Peer,
		Windows: median("windows-past/best"), CachedWindows: median("windows-newest/best"), Writes: median("writes/etcd")}
	best, gets, err := screenRatios(r, "screen-newest", "screen-past", "screen-periods", "screen-groups")
	if err != nil {
		return nil, err
	}
	f.Cached, f.Gets = intervalOf(best), intervalOf(gets)
	if r.benchmark(newDate) != nil {
		if best, gets, err = screenRatios(r, newDate); err != nil {
			return nil, err
		}
		f.NewDate, f.NewDateGets = number(best[0]), number(gets[0])
	}
	return f, nil
}

// screenRatios returns for each screen the best peer's CPU time over ours, and ours over that of
// the GET of the benchmark "ranking".
func screenRatios(r *report, names ...string) (best, gets []float64, err error) {
	ranking := r.benchmark("ranking")
	get := ranking.side(r.find("ranking/get").Peer)
	for _, name := range names {
		id := name + "/best"
		if err := r.require(id, id+"/postgresql", id+"/sqlite", id+"/duckdb", id+"/polars"); err != nil {
			return nil, nil, err
		}
		b := r.benchmark(name)
		if b.Machine.CPU != ranking.Machine.CPU || b.Machine.Cores != ranking.Machine.Cores {
			return nil, nil, fmt.Errorf("%s and ranking are from different machines; measure the screens and ranking on one", name)
		}
		best, gets = append(best, r.find(id).Figure.Median), append(gets, b.side(subject).CPU.Median/get.CPU.Median)
	}
	return best, gets, nil
}

// fill executes a template of headlineTexts.
func (f *figures) fill(text string) (string, error) {
	var out strings.Builder
	err := template.Must(template.New("headlines").Parse(text)).Execute(&out, f)
	return out.String(), err
}
