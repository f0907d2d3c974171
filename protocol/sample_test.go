package protocol

import (
	"fmt"
)

// sample is a message of each kind as tests, golden frames and fuzz seeds use it.
type sample struct {
	name    string
	op      Op // of the request, or of the request that the reply answers
	reply   Code
	isReply bool
	message Message
	empty   func() Message // a new one to decode into
}

func (s *sample) frame() []byte {
	if s.isReply {
		dst := BeginReply(nil, &ReplyHeader{ID: 7, Code: s.reply, Applied: 1000})
		return FinishFrame(s.message.AppendTo(dst), 0)
	}
	dst := BeginRequest(nil, &RequestHeader{ID: 7, Op: s.op, Deadline: 250})
	return FinishFrame(s.message.AppendTo(dst), 0)
}

func (s *sample) payload() []byte { return s.message.AppendTo(nil) }

// want is what decoding should give.
func (s *sample) want() Message {
	if m, ok := s.message.(Empty); ok {
		return &m
	}
	return s.message
}

func fresh[T any, P interface {
	*T
	Message
}]() Message {
	return P(new(T))
}

var sampleView = View{Table: "finance", IDs: []string{"operating_income", "1002"}, ReportTypes: []string{"0408"},
	KnownAt: At(1664496000), With: WithSubjects | WithReports}

var sampleRanking = Ranking{Field: "operating_income", Order: Ascending, Offset: 20, Limit: 10}

var sampleSelection = Selection{Kind: "concept", Topic: "stock_a_listing_pool", Subject: "33:00000001", Keyword: "internet"}

var sampleRange = Range{From: At(1577836800), To: At(1703980800)}

// samples has every message of SPEC.md.
func samples() []sample {
	return append(requestSamples(), replySamples()...)
}

