package cli

import "strings"

// The groups in which help prints long lists of flags: see command.Text.FlagGroups.
const (
	connectionGroup = `
		connection: addr timeout token-file ca cert key insecure-skip-verify`

	queryGroups = `
		subjects: topic subjects subject among fresh universe-now
		dates and reports: at dates from to every periods known-at report-types report-type superseded adjusted
		order and page: sort field order top-per by limit offset after
		output: o format numbers show events` + connectionGroup

	aggregateGroups = `
		aggregates: by columns` + queryGroups

	backtestGroups = `
		portfolio: price weight cost delay benchmark quantiles zero-is-loss` + queryGroups

	panelGroups = `
		as-of join: rows on date-layout time-zone sheet encoding` + queryGroups

	mappingGroups = `
		target table: table create cadence market-zone placement amendments report-types catalog db
		columns: map detect subject keys date declare-date report-type topic indicator value columns ignore alias
		members of topics and tags: members member-from member-to member-through member-as-of
		dates, numbers and names: date-layout time-zone days pivot decimal thousands percent suffix missing pad comma
		file layout: format encoding delimiter header sheet path skip merged
		bad and empty rows: duplicates skip-empty max-errors errors check partial` + connectionGroup

	importGroups = `
		source database: from query rows-table keep-kinds
		adjusted prices: downloaded
		renamed subjects: reuse-keys` + mappingGroups

	feedGroups = `
		source database: from query heartbeat compare overwrite wait-for-rows archive trust-replica
		replication: slot on-truncate
		polling: poll poll-load watermark overlap` + mappingGroups

	deleteGroups = `
		reports: all subject type from to declared-from declared-to undeclared empty same-day
		indicators, subjects, tables and imports: indicator whole-subject whole-table import list-imports` + connectionGroup

	libraryGroups = `
		columns: tables role adjusted benchmark` + connectionGroup

	backupGroups = `
		stopped nodes and shards: db checkpoints cluster-id allow-missing-writes allow-inconsistent allow-missing-shards
		S3: config set` + connectionGroup

	benchGroups = `
		load: conns pipeline rate requests duration rounds repeat seed
		overload: overload targets
		output: json quiet`
)

var catalogSetGroups = `
		settings of the table: ` + strings.Join(settingFlags(""), " ") + `
		settings of indicators and formulas: title unit format fresh` + connectionGroup
