package compare

const (
	narrowTable = "6 indicators"
	wideTable   = "200 indicators"
	sameSix     = "6 of 200 indicators"
)

// P18: a table with many indicators, whose rows lie further apart. Requests ask for any four of
// them; to tell what the width of the table costs alone, others ask for four of the same six. These
// have a node of their own: one that serves two sides is written to twice as often as that of the
// third.
var p18 = []*contest{
	wideAndNarrow("P1 (scenario 3, no request ever repeated), 8 x 16, over a table of 200 indicators against one of 6", false),
	wideAndNarrow("the same while 1,000 reports a second are written", true),
}

func wideAndNarrow(what string, writes bool) *contest {
	return &contest{
		id: "P18", what: what, more: 9,
		sides: []side{
			ours{shape: rankings, name: wideTable, wide: 200, writes: writes},
			ours{shape: rankings, name: narrowTable, wide: 6, writes: writes},
			ours{shape: rankings, name: sameSix, wide: 200, asked: 6, own: "six asked", writes: writes},
		},
		lines: []line{
			{of: serverCPU, a: wideTable, b: narrowTable, must: 1.3, aim: 1.1, atMost: true},
			{of: throughput, a: wideTable, b: narrowTable},
			{of: serverCPU, a: sameSix, b: narrowTable},
		},
	}
}