func requestSamples() []sample {
	return []sample{
		{name: "hello", op: OpHello, empty: fresh[Hello], message: &Hello{MinVersion: 1, MaxVersion: 1, Client: "kamaitachi-go/1",
			ClusterID: "00112233445566778899aabbccddeeff", Token: "secret", Features: []string{"prepare"}}},
		{name: "ping", op: OpPing, empty: fresh[Empty], message: Empty{}},
		{name: "snapshot", op: OpSnapshot, empty: fresh[Snapshot], message: &Snapshot{View: sampleView, Ranking: sampleRanking,
			Subjects: []string{"33:00000001", "33:00000002"}, Timestamp: At(1703980800), Range: sampleRange}},
		{name: "snapshot_topic", op: OpSnapshot, empty: fresh[Snapshot], message: &Snapshot{View: View{IDs: []string{"1001"}},
			Topic: "stock_a_listing_pool"}},
		{name: "snapshot_where", op: OpSnapshot, empty: fresh[Snapshot], message: &Snapshot{View: View{IDs: []string{"1001"}},
			Topic: "stock_a_listing_pool", Where: "pe < 30"}},
		{name: "select_snapshot_where", op: OpSelectSnapshot, empty: fresh[SelectSnapshot], message: &SelectSnapshot{
			Selection: sampleSelection, View: View{IDs: []string{"1001"}}, Where: "pe < 30"}},
		{name: "select_period_where", op: OpSelectPeriod, empty: fresh[SelectPeriod], message: &SelectPeriod{
			Selection: sampleSelection, View: View{IDs: []string{"1001"}}, Where: "pe < 30"}},
		{name: "period", op: OpPeriod, empty: fresh[Period], message: &Period{View: sampleView,
			Subjects: []string{"33:00000001", "33:00000002"}, Range: sampleRange}},
		{name: "recent", op: OpRecent, empty: fresh[Recent], message: &Recent{View: sampleView,
			Subjects: []string{"33:00000001"}, Periods: []int64{1703980800, -1}, Limit: 8}},
		{name: "select_snapshot", op: OpSelectSnapshot, empty: fresh[SelectSnapshot], message: &SelectSnapshot{
			Selection: sampleSelection, View: sampleView, Ranking: sampleRanking, Timestamp: At(1703980800), Range: sampleRange}},
		{name: "select_period", op: OpSelectPeriod, empty: fresh[SelectPeriod], message: &SelectPeriod{
			Selection: sampleSelection, View: sampleView, Ranking: sampleRanking, Range: sampleRange}},
		{name: "get", op: OpGet, empty: fresh[Get], message: &Get{Table: "1", Subject: "33:00000001"}},
		{name: "search", op: OpSearch, empty: fresh[Search], message: &Search{Table: "finance",
			Subjects: []string{"33:00000001"}, Range: sampleRange, Offset: 1, Limit: 100}},
		{name: "subjects", op: OpSubjects, empty: fresh[ListSubjects], message: &ListSubjects{Topic: "stock_a_listing_pool",
			Tags: []Tag{{"concept", "internet finance"}, {Kind: "region"}}, After: "33:00000001", Limit: 2}},
		{name: "snapshot_numbers", op: OpSnapshot, empty: fresh[Snapshot], message: &Snapshot{View: View{IDs: []string{"1001"},
			Numbers: sampleNumbers(1, 2)}}},
		{name: "period_numbers", op: OpPeriod, empty: fresh[Period], message: &Period{View: View{IDs: []string{"1001"},
			Numbers: sampleNumbers(2)}, Range: sampleRange}},
		{name: "recent_asking_numbers", op: OpRecent, empty: fresh[Recent], message: &Recent{View: View{IDs: []string{"1001"},
			With: WithNumbers}, Subjects: []string{"33:00000001", "33:00000009"}}},
		{name: "subjects_counted", op: OpSubjects, empty: fresh[ListSubjects], message: &ListSubjects{MinReports: 90_000, Table: "finance"}},
		{name: "subjects_search", op: OpSubjects, empty: fresh[ListSubjects], message: &ListSubjects{Limit: 8, Query: "gzmt"}},
		{name: "subjects_numbered", op: OpSubjects, empty: fresh[ListSubjects], message: &ListSubjects{Limit: All, Numbered: true}},
		{name: "tables", op: OpTables, empty: fresh[Empty], message: Empty{}},
		{name: "stats", op: OpStats, empty: fresh[Empty], message: Empty{}},
		{name: "reset_counters", op: OpResetCounters, empty: fresh[Empty], message: Empty{}},
		{name: "prepare", op: OpPrepare, empty: fresh[Prepare], message: &Prepare{Op: OpSnapshot, Query: (&Snapshot{
			View: View{IDs: []string{"1001"}}, Subjects: []string{"33:00000001", "33:00000002"}}).AppendTo(nil)}},
		{name: "execute", op: OpExecute, empty: fresh[Execute], message: &Execute{Handle: 3735928560}},
		{name: "execute_changed", op: OpExecute, empty: fresh[Execute], message: &Execute{Handle: 3735928560, Change: Change{
			Offset: Some(0), Limit: Some(20), Timestamp: At(1703980800), Order: Some(Ascending), Field: Some("1002")}}},
		{name: "execute_field", op: OpExecute, empty: fresh[Execute], message: &Execute{Handle: 3735928560, Change: Change{
			Field: Some("")}}},
		{name: "prepare_screen", op: OpPrepare, empty: fresh[Prepare], message: &Prepare{Op: OpScreen, Query: (&Screen{
			Where: `pe < 30 and category = "stock"`, Topic: "stock_a_listing_pool"}).AppendTo(nil)}},
		{name: "execute_screen", op: OpExecuteScreen, empty: fresh[ExecuteScreen], message: &ExecuteScreen{Handle: 3735928560, ScreenChange: ScreenChange{
			Numbers: []float64{12.5}, Texts: []string{"fund"}, At: At(1664582399), KnownAt: At(1667260799), Whose: UniverseOfToday, Offset: Some(20), Limit: Some(0)}}},
		{name: "execute_screen_at_dates", op: OpExecuteScreen, empty: fresh[ExecuteScreen], message: &ExecuteScreen{Handle: 3735928560, ScreenChange: ScreenChange{
			Numbers: []float64{Missing}, Dates: []int64{1580515199, 1583020799}, Known: KnownAtDate, Lag: 30}}},
		{name: "forget", op: OpForget, empty: fresh[Handle], message: &Handle{Number: 3735928560}},
		{name: "put", op: OpPut, empty: fresh[Put], message: &Put{Table: "finance", IDs: []string{"1001", "net_profit"},
			Reports: []Report{
				{Subject: "33:00000001", ReportDate: 1703980800, Type: "0408", DeclareDate: At(1711843200), Period: "596001",
					Year: 2023, Values: []float64{1234567.5, Missing}},
				{Subject: "33:00000002", ReportDate: -86400, Values: []float64{-0.25}},
			}}},
		{name: "put_repeatable", op: OpPut, empty: fresh[Put], message: &Put{Table: "finance", Origin: sampleOrigin(3),
			Reports: []Report{{Subject: "33:00000001", ReportDate: 1703980800, Values: []float64{1}}}}},
		{name: "put_merge", op: OpPut, empty: fresh[Put], message: &Put{Table: "finance", IDs: []string{"1002"}, Keep: Merge,
			Reports: []Report{{Subject: "33:00000001", ReportDate: 1703980800, Values: []float64{1}}}}},
		{name: "put_of_an_import", op: OpPut, empty: fresh[Put], message: &Put{Table: "finance", Keep: Merge,
			Import: ImportID{0: 0x1d, 15: 0x02}, Source: "reports.csv", Reports: []Report{{Subject: "33:00000001",
				ReportDate: 1703980800, Values: []float64{1}}}}},
		{name: "put_undoable", op: OpPut, empty: fresh[Put], message: &Put{Table: "finance", Import: ImportID{0: 0x1d, 15: 0x02},
			Undoable: true, Reports: []Report{{Subject: "33:00000001", ReportDate: 1703980800, Values: []float64{1}}}}},
		{name: "values", op: OpValues, empty: fresh[ListValues], message: &ListValues{Of: "tag.concept",
			Topic: "stock_a_listing_pool", After: "AI", Limit: 2}},
		{name: "screen", op: OpScreen, empty: fresh[Screen], message: &Screen{Table: "finance",
			Where: "net_profit / revenue > 10%", Columns: []ScreenColumn{{Of: "revenue"}, {As: "margin", Of: "net_profit / revenue"}},
			Sort: []ScreenKey{{Of: "margin"}, {Of: "name", Order: Ascending}}, Topic: "stock_a_listing_pool", At: At(1664582399),
			KnownAt: At(1667260799), TopPer: TopPer{By: `tag("industry")`, Limit: 3}, Offset: 20, Limit: 10}},
		{name: "screen_of_subjects", op: OpScreen, empty: fresh[Screen], message: &Screen{Where: "pe < 30",
			Subjects: []string{"33:00000001", "33:00000002"}}},
		{name: "screen_of_a_selection", op: OpScreen, empty: fresh[Screen], message: &Screen{Where: "pe < 30", Selection: sampleSelection}},
		{name: "screen_of_todays_universe", op: OpScreen, empty: fresh[Screen], message: &Screen{Where: "pe < 30", Topic: "stock_a_listing_pool",
			At: At(1664582399), Today: true}},
		{name: "explain", op: OpExplain, empty: fresh[Explain], message: &Explain{Screen: Screen{Where: "pe < 30"}, Subject: "33:00000001"}},
		{name: "groups", op: OpGroups, empty: fresh[Groups], message: &Groups{Screen: Screen{Where: "pe > 0",
			Columns: []ScreenColumn{{As: "n", Of: "count()"}}, Sort: []ScreenKey{{Of: "median(pe)", Order: Ascending}}, Limit: 5}, By: `tag("industry")`}},
		{name: "groups_at_dates", op: OpGroups, empty: fresh[Groups], message: &Groups{By: "ntile(pe, 5)",
			Dates: []int64{1580515199}, Known: KnownAtDate, Lag: 30}},
		{name: "watch", op: OpWatch, empty: fresh[Watch], message: NewWatch(&Screen{Where: "pe < 30"})},
		{name: "abort", op: OpAbort, empty: fresh[Abort], message: &Abort{ID: 6}},
		{name: "queries", op: OpQueries, empty: fresh[Empty], message: &Empty{}},
		{name: "cancel", op: OpCancel, empty: fresh[Cancel], message: &Cancel{ID: "k3x7qa2m5d"}},
		{name: "unwatch", op: OpUnwatch, empty: fresh[Unwatch], message: &Unwatch{ID: 6}},
		{name: "period_adjusted", op: OpPeriod, empty: fresh[Period], message: &Period{Subjects: []string{"us:A"}, Adjusted: true}},
		{name: "period_as_filed", op: OpPeriod, empty: fresh[Period], message: &Period{Subjects: []string{"us:A"}, AsFiled: true}},
		{name: "recent_adjusted", op: OpRecent, empty: fresh[Recent], message: &Recent{Subjects: []string{"us:A"}, Adjusted: true}},
		{name: "screen_filters", op: OpScreen, empty: fresh[Screen], message: &Screen{Saved: "screener", Select: []string{"pe"}, Filters: []ScreenFilter{
			{Column: "pe", Min: Some(0.0), Max: Some(12.5)}, {Column: "earnings", From: "2024-01-01", To: "2024-01-31"},
			{Column: "sector", In: []string{"Energy"}}, {Column: "name", Contains: "oil"}}}},
		{name: "resolve", op: OpResolve, empty: fresh[Resolve], message: &Resolve{Request: Backtest{Screen: Screen{Saved: "cheap"}}}},
		{name: "page", op: OpPage, empty: fresh[Page], message: &Page{Op: OpScreen, Cursor: "A-1.n",
			Query: (&Screen{Where: "pe < $max", Params: `{"max":9}`}).AppendTo(nil)}},
		{name: "returns", op: OpReturns, empty: fresh[Returns], message: &Returns{Backtest: Backtest{Screen: Screen{Where: "pe < 30"},
			Dates: []int64{1580515199, 1583020799}, Known: KnownAtDate}, Price: "px.close", Benchmark: "us:QQQ", Quantiles: 3, Cost: 0.001,
			Delay: Some(2), AllHoldings: true}},
		{name: "returns_zero_is_loss", op: OpReturns, empty: fresh[Returns], message: &Returns{Price: "px.adj_close", ZeroIsLoss: true,
			Backtest: Backtest{Screen: Screen{Where: "pe < 30"}, Dates: []int64{1580515199, 1583020799}, Known: KnownAtDate}}},
		{name: "returns_weights", op: OpReturns, empty: fresh[Returns], message: &Returns{Price: "close", Weight: "volume", TradingDays: true,
			Backtest: Backtest{Screen: Screen{Table: "px"}, Dates: []int64{1580515199, 1583020799}, Known: KnownAtDate}}},
		{name: "backtest", op: OpBacktest, empty: fresh[Backtest], message: &Backtest{Screen: Screen{Where: "pe < 30"},
			Dates: []int64{1580515199, 1583020799}, Known: KnownAtDate, Lag: 30}},
		{name: "panel", op: OpPanel, empty: fresh[Panel], message: &Panel{Screen: Screen{Table: "px", Columns: []ScreenColumn{{Of: "close"}}},
			From: At(1580428800), To: At(1583020799), Known: KnownAtDate, Lag: -1}},
		{name: "backtest_with_options", op: OpBacktest, empty: fresh[Backtest], message: &Backtest{Screen: Screen{Where: "pct(pe) < 0.1",
			Among: "pe > 0", Fresh: "200d", ReportTypes: []string{"annual"}, Notices: true}, Dates: []int64{1580515199}, Known: KnownAtDate, Lag: -1}},
		{name: "snapshot_asking_notices", op: OpSnapshot, empty: fresh[Snapshot], message: &Snapshot{View: View{IDs: []string{"revenue"}},
			Topic: "us_listed", Notices: true}},
		{name: "values_at", op: OpValues, empty: fresh[ListValues], message: &ListValues{Of: "topic", At: At(1664582399)}},
		{name: "imports", op: OpImports, empty: fresh[Empty], message: Empty{}},
		{name: "requests", op: OpRequests, empty: fresh[Empty], message: Empty{}},
		{name: "delete", op: OpDelete, empty: fresh[Delete], message: &Delete{Table: "1", Subjects: []string{"33:00000001"}}},
		{name: "delete_repeatable", op: OpDelete, empty: fresh[Delete], message: &Delete{Origin: sampleOrigin(4)}},
		{name: "put_subjects", op: OpPutSubjects, empty: fresh[PutSubjects], message: &PutSubjects{Subjects: []SubjectUpdate{
			{Subject: *sampleSubject(1), Set: AllSubjectFields &^ FieldFiscalYearEnd},
			{Subject: Subject{Key: "33:00000002", Tags: []Tag{{Kind: "concept"}}}, Set: FieldTags},
		}}},
		{name: "put_subjects_repeatable", op: OpPutSubjects, empty: fresh[PutSubjects], message: &PutSubjects{
			Subjects: []SubjectUpdate{{Subject: Subject{Key: "33:00000002"}}}, Origin: sampleOrigin(5)}},
		{name: "put_subjects_fiscal_year", op: OpPutSubjects, empty: fresh[PutSubjects], message: &PutSubjects{Subjects: []SubjectUpdate{
			{Subject: Subject{Key: "us:COST", FiscalYearEnd: 8}, Set: FieldFiscalYearEnd}}}},
		{name: "put_subjects_dated", op: OpPutSubjects, empty: fresh[PutSubjects], message: &PutSubjects{Tell: true, Subjects: []SubjectUpdate{
			{Subject: Subject{Key: "33:00000001", Status: "213002"}, Set: FieldStatus | FieldTopics, Effective: At(1703980800)}}}},
		{name: "put_subjects_expected", op: OpPutSubjects, empty: fresh[PutSubjects], message: &PutSubjects{
			Subjects: []SubjectUpdate{{Subject: Subject{Key: "A"}}}, Expected: 1 << 40}},
		{name: "subjects_dated", op: OpSubjects, empty: fresh[ListSubjects], message: &ListSubjects{At: At(1703980800), History: true}},
		{name: "put_tables", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{*sampleTable()}}},
		{name: "put_tables_repeatable", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{
			Tables: []Table{{Name: "finance"}}, Origin: sampleOrigin(6)}},
		{name: "put_tables_kinds", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "finance", Indicators: []Indicator{{ID: "net_profit", Kind: MeasureFlow}}, Series: "quarter:3m, annual:12m",
				Cadence: CadenceQuarter}}}},
		{name: "put_tables_settings", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "finance", Indicators: []Indicator{{ID: "eps", PerShare: true}, {ID: "shares", NotPerShare: true}}, Keep: "10y",
				ReportTypes: []string{"annual", "quarter"}, Amendments: AmendmentsMerge, Splits: "px.split"}}}},
		{name: "put_tables_shares", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "px", Indicators: []Indicator{{ID: "volume", Shares: true}, {ID: "trades", NotShares: true}}}}}},
		{name: "put_tables_market_zone", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "px", Cadence: CadenceDay, MarketZone: "America/New_York"}}}},
		{name: "put_tables_local_midnights", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "finance", MarketZone: "Asia/Shanghai", LocalMidnights: true, RowsTable: "stock_data"}, {Name: "px", NoLocalMidnights: true}}}},
		{name: "put_tables_overdue", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "estimates", Overdue: "30d", Forecasts: true}, {Name: "px", Overdue: NoSetting, NoForecasts: true}}}},
		{name: "put_tables_calendars", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "px", Calendars: []Calendar{{Name: "nyse", Tag: Tag{"exchange", "NYSE"}, Zone: "America/New_York", Weekdays: "mon-fri",
				Hours: "09:30-16:00", Closed: []string{"2027-11-25"}, Short: []ShortDay{{"2027-11-26", "09:30-13:00"}}, Due: "18:00", Every: "5m"}}}}}},
		{name: "put_tables_fresh_formula", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "px", Formulas: []Formula{{ID: "market", Expression: "mean(gain)", Fresh: "5d"}}}}}},
		{name: "put_tables_formulas", op: OpPutTables, empty: fresh[PutTables], message: &PutTables{Tables: []Table{
			{Name: "finance", Indicators: []Indicator{{ID: "eps", Title: "EPS", Format: "0.00", Set: SetTitle}},
				Formulas: []Formula{{ID: "pe", Expression: "px.close / ttm(eps)", Title: "P/E", Format: "0.0"}, {ID: "pb", Delete: true}},
				Screens: []SavedScreen{{Name: "cheap", Known: KnownAtDate,
					Screen: Screen{Where: "pe < 10", Columns: []ScreenColumn{{Of: "pe"}}, Limit: 50}}}}}}},
		{name: "screen_saved", op: OpScreen, empty: fresh[Screen], message: &Screen{At: At(1703980800), Limit: 5, Saved: "cheap"}},
		{name: "remove_expired", op: OpRemove, empty: fresh[Remove], message: &Remove{Kind: RemoveExpired, Table: "px", Dry: true, Keep: "10y"}},
		{name: "remove", op: OpRemove, empty: fresh[Remove], message: &Remove{Kind: RemoveReports, Table: "finance",
			Subjects: []string{"33:00000001"}, Range: sampleRange, Types: []string{"0408"}, Declared: Range{To: At(1711843200)}, Dry: true}},
		{name: "remove_repeatable", op: OpRemove, empty: fresh[Remove], message: &Remove{Kind: RemoveImport,
			Undeclared: true, Import: ImportID{0: 0x1d, 15: 0x02}, Origin: sampleOrigin(7)}},
		{name: "remove_undo", op: OpRemove, empty: fresh[Remove], message: &Remove{Kind: RemoveImport, Import: ImportID{1}, Undo: true}},
		{name: "remove_indicator", op: OpRemove, empty: fresh[Remove], message: &Remove{Kind: RemoveIndicator, Table: "finance",
			Indicator: "1001"}},
		{name: "rename", op: OpRename, empty: fresh[Rename], message: &Rename{From: "33:00000001", To: "33:00000002", Dry: true}},
		{name: "rename_repeatable", op: OpRename, empty: fresh[Rename], message: &Rename{From: "33:00000001", To: "33:00000002",
			Origin: sampleOrigin(8)}},
		{name: "rename_join", op: OpRename, empty: fresh[Rename], message: &Rename{From: "33:00000001", To: "33:00000002",
			Origin: sampleOrigin(9), Join: true}},
		{name: "rename_fenced", op: OpRename, empty: fresh[Rename], message: &Rename{From: "A", To: "B",
			Origin: sampleOrigin(9), Fence: Fence{Feed: "pg", Cursor: "0/16B3748"}}},
		{name: "feed", op: OpFeed, empty: fresh[FeedWrite], message: &FeedWrite{Name: "pg", Expected: "0/16B3748", Cursor: "0/16B3800",
			Put:      Put{Table: "finance", IDs: []string{"eps"}, Reports: []Report{{Subject: "us:A", ReportDate: 1703980800, Values: []float64{1.5}}}},
			Removals: []Removal{{Subject: "us:A", ReportDate: 1703980800, DeclareDate: At(1711843200), After: 1}},
			Subjects: []SubjectUpdate{{Subject: Subject{Key: "us:A", Name: "A"}, Set: FieldName}}, Source: "postgres://db/app",
			Status: FeedStatus{LagMillis: 12, SlotBytes: 4096, Interval: 10}, Origin: sampleOrigin(10)}},
		{name: "feed_drop", op: OpFeed, empty: fresh[FeedWrite], message: &FeedWrite{Name: "pg", Put: Put{Table: "finance"}, Drop: true}},
		{name: "feeds", op: OpFeeds, empty: fresh[Empty], message: Empty{}},
		{name: "cluster", op: OpCluster, empty: fresh[Empty], message: Empty{}},
		{name: "remove_member", op: OpRemoveMember, empty: fresh[RemoveMember],
			message: &RemoveMember{Node: "0123456789abcdef0123456789abcdef"}},
		{name: "backup", op: OpBackup, empty: fresh[Backup], message: &Backup{}},
		{name: "backup_part", op: OpBackup, empty: fresh[Backup], message: &Backup{Session: 3735928560, Offset: 524288}},
		{name: "backup_end", op: OpBackup, empty: fresh[Backup], message: &Backup{Session: 3735928560, End: true}},
		{name: "restore", op: OpRestore, empty: fresh[Restore], message: &Restore{Data: []byte("KAMASNAP"), Force: true}},
		{name: "restore_part", op: OpRestore, empty: fresh[Restore],
			message: &Restore{Session: 3735928560, Offset: 8, Data: []byte{1}}},
		{name: "restore_commit", op: OpRestore, empty: fresh[Restore],
			message: &Restore{Session: 3735928560, Step: RestoreCommit}},
		{name: "shard", op: OpShard, empty: fresh[ShardCall], message: &ShardCall{Session: 3735928560, Data: []byte{1, 2}, Proof: []byte{3}}},
	}
}

