package compare

import "slices"

// pastGroup selects pastNames in Options.Only.
const pastGroup = "past"

// pastNames are what `make bench-past` runs: pastSuite, and the related benchmarks of other suites.
var pastNames = slices.Concat(names(pastSuite), []string{"screen-newest", "screen-past", "screen-past-new", "trading-latency",
	"trading-publish", "research-panel", "research-ranks", "research-backtest"})

// pastSuite measures reads at past dates, and what a long history costs at a start and on disk.
var pastSuite = []*benchmark{
	{
		name: "screen-past-periods", what: "at a new past date each time, with yoy and ttm",
		cached: "both: yoy and ttm per report; ours: time index; peer: days of validity",
		sides: []side{sideFunc{subject, newDatePeriodScreen.openNode}, queried{polarsDatabase, &newDatePeriodScreen},
			queried{numpyDatabase, &newDatePeriodScreen}},
		ratios: []ratio{againstPolars, againstNumPy},
		builds: cpuInSlices,
	},
	{
		name: "screen-past-sample", what: "the same on real filings, over HTTP with notices",
		cached: "time index, yoy and ttm per report",
		sides:  []side{sideFunc{subject, openSampleScreens}},
		builds: cpuInSlices,
	},
	{
		name: "screen-past-corrected", what: "at a new past date, just after 20 corrections",
		cached: "the time index from before the write",
		sides:  []side{sideFunc{subject, openCorrectedScreens}},
		builds: noWorse(serverCPU),
	},
	{
		name: "screen-past-first", what: "the first past screen after a start",
		cached: "ours: nothing; peer: each report's days of validity",
		sides:  []side{sideFunc{subject, openFirstScreen}, queried{polarsDatabase, &pastScreen}},
		ratios: []ratio{againstPolars},
		builds: noWorse(serverCPU),
	},
	{
		name: "screen-past-daily", what: "at a new date in 2,000 subjects x 2,500 days, without windows",
		cached: nothingCached,
		sides:  []side{sideFunc{subject, openDailyScreens}},
		builds: cpuInSlices,
	},
	{
		name: "start", what: "a node with 2,000 subjects x 2,500 days, until it is ready", rounds: DefaultLargeRounds,
		cached: "the disk is in the page cache",
		sides:  []side{sideFunc{subject, openStarts}},
		builds: noWorse(wallTime),
	},
	{
		name: "disk-size", what: "its data directory after an import by date, per report", rounds: 1,
		cached: nothingCached,
		sides:  []side{sideFunc{subject, openDiskSize}},
		builds: noWorse(size),
	},
	{
		name: "panel-wide", what: "one panel of 100 factors, 40 with ranks inside windows", rounds: DefaultLargeRounds, alone: true,
		cached: nothingCached,
		sides:  []side{widePanels{subject, 100}, widePanels{tenPanels, 10}},
		ratios: []ratio{{key: "ten", of: serverCPU, peers: []string{tenPanels}, floor: 1.1, aim: 0.7}},
	},
}
