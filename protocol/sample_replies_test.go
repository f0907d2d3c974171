package protocol

func replySamples() []sample {
	return []sample{
		{name: "hello_reply", op: OpHello, isReply: true, empty: fresh[Welcome], message: &Welcome{Version: 1,
			Node: "0123456789abcdef0123456789abcdef", ClusterID: "00112233445566778899aabbccddeeff", Role: "master",
			CatalogVersion: 12, MaxRequest: DefaultMaxRequest, MaxReply: DefaultMaxReply, MaxInFlight: 1024}},
		{name: "hello_numbers_reply", op: OpHello, isReply: true, empty: fresh[Welcome], message: &Welcome{Version: 1,
			Node: "0123456789abcdef0123456789abcdef", ClusterID: "00112233445566778899aabbccddeeff", Role: "master",
			CatalogVersion: 12, Features: []string{FeatureNumbers}, MaxRequest: DefaultMaxRequest, MaxReply: DefaultMaxReply,
			MaxInFlight: 1024, Epoch: sampleEpoch}},
		{name: "backup_reply", op: OpBackup, isReply: true, empty: fresh[BackupPart],
			message: &BackupPart{Session: 3735928560, Total: 9, Data: []byte("KAMASNAP\x01")}},
		{name: "restore_reply", op: OpRestore, isReply: true, empty: fresh[RestoreState],
			message: &RestoreState{Session: 3735928560}},
		{name: "shard_reply", op: OpShard, isReply: true, empty: fresh[ShardReply], message: &ShardReply{State: ShardWaits, Data: []byte{4}}},
		{name: "ping_reply", op: OpPing, isReply: true, empty: fresh[Pong], message: &Pong{}},
		{name: "ping_stale_reply", op: OpPing, isReply: true, empty: fresh[Pong], message: &Pong{
			Stale: Staleness{Code: NoticeNodeBehind, Since: 1711843215, Message: "no master"}}},
		{name: "snapshot_reply", op: OpSnapshot, isReply: true, empty: fresh[Result], message: sampleSnapshotResult()},
		{name: "snapshot_attributes_reply", op: OpSnapshot, isReply: true, empty: fresh[Result],
			message: sampleAttributesResult()},
		{name: "period_reply", op: OpPeriod, isReply: true, empty: fresh[Result], message: samplePeriodResult()},
		{name: "recent_numbers_reply", op: OpRecent, isReply: true, empty: fresh[Result], message: sampleNumbersResult()},
		{name: "select_period_reply", op: OpSelectPeriod, isReply: true, empty: fresh[Result], message: sampleDaysResult()},
		{name: "search_reply", op: OpSearch, isReply: true, empty: fresh[Result], message: sampleSearchResult()},
		{name: "prepare_reply", op: OpPrepare, isReply: true, empty: fresh[Handle], message: &Handle{Number: 3735928560}},
		{name: "subjects_reply", op: OpSubjects, isReply: true, empty: fresh[SubjectList], message: &SubjectList{
			Subjects: []*Subject{sampleSubject(1), {Key: "33:00000002"}}}},
		{name: "subjects_numbered_reply", op: OpSubjects, isReply: true, empty: fresh[SubjectList], message: &SubjectList{
			Subjects: []*Subject{{Key: "33:00000001"}, {Key: "33:00000002"}}, Numbers: sampleNumbers(1, 2)}},
		{name: "put_subjects_reply", op: OpPutSubjects, isReply: true, empty: fresh[Shadowed], message: &Shadowed{
			Subjects: []string{"33:00000001"}}},
		{name: "subjects_dated_reply", op: OpSubjects, isReply: true, empty: fresh[SubjectList], message: &SubjectList{
			Subjects: []*Subject{{Key: "33:00000001", Status: "213002"}}, History: []SubjectVersion{
				{Subject: "33:00000001", Set: VersionedFields, Status: DefaultStatus, Topics: []string{"stock"}, Tags: []Tag{{"concept", "ai"}}},
				{Subject: "33:00000001", Effective: At(1703980800), Set: FieldStatus | FieldTopics | FieldTags, Status: "213002",
					Tags: []Tag{{Kind: "concept"}}}}}},
		{name: "subjects_fiscal_year_reply", op: OpSubjects, isReply: true, empty: fresh[SubjectList], message: &SubjectList{
			Subjects: []*Subject{{Key: "us:COST", FiscalYearEnd: 8}}}},
		{name: "tables_reply", op: OpTables, isReply: true, empty: fresh[Catalog], message: &Catalog{Version: 12,
			Tables: []*Table{sampleTable()}}},
		{name: "tables_retired_reply", op: OpTables, isReply: true, empty: fresh[Catalog], message: &Catalog{Version: 13,
			Tables: []*Table{{Number: 1, Name: "finance", Indicators: []Indicator{{ID: "operating_income", Code: "1001",
				Retired: true}}}}}},
		{name: "remove_reply", op: OpRemove, isReply: true, empty: fresh[Removed], message: &Removed{Reports: 24, Values: 144,
			Subjects: 1, Left: 2}},
		{name: "remove_expired_reply", op: OpRemove, isReply: true, empty: fresh[Removed], message: &Removed{Reports: 24, Values: 144,
			Subjects: 2, Newest: At(1703980800), Cutoff: At(1388448000)}},
		{name: "remove_repeated_reply", op: OpRemove, isReply: true, empty: fresh[Removed], message: &Removed{Repeated: true}},
		{name: "values_reply", op: OpValues, isReply: true, empty: fresh[ValueList], message: &ValueList{Values: []ValueCount{
			{"bank", 12}, {"internet finance", 1}}}},
		{name: "screen_reply", op: OpScreen, isReply: true, empty: fresh[ScreenResult], message: &ScreenResult{Total: 41, Kept: 12,
			Universe: 4890, Rows: []ScreenRow{{Subject: "33:00000001", Name: "A", Status: "213001", ListingDate: "2001-08-27",
				Category: "stock", Group: "Banks"}, {Subject: "33:00000002"}}, Columns: []ScreenValues{
				{Name: "margin", Numbers: []float64{0.25, Missing}}, {Name: "report_type", Type: ValueText, Texts: []string{"0408", ""}},
				{Name: "report_date", Type: ValueDate, Numbers: []float64{19265, 19173}},
				{Name: "concepts", Type: ValueSet, Sets: []TextSet{{Texts: []string{"ai", "robots"}}, {}}},
				{Name: "cheap", Type: ValueCondition, Numbers: []float64{1, Missing}}}}},
		{name: "explain_reply", op: OpExplain, isReply: true, empty: fresh[Explanation], message: &Explanation{
			Subject: ScreenRow{Subject: "33:00000001", Name: "A", Status: "213001", Category: "stock"}, Member: true, Reported: true, Parts: []ExplainedPart{
				{In: "where", Column: 4, Value: ScreenValues{Name: "pe < 30", Type: ValueCondition, Numbers: []float64{0}}, Failed: true},
				{In: "where", Depth: 1, Column: 1, Value: ScreenValues{Name: "pe", Numbers: []float64{41.5}}, ReportDate: At(1656547200),
					DeclareDate: At(1661904000), ReportType: "0408"}}}},
		{name: "groups_reply", op: OpGroups, isReply: true, empty: fresh[GroupList], message: &GroupList{Total: 40, Ungrouped: 3, Universe: 4890,
			Groups: 12, Names: []string{"Banks", "Mining"}, Columns: []ScreenValues{{Name: "n", Numbers: []float64{30, 7}}}}},
		{name: "groups_at_dates_reply", op: OpGroups, isReply: true, empty: fresh[GroupList], message: &GroupList{
			Dates:       []GroupDate{{At: 1580515199, Total: 40, Ungrouped: 3, Universe: 4890, Groups: 2, Names: []string{"1", "2"}}},
			DateColumns: []ScreenValues{{Name: "n", Numbers: []float64{30, 7}}}}},
		{name: "watch_page", op: OpWatch, isReply: true, empty: fresh[WatchEvent], message: &WatchEvent{Kind: WatchPage, Heartbeat: 5000,
			Data: ScreenResult{Total: 2, Kept: 2, Universe: 9, Rows: []ScreenRow{{Subject: "us:A"}, {Subject: "us:B"}}, Columns: []ScreenValues{
				{Name: "topics", Type: ValueSet, Sets: []TextSet{{Texts: []string{"us"}}, {}}}}}}},
		{name: "watch_change", op: OpWatch, isReply: true, empty: fresh[WatchEvent], message: &WatchEvent{Kind: WatchChange,
			Data: ScreenResult{Total: 2, Kept: 2, Universe: 9, Rows: []ScreenRow{{Subject: "us:C"}}, Columns: []ScreenValues{
				{Name: "topics", Type: ValueSet, Sets: []TextSet{{}}}}},
			Changes: []RowChange{{Left: true, Subject: "us:A"}, {Entered: true, Subject: "us:C", To: 1}}}},
		{name: "watch_stale", op: OpWatch, isReply: true, empty: fresh[WatchEvent], message: &WatchEvent{Kind: WatchChange,
			Data: ScreenResult{Total: 2, Kept: 2, Universe: 2}, Stale: Staleness{Code: NoticeFeedStopped, Since: 1711843215, Message: "no feeder"}}},
		{name: "watch_heartbeat", op: OpWatch, isReply: true, empty: fresh[WatchEvent], message: &WatchEvent{}},
		{name: "watch_end", op: OpWatch, isReply: true, empty: fresh[WatchEvent], message: &WatchEvent{Kind: WatchEnd}},
		{name: "resolve_reply", op: OpResolve, isReply: true, empty: fresh[Resolution], message: &Resolution{Request: Backtest{Screen: Screen{Where: "pe < 9"}}}},
		{name: "page_reply", op: OpPage, isReply: true, empty: fresh[PageResult], message: &PageResult{Result: (&ScreenResult{Total: 1}).AppendTo(nil), Next: "A-2.n"}},
		{name: "returns_reply", op: OpReturns, isReply: true, empty: fresh[Performance], message: &Performance{
			Summary: Figures{{Name: "series", Type: ValueText, Texts: []string{"portfolio"}}, {Name: "total_return", Numbers: []float64{0.25}}},
			Periods: Figures{{Name: "from", Type: ValueDate, Numbers: []float64{18292}}}}},
		{name: "panel_reply", op: OpPanel, isReply: true, empty: fresh[PanelBatch], message: &PanelBatch{More: true, Done: 1, Total: 20,
			Keys: []string{"a", "b"}, Subjects: []uint32{0, 1}, Times: []int64{1580515199, 1580515199}, Columns: []PanelValues{
				{Name: "close", Numbers: []float64{1.5, Missing}}, {Name: "name", Type: ValueText, Texts: []string{"A", ""}}}}},
		{name: "screen_notices_reply", op: OpScreen, isReply: true, empty: fresh[ScreenResult], message: &ScreenResult{Universe: 2,
			Notices: []Notice{{Code: NoticeStale, Count: 2, Message: "2 reports are old"}}}},
		{name: "screen_details_reply", op: OpScreen, isReply: true, empty: fresh[ScreenResult], message: &ScreenResult{Universe: 2, Unknown: 2,
			Columns: []ScreenValues{{Name: "margin"}}, Formats: []string{"0.0%"}}},
		{name: "snapshot_notices_reply", op: OpSnapshot, isReply: true, empty: fresh[Result], message: &Result{
			Subjects: []*Subject{{Key: "us:A"}}, Values: []float64{1},
			Notices: []Notice{{Code: NoticeStale, Count: 2, Message: "2 reports are old"}}}},
		{name: "explain_excluded_reply", op: OpExplain, isReply: true, empty: fresh[Explanation], message: &Explanation{
			Subject: ScreenRow{Subject: "33:00000001"}, Reported: true, ExcludedBy: ExcludedByAmong}},
		{name: "imports_reply", op: OpImports, isReply: true, empty: fresh[ImportList], message: &ImportList{Imports: []Import{
			{ID: ImportID{0: 0x1d, 15: 0x02}, Source: "reports.csv", Index: 900, First: 1711843200, Last: 1711843210, Reports: 24,
				Created: 20, Changed: 4}}}},
		{name: "feeds_reply", op: OpFeeds, isReply: true, empty: fresh[FeedList], message: &FeedList{Now: 1711843215, Feeds: []Feed{
			{Name: "pg", Table: "finance", Source: "postgres://db/app", Cursor: "0/16B3800", Heartbeat: 1711843210, LastSuccess: 1711843200,
				LastError: "connection refused", LastErrorAt: 1711843210, Failing: true, LagMillis: 12, SlotBytes: 4096, Interval: 10}}}},
		{name: "feeds_delays_reply", op: OpFeeds, isReply: true, empty: fresh[FeedList], message: &FeedList{Now: 1711843215, Delays: []TableDelay{
			{Number: 1, Table: "finance"}, {Number: 2, Table: "px", Stale: Staleness{Code: NoticeDataLate, Since: 1711843000, Message: "no change"}}}}},
		{name: "cursor_mismatch_reply", op: OpFeed, reply: CodeCursorMismatch, isReply: true, empty: fresh[Error], message: &Error{
			Message: "another feeder has this name", Detail: "0/16B3800"}},
		{name: "queries_reply", op: OpQueries, isReply: true, empty: fresh[LongQueries], message: &LongQueries{Queries: []LongQuery{
			{ID: "k3x7qa2m5d", Node: "127.0.0.1:7080", Operation: "SCREEN", Table: "finance", Query: `where="pe < 30"`, User: "ann",
				Client: "127.0.0.1:50000", Age: 2_500_000, Bytes: 1 << 20, Waiting: true}}}},
		{name: "requests_reply", op: OpRequests, isReply: true, empty: fresh[RequestList], message: &RequestList{Requests: []NotedRequest{
			{Node: "127.0.0.1:7080", Protocol: "native", Operation: "SCREEN", Table: "finance", Query: `where="pe < 30"`, User: "ann",
				Client: "127.0.0.1:50012", Code: "ok", Last: 1711843210000, Times: 2, Took: 1250000, Reply: 4096}}}},
		{name: "stats_reply", op: OpStats, isReply: true, empty: fresh[StatList], message: &StatList{
			{Name: "subjects", Number: 5000}, {Name: "version", Text: "1.0.0"}}},
		{name: "cluster_reply", op: OpCluster, isReply: true, empty: fresh[ClusterStatus], message: &ClusterStatus{
			ClusterID: "00112233445566778899aabbccddeeff", Node: "0123456789abcdef0123456789abcdef", Role: "master", Ready: true,
			Formed: true, Term: 3, Committed: 1000, Master: "0123456789abcdef0123456789abcdef", Nodes: []ClusterNode{
				{Node: "0123456789abcdef0123456789abcdef", Native: "127.0.0.1:7080", Replication: "127.0.0.1:6080", Voter: true,
					Heard: true, Applied: 1000},
				{Node: "fedcba9876543210fedcba9876543210", Replication: "127.0.0.1:6081", Learner: true, Heard: true,
					Applied: 990, Lag: 10, Silence: 250}}}},
		{name: "error_reply", op: OpPut, reply: CodeNotMaster, isReply: true, empty: fresh[Error], message: &Error{
			Message: "this node does not order writes; send them to 127.0.0.1:7000", Detail: "127.0.0.1:7000"}},
		{name: "unknown_number_reply", op: OpSnapshot, reply: CodeUnknownNumber, isReply: true, empty: fresh[Error], message: &Error{
			Message: "numbers: no subject has number 2; name the subjects", Detail: EpochText(sampleEpoch)}},
	}
}