const sampleEpoch = 0x0011223344556677

func sampleNumbers(numbers ...uint32) Numbers {
	all := AppendEpoch(nil, sampleEpoch)
	for _, n := range numbers {
		all = AppendNumber(all, n)
	}
	return all
}

func sampleOrigin(sequence uint64) Origin {
	return Origin{Client: ClientID{0: 0xc0, 15: 0x01}, Sequence: sequence}
}

func sampleSubject(i int) *Subject {
	return &Subject{Key: fmt.Sprintf("33:%08d", i), Name: fmt.Sprintf("Subject %d", i), Status: DefaultStatus,
		ListingDate: "2010-01-08", Category: DefaultCategory, Topics: []string{"stock_a_listing_pool"},
		Tags: []Tag{{"concept", "internet finance"}}}
}

func sampleTable() *Table {
	return &Table{Number: 1, Name: "finance", DefaultReportType: DefaultReportType, Indicators: []Indicator{
		{ID: "operating_income", Code: "1001", Title: "Operating income", Unit: "CNY"}, {ID: "net_profit"}}}
}

func sampleHead(i int) Head {
	return Head{ReportDate: 1703980800 - int64(i)*7862400, DeclareDate: At(1711843200), Type: "0408",
		Period: fmt.Sprintf("59600%d", i%4+1), Year: 2023}
}
