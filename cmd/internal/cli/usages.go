package cli

import (
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// The texts of help and man pages.

var nodeText = command.Text{
	Name: "node", Args: "[flags]", Short: "run a node",
	Long: "Runs one node: standalone, or the master or a slave of a cluster, depending on its configuration.",
	Examples: `
  kamaitachi node                                            # standalone, on the built-in ports, data in ./data
  kamaitachi node -sample                                    # with the bundled filings; prints the console's URL
  kamaitachi node -config conf/master.ini -check-config
  kamaitachi node -db /var/lib/kamaitachi -set server.native_port=7090
`}

var gatewayText = command.Text{
	Name: "gateway", Args: "[flags]", Short: "run a gateway in front of nodes",
	Long: "Runs a stateless gateway that sends each query to a node and each write to the master.",
	Examples: `
  kamaitachi gateway                                         # for the nodes that etcd on this machine lists
  kamaitachi gateway -config conf/gateway.ini -print-config
`}

var demoText = command.Text{
	Name: "demo", Args: "[flags]", Short: "serve a fictional market with -live, or benchmark a cluster and kill its master",
	Long: "Starts nodes on free ports with data in a temporary directory, loads reports of US companies, ranks them, benchmarks the " +
		"four\nscenarios, and kills the master of a cluster to show that reads continue.\n\n" +
		"With -live, one node serves a fictional market until Ctrl-C: filings, daily prices, sectors, formulas such as pe, and ticks.",
	Examples: `
  kamaitachi demo -live                                      # a live screener and backtests in the console
  kamaitachi demo -live -port 8080                           # the same at http://localhost:8080/console/
  kamaitachi demo -live -native-port 7080                    # the same, for commands and clients without an address
  kamaitachi demo                                            # three nodes, an etcd and a gateway; the master is killed
  kamaitachi demo -nodes 1 -keep                             # one node, which keeps running
  kamaitachi demo -tls                                       # the same over TLS, on every port
  kamaitachi demo -shards 4                                  # a split table on JetStream; a whole shard is destroyed
`}

var benchText = command.Text{
	Name: "bench", Args: "[flags]", Short: "benchmark a node with the four scenarios",
	Long:       "Measures the throughput and latency of a running node, or starts a node with generated data and measures that.",
	FlagGroups: benchGroups,
	Examples: `
  kamaitachi bench                                           # starts a node with generated data
  kamaitachi bench -addr localhost:7080 -scenario 3 -duration 10s
  kamaitachi bench -addr http://localhost:8080 -rate 5000 -requests 50000
  kamaitachi bench -overload                                  # goodput, rejections and recovery beyond capacity
`}

// peerText returns the text for a peer.
func peerText(name, short string) command.Text {
	return command.Text{Name: name, Args: "[flags]", Short: short, Examples: "\n  kamaitachi bench " + shellword.Quote(name) +
		" -addr 127.0.0.1:9000 -bytes 4096\n"}
}

var importText = command.Text{
	Name: "import", Args: "[flags] FILE...", Short: "load files into a running node or into a data directory",
	Long: "Loads CSV, JSON, workbooks (.xlsx), Parquet and SQLite files, compressed or not. A FILE of - is standard input, and a " +
		"directory\nstands for its files. Every row of a regular file is checked before the first row is written.\ndocs/reference/import-options.md lists the flags for a dozen file layouts.",
	FlagGroups: importGroups,
	Examples: `
  kamaitachi export -subjects us:AAPL,us:MSFT reports.csv    # a file to try
  kamaitachi import reports.csv -dry-run                     # checks every row and reports what would change
  kamaitachi import reports.csv -create -table copy
  kamaitachi import reports.csv -table copy -mirror          # afterwards the table equals the file
  kamaitachi import -detect reports.csv > reports.ini        # writes a mapping to edit
  kamaitachi import -list                                    # the ids of recent imports
  kamaitachi import - -table copy < reports.csv              # standard input, written as it is read
  kamaitachi import - -table copy -check < reports.csv       # checked in full first, like a file
  # These need your own files, database or import:
  kamaitachi import -members indexes.csv                     # rows of subject, topic, from, to; other topics stay
  kamaitachi import -members june.csv -member-from =2024-06-24 -mirror    # members that the file lacks leave on that day
  kamaitachi import -undo 1d...02                            # undoes an import; -list shows the ids
  kamaitachi import all.ndjson.gz -addr localhost:7080
  kamaitachi import -map tushare income.csv -create -table tushare
  kamaitachi import prices.csv -create -table prices -subject =us:AAPL -date Date -delimiter ';' -decimal ,
  kamaitachi import postgres://app@db/market -from public.reports -create -table finance    # or mysql://, or -query
`}

var exportText = command.Text{
	Name: "export", Args: "[flags] [FILE]", Short: "write the reports of a table as CSV, NDJSON, Arrow or Parquet",
	Long: "Writes the reports of one table, with every declaration, to standard output or to FILE, whose extension selects the format. " +
		"A\nname that ends with .gz is compressed. kamaitachi backup writes all tables. With -db it reads the directory of a " +
		"stopped\nnode, as kamaitachi backup does.",
	FlagGroups: queryGroups,
	Examples: `
  kamaitachi export -from 2017 recent.ndjson.gz -addr localhost:7080
  kamaitachi export -table finance finance.parquet
  kamaitachi export -topic us_listed -ids operating_income,1002 -from 2016 -superseded=false listed.csv
  kamaitachi export -subjects us:AAPL -format ndjson
  # This needs a stopped node:
  kamaitachi export -db data/slave1.db survivor.csv
`}

var checkText = command.Text{
	Name: "check", Args: "[flags]", Short: "list suspicious values in a table",
	Long: "Lists years that contradict their quarters, jumps by a power of 1,000, price moves that look like unrecorded splits, and\n" +
		"reports declared before their period ends. It changes nothing, and exits with status 1 if it finds any.\n" +
		"It also warns where the data contradicts the catalog's kinds, splits or daily cadence, and prints the command that corrects\n" +
		"each claim. These warnings count as findings only if -rules names their rules (docs/guides/check.md).\n" +
		"The checks of the library warn of stocks whose prices, share counts and statements contradict each other. They never change\n" +
		"the exit status. With -rules, they list all these stocks.",
	FlagGroups: queryGroups,
	Examples: `
  # In the sample, the check margin warns of companies whose one-off gains exceed their revenue.
  kamaitachi check -table finance
  kamaitachi check -table finance -rules year -nonnegative operating_revenue,cost_of_goods_sold
  # This needs a table of prices:
  kamaitachi check -table px -prices close -from 2023-12-01 -o csv > findings.csv
`}

var generateText = command.Text{
	Name: "generate", Args: "[flags] > FILE", Short: "generate sample market data as CSV",
	Examples: `
  kamaitachi generate > market.csv
  kamaitachi generate -subjects 100 -quarters 4 -seed 7 | kamaitachi import -
  kamaitachi generate -daily -subjects 100 -days 500 -splits | kamaitachi import - -create -table px -cadence day
  kamaitachi generate -daily -days 500 -from 2023-12-29 > last-day.csv
  kamaitachi generate -realistic market -subjects 300 -days 500
`}

var deleteText = command.Text{
	Name: "delete", Args: "[flags]", Short: "delete reports, a subject, an indicator, a table or an import",
	Long:       "Counts what would be deleted, asks for confirmation, and deletes.",
	FlagGroups: deleteGroups,
	Examples: `
  kamaitachi delete -table finance -subject us:AAPL -from 2016 -to 2016           # reports of one subject and year
  kamaitachi delete -table finance -type annual -declared-from 2017 -dry-run      # counts only
  kamaitachi delete -whole-subject us:MSFT                                        # a subject, in all tables
  kamaitachi delete -table finance -indicator dividend                            # an indicator and its values
  kamaitachi delete -table finance -all                                           # every report of a table
  kamaitachi delete -whole-table table3                                           # a table and its reports
  kamaitachi delete -list-imports                                                 # the most recent imports
  # This needs the id of an import:
  kamaitachi delete -import 1d...02                                               # the reports that an import created
`}

var subjectText = command.Text{Name: "subject", Args: "COMMAND", Short: "rename a subject", Examples: subjectExamples}

var renameText = command.Text{
	Name: "rename", Args: "[flags] OLD NEW", Short: "change the key of a subject",
	Long: "Renames a subject in all tables, with its attributes, topics and tags. With -join, NEW exists and receives the reports\n" +
		"of OLD, its topics, and the attributes that NEW lacks. A join cannot be undone.\n" +
		"OLD becomes a former key: reads still find the subject by it, and writes under it are rejected.",
	Examples: subjectExamples}

const subjectExamples = `
  kamaitachi subject rename us:FB us:META -dry-run           # counts what would be renamed
  kamaitachi subject rename us:FB us:META -yes
  kamaitachi subject rename us:AA us:ARNC -join              # both exist: merges the first into the second
`

var catalogText = command.Text{Name: "catalog", Args: "COMMAND", Short: "manage the settings of tables and indicators, formulas " +
	"and saved screens", Examples: `
  kamaitachi catalog list
  kamaitachi catalog set -table finance operating_revenue=flow assets=stock
  kamaitachi catalog define -table finance 'leverage = assets / equity' -format 0.0
  kamaitachi catalog save leveraged 'leverage > 10' -columns leverage,assets -sort assets
  kamaitachi catalog dump > catalog.yaml
`}

var catalogSetText = command.Text{
	Name: "set", Args: "[flags] [INDICATOR[=KIND] ...]", Short: "set kinds, titles, units and formats of indicators, and the settings of a table",
	Long: "Sets the metadata that period functions in conditions, such as ttm and yoy, need. The kind of an indicator is stock (a " +
		"balance\nat the report date), ytd (a flow since the start of the fiscal year), flow (a flow over the report's own period), " +
		"ratio or none.\nA flag may follow it after a comma, or stand alone: splits divide per_share values, such as a price, and multiply " +
		"shares,\nsuch as a volume; not_per_share and not_shares clear the flags. Anything that is not specified is " +
		"unchanged.\n-keep deletes reports: it counts them first, and asks for confirmation.",
	FlagGroups: catalogSetGroups,
	Examples:   catalogExamples}

const catalogExamples = `
  kamaitachi catalog set -table finance operating_revenue=flow assets=stock
  kamaitachi catalog set -table finance -series "quarter:3m, annual:12m" -cadence quarter
  kamaitachi catalog set -table finance eps_basic=none       # clears the kind
  kamaitachi catalog set -table finance -report-types annual,quarter -amendments merge
  kamaitachi catalog set -table finance parent_holder_net_profit -title "net income" -unit USD -format "#,##0.0M"
  kamaitachi catalog set -table finance -keep 1y -dry-run
  # These need a table of prices:
  kamaitachi catalog set -table finance -splits px.split eps_basic=flow,per_share
  kamaitachi catalog set -table px -splits px.split open=per_share high=per_share low=per_share close=per_share volume=shares
`

var screenText = command.Text{
	Name: "screen", Args: "[CONDITION] [flags]", Short: "find the subjects that satisfy a condition, ranked, with computed columns",
	Long: "Finds the subjects that satisfy a condition at a point in time. docs/reference/expressions.md describes the language of conditions " +
		"and columns.\nkamaitachi help functions lists the functions of that language.\n" +
		"Notices, which warn of a result that is probably not what was meant, go to standard error.",
	FlagGroups: queryGroups,
	Examples: `
  kamaitachi screen 'yoy(operating_revenue) > 20% and net_margin > 10%' -topic us_listed -columns revenue_ttm -sort revenue_ttm -limit 20
  kamaitachi screen 'assets > 1e10' -at 2016-09-30 -known-at 2016-10-31 -columns 'report_date, liquid = cash / assets' -sort 'liquid desc'
  kamaitachi screen -at 2016-12-31 -columns revenue_ttm -sort revenue_ttm -top-per 3 -by category -o csv
  kamaitachi screen 'net_margin > 20%' -sort revenue_ttm -at 2016-07..2016-12  # each month's end, as known then
  kamaitachi screen 'pct(net_margin) > 0.9' -among 'revenue_ttm > 1e9' -at 2016-11..2016-12 -every week -known-at at-1d
  kamaitachi screen -saved fast_growth -limit 5
  kamaitachi screen -saved fast_growth -filter revenue_ttm=1e9.. -select revenue_ttm
`}

var explainText = command.Text{
	Name: "explain", Args: "SUBJECT [CONDITION] [flags]", Short: "show why a subject does or does not satisfy a condition",
	Long: "Shows, for one subject, the value of each part of a screen's condition, columns and sort keys, and the report and " +
		"declaration\nthat it comes from. The parts that make the condition fail are marked as failed.",
	FlagGroups: queryGroups,
	Examples: `
  kamaitachi explain us:AAPL 'yoy(operating_revenue) > 20% and net_margin > 10%' -at 2016-09-30 -known-at 2016-10-31
  kamaitachi explain us:AAPL -columns 'income = ttm(operating_income)'
`}

var groupsText = command.Text{
	Name: "groups", Args: "[CONDITION] [flags]", Short: "compute aggregates over groups of subjects, such as industries",
	Long:       "Groups the subjects that satisfy a condition, and computes columns for each group with functions such as median(pe) or count().",
	FlagGroups: aggregateGroups,
	Examples: `
  kamaitachi groups 'revenue_ttm > 0 and year >= 2016' -by 'ntile(revenue_ttm, 5)' -columns 'n = count(), typical = median(net_margin)' -sort 'typical desc'
  kamaitachi groups -by category -columns 'n = count()' -at 2015-12-31
  kamaitachi groups -by 'ntile(assets, 5)' -columns 'growth = median(ahead(yoy(assets), 1y))' -at 2015-10..2015-12
  # This needs subjects with tags:
  kamaitachi groups -by 'tag("sector")' -columns 'typical = median(net_margin)'
`}

var shellText = command.Text{
	Name: "shell", Args: "[flags]", Short: "query a node interactively, with history and completion",
	Long: "Runs the commands query, screen, explain, groups and backtest over one connection, typed or read from a pipe, and some commands of its " +
		"own,\nwhich \\help lists. In a pipe, the shell exits at the first command that fails, with its exit status. docs/guides/command-line.md " +
		"shows a session.",
	Examples: `
  kamaitachi shell                                           # Tab completes, Ctrl-C cancels a query, Ctrl-D exits
  echo 'screen -saved fast_growth' | kamaitachi shell        # one command per line
  # This needs a node with TLS and users:
  kamaitachi shell -addr kamas://10.0.0.7:7080 -token-file token
`}

var statusText = command.Text{
	Name: "status", Args: "[flags]", Short: "show the nodes of a cluster, their roles and their progress",
	Examples: `
  kamaitachi status -addr localhost:7080
  kamaitachi status -addr localhost:7080 -o json
  # These need a cluster:
  kamaitachi status                                          # the nodes that etcd lists
  kamaitachi status -addr localhost:7080,localhost:7081
`}

var topText = command.Text{
	Name: "top", Args: "[flags]", Short: "monitor the nodes of a cluster",
	Long: "Shows each node's role, lag, disk, memory, requests, rejections and cache hits, and the cluster's latency by operation and " +
		"its\nslowest requests. Press q to quit. In a pipe, or with -once, it prints one page and exits as kamaitachi status " +
		"does.\nWith authentication it needs the role monitor, and admin to show the slowest requests and the long queries in progress.",
	Examples: `
  kamaitachi top -addr localhost:7080 -interval 2s
  kamaitachi top -addr localhost:7080 -once > page.txt
  # This needs a cluster:
  kamaitachi top                                             # the nodes that etcd lists
`}

var doctorText = command.Text{
	Name: "doctor", Args: "[flags]", Short: "diagnose problems with this machine, its programs, their data and their cluster",
	Long: "Checks limits, clock, disk, ports, configuration, users, certificates, data and the cluster, and prints each problem with " +
		"its remedy.\nThe programs need not be running. It changes nothing, shows no secrets, and exits with status 1 if there " +
		"is a problem.",
	Examples: `
  kamaitachi doctor                                          # before the first start, and whenever something is wrong
  kamaitachi doctor -config /etc/kamaitachi/node.ini
  kamaitachi doctor -json
`}

var memberText = command.Text{
	Name: "member", Args: "COMMAND", Short: "list or remove members of a cluster",
	Examples: `
  # These need a cluster:
  kamaitachi member list
  kamaitachi member remove 1f0c6a2e9b4d7788 -addr localhost:7080
  kamaitachi member forget-cluster -h
`}

var memberListText = command.Text{
	Name: "list", Args: "[flags]", Short: "list the members",
	Examples: `
  # These need a cluster:
  kamaitachi member list
  kamaitachi member list -addr localhost:7080
`}

var memberRemoveText = command.Text{
	Name: "remove", Args: "ID [flags]", Short: "remove a member",
	Long: "Removes a node from its cluster. kamaitachi member list shows the ids.",
	Examples: `
  # These need a cluster:
  kamaitachi member remove 1f0c6a2e9b4d7788
  kamaitachi member remove 1f0c6a2e9b4d7788 -addr localhost:7080
`}

var forgetText = command.Text{
	Name: "forget-cluster", Args: "[flags]", Short: "delete a lost cluster from etcd",
	Long: "Deletes the founding record of the cluster named in [cluster] from etcd, so that a new cluster can be founded under that " +
		"name.\nUse it only when the cluster is no longer needed, or has permanently lost its majority.\nFirst save the data of every survivor with kamaitachi " +
		"backup -db,\nthen move its directory away: a node that still has data would form a cluster of its own afterwards.",
	Examples: `
  # These need the etcd of a lost cluster:
  kamaitachi member forget-cluster -config conf/master.ini
  kamaitachi member forget-cluster -set cluster.name=test -yes
`}

var userText = command.Text{
	Name: "user", Args: "COMMAND", Short: "add, change, list or remove the users of a users file", Examples: userExamples}

const userExamples = `
  kamaitachi user add -role read,write users alice           # asks for a password
  kamaitachi user add -role write -token users loader        # prints a token, once
  kamaitachi user add -role peer -token-file gateway.token users gateway
  kamaitachi user add -role read -tables finance users bob
  kamaitachi user password users alice
  kamaitachi user list users
  kamaitachi user remove users bob
`

var userAddText = command.Text{
	Name: "add", Args: "[flags] FILE NAME", Short: "add a user",
	Long: "Adds a user to FILE, which is created if it does not exist. The password is read from the terminal, or as one line of " +
		"standard\ninput. Nodes and gateways whose [auth] users_file is FILE apply the change within a second or two.",
	Examples: userExamples}

var userPasswordText = command.Text{
	Name: "password", Args: "[flags] FILE NAME", Short: "change a user's password or token",
	Long:     "Changes a user's password or token. The previous one is rejected from then on.",
	Examples: userExamples}

var userListText = command.Text{Name: "list", Args: "[flags] FILE", Short: "list the users", Examples: userExamples}

var userRemoveText = command.Text{
	Name: "remove", Args: "FILE NAME", Short: "remove a user", Long: "Removes a user. Requests on the user's open connections are " +
		"rejected from then on.",
	Examples: userExamples}

var certText = command.Text{
	Name: "cert", Args: "[flags] NAME...", Short: "create certificates for TLS, signed by a local CA",
	Long: "Writes NAME.pem and NAME.key for each NAME, signed by a local certificate authority, ca.pem, which is created if it is " +
		"missing.\nKeep ca.key private: it can sign a certificate for any node.",
	Examples: `
  kamaitachi cert etcd node                                  # for this machine
  kamaitachi cert -hosts etcd.example,10.0.0.7 etcd
  kamaitachi etcd -cert certs/etcd.pem -key certs/etcd.key -client-ca certs/ca.pem
`}

var clusterText = command.Text{
	Name: "cluster", Args: "COMMAND", Short: "run a cluster on this machine, or set one up for several hosts",
	Long: "Runs a whole cluster on this machine. The files DIR/conf/*.ini, or else the built-in ones, set the ports; data is in " +
		"DIR/data,\nlogs are in DIR/logs.",
	Examples: clusterExamples}

const clusterExamples = `
  kamaitachi cluster up -gateway -market   # an etcd, three nodes and a gateway, with 5,000 generated subjects
  kamaitachi cluster status                # which are running, their addresses and their logs
  kamaitachi cluster restart               # the nodes one at a time, while reads and writes continue
  kamaitachi cluster down                  # stops all of them; data and logs are kept
  kamaitachi cluster up -dir /tmp/try -nodes 1
  kamaitachi cluster up -dir /tmp/split -shards 4   # three NATS servers, and two nodes for each shard
`

var etcdText = command.Text{
	Name: "etcd", Args: "[flags]", Short: "run an etcd on this machine, to try out a cluster",
	Examples: `
  kamaitachi etcd
  kamaitachi etcd -dir /tmp/etcd -listen 127.0.0.1:2400
`}

var versionText = command.Text{
	Name: "version", Short: "print the version", Long: "Prints the version, as the flag -version of kamaitachi does.",
	Examples: "\n  kamaitachi version\n"}
