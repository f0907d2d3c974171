package cli

import "github.com/kamaitachi/kamaitachi/internal/command"

// The texts of help and man pages.

var nodeText = command.Text{
	Name: "node", Args: "[flags]", Short: "run a node",
	Long: "Runs one node: standalone, or the master or a slave of a cluster, as its configuration says.",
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
	Name: "demo", Args: "[flags]", Short: "start a cluster with real company reports, measure it, and kill its master",
	Long: "Starts nodes on free ports with data in a temporary directory, loads reports of US companies, ranks them, measures the four\n" +
		"scenarios, and kills the master of a cluster to show that reads go on.",
	Examples: `
  kamaitachi demo                                            # three nodes, an etcd and a gateway; the master is killed
  kamaitachi demo -nodes 1 -keep                             # one node, which keeps running
  kamaitachi demo -tls                                       # the same over TLS, at every port
`}

var benchText = command.Text{
	Name: "bench", Args: "[flags]", Short: "measure a node under the load of the four scenarios",
	Long: "Measures throughput and latency of a running node, or of a node of its own with a generated market.",
	Examples: `
  kamaitachi bench                                           # starts a node with a generated market
  kamaitachi bench -addr localhost:7080 -scenario 3 -duration 10s
  kamaitachi bench -addr http://localhost:8080 -rate 5000 -requests 50000
  kamaitachi bench -overload                                  # goodput, refusals and recovery beyond capacity
`}

var compareText = command.Text{
	Name: "compare", Args: "[flags]", Short: "measure this build against Redis, SQLite and other peers",
	Long: "Measures this build and each peer in turn, in one run on one machine, and prints the ratios. It ends with status 1 if a figure\n" +
		"misses its requirement.",
	Examples: `
  kamaitachi bench compare
  kamaitachi bench compare -o report.md -json report.json
`}

// peerText returns the text for a peer.
func peerText(name, short string) command.Text {
	return command.Text{Name: name, Args: "[flags]", Short: short, Examples: "\n  kamaitachi bench " + name +
		" -addr 127.0.0.1:9000 -bytes 4096\n"}
}

var importText = command.Text{
	Name: "import", Args: "[flags] FILE...", Short: "load files into a running node or into a data directory",
	Long: "Loads CSV, JSON, workbooks (.xlsx), Parquet and SQLite files, packed or not. A FILE of - is standard input. Every row of a\n" +
		"regular file is checked before the first row is written. docs/importing.md has the flags for a dozen shapes of files.",
	Examples: `
  kamaitachi import reports.csv -dry-run                     # checks every row and says what would change
  kamaitachi import all.ndjson.gz -addr localhost:7080
  kamaitachi import -detect foreign.csv > foreign.ini        # writes a mapping to edit
  kamaitachi import -map tushare income.csv -create -table tushare
  kamaitachi import prices.csv -create -table prices -subject =us:AAPL -date Date -delimiter ';' -decimal ,
  kamaitachi generate | kamaitachi import -                  # standard input
`}

var exportText = command.Text{
	Name: "export", Args: "[flags] [FILE]", Short: "write the reports of a table as CSV, NDJSON, Arrow or Parquet",
	Long: "Writes the reports of one table, every declaration of them, to standard output or to FILE, whose name says the format. A name\n" +
		"that ends with .gz is compressed. kamaitachi backup writes all tables. With -db it reads the directory of a stopped\n" +
		"node, as kamaitachi backup does.",
	Examples: `
  kamaitachi export all.ndjson.gz -addr localhost:7080
  kamaitachi export -table finance finance.parquet
  kamaitachi export -topic stock_a_listing_pool -ids operating_income,1002 -from 2022 -superseded=false pool.csv
  kamaitachi export -format ndjson | head
  kamaitachi export -db data/slave1 survivor.csv
`}

var generateText = command.Text{
	Name: "generate", Args: "[flags] > FILE", Short: "write a generated market as CSV",
	Examples: `
  kamaitachi generate > market.csv
  kamaitachi generate -subjects 100 -quarters 4 -seed 7 | kamaitachi import -
`}

var deleteText = command.Text{
	Name: "delete", Args: "[flags]", Short: "delete reports, a subject, an indicator, a table or an import",
	Long: "Counts what would be deleted, asks for confirmation, and deletes.",
	Examples: `
  kamaitachi delete -table finance -subject 33:300033 -from 2023 -to 2023         # reports of one subject and year
  kamaitachi delete -table finance -type 0409 -declared-from 2024-06-01 -dry-run  # counts only
  kamaitachi delete -table finance -all                                           # every report of a table
  kamaitachi delete -whole-subject 33:300033                                      # a subject, in all tables
  kamaitachi delete -table finance -indicator net_profit                          # an indicator and its values
  kamaitachi delete -whole-table ops                                              # a table and its reports
  kamaitachi delete -list-imports                                                 # the imports that can be undone
  kamaitachi delete -import 1d...02                                               # the reports that an import created
`}

var subjectText = command.Text{Name: "subject", Args: "COMMAND", Short: "rename a subject", Examples: subjectExamples}

var renameText = command.Text{
	Name: "rename", Args: "[flags] OLD NEW", Short: "give a subject another key",
	Long:     "Renames a subject in all tables, with its attributes, topics and tags.",
	Examples: subjectExamples}

const subjectExamples = `
  kamaitachi subject rename 33:300033 33:300034 -dry-run     # counts what would be renamed
  kamaitachi subject rename 33:300033 33:300034 -yes
`

var catalogText = command.Text{Name: "catalog", Args: "COMMAND", Short: "say what tables and indicators are", Examples: catalogExamples}

var catalogSetText = command.Text{
	Name: "set", Args: "[flags] [INDICATOR=KIND ...]", Short: "set kinds of indicators, and the series and cadence of a table",
	Long: "Says what the functions over periods of a condition, such as ttm and yoy, must know. The kind of an indicator is stock (a state\n" +
		"at the report date), ytd (a flow since the fiscal year began), flow (a flow of the report's own span), ratio or none.\n" +
		"What is not named stays as it is.",
	Examples: catalogExamples}

const catalogExamples = `
  kamaitachi catalog set -table finance operating_revenue=flow assets=stock
  kamaitachi catalog set -table finance -series "quarter:3m, annual:12m" -cadence quarter
  kamaitachi catalog set -table finance eps_basic=none       # takes the kind away
`

var screenText = command.Text{
	Name: "screen", Args: "[CONDITION] [flags]", Short: "find the subjects that satisfy a condition, ranked, with computed columns",
	Long: "Asks a node which subjects satisfy a condition at one moment. docs/screening.md has the language of conditions and columns.",
	Examples: `
  kamaitachi screen 'yoy(revenue) > 20% and net_profit / revenue > 0.1' -topic stock_a_listing_pool -limit 20
  kamaitachi screen 'net_profit > 0' -at 2022-09-30 -known-at 2022-10-31 -columns 'report_date, margin = net_profit / revenue' -sort 'margin desc'
  kamaitachi screen 'pct(revenue, by = tag("concept")) >= 0.9' -columns revenue -top-per 3 -by 'tag("concept")' -o csv
  kamaitachi screen 'yoy(net_profit) > 50%' -at 2015-01..2024-12 -known-at at -limit 5     # at the end of each month, as known then
`}

var explainText = command.Text{
	Name: "explain", Args: "SUBJECT [CONDITION] [flags]", Short: "show why a subject satisfies a condition, or not",
	Long: "Shows for one subject what each part of the condition, the columns and the sort keys of a screen is, and from which report and\n" +
		"declaration it comes. The parts because of which the condition is not satisfied are marked as failed.",
	Examples: `
  kamaitachi explain 33:00000001 'yoy(net_profit) > 20% and net_profit / revenue > 0.1' -at 2022-09-30 -known-at 2022-10-31
  kamaitachi explain 33:00000001 -columns 'year = ttm(net_profit)'
`}

var groupsText = command.Text{
	Name: "groups", Args: "[CONDITION] [flags]", Short: "compute figures of groups of subjects, such as industries",
	Long: "Groups the subjects that satisfy a condition, and computes columns of each group: functions such as median(pe) or count().",
	Examples: `
  kamaitachi groups 'net_profit > 0' -by 'tag("concept")' -columns 'n = count(), typical = median(net_profit)' -sort 'typical desc'
  kamaitachi groups -by category -columns 'n = count()' -at 2015-12-31
`}

var shellText = command.Text{
	Name: "shell", Args: "[flags]", Short: "ask a node again and again, with history and completion",
	Long: "Runs the commands query, screen, explain and groups over one connection, as they are typed or come from a pipe, and some of its own,\n" +
		"which \\help lists. In a pipe the first command that fails ends the shell, with its exit status. docs/tools.md shows a session.",
	Examples: `
  kamaitachi shell                                           # Tab completes, Ctrl-C ends a query, Ctrl-D the shell
  kamaitachi shell -addr kamas://10.0.0.7:7080 -token-file token
  kamaitachi shell < questions.txt                           # a command on each line
`}

var statusText = command.Text{
	Name: "status", Args: "[flags]", Short: "show the nodes of a cluster, their roles and how far they are",
	Examples: `
  kamaitachi status                                          # the nodes that etcd lists
  kamaitachi status -addr localhost:7080,localhost:7081
  kamaitachi status -o json
`}

var topText = command.Text{
	Name: "top", Args: "[flags]", Short: "show what the nodes of a cluster do, again and again",
	Long: "Shows for each node its role, lag, disk, memory, requests, refusals and hits of caches, and for the cluster how long the requests of\n" +
		"each operation take and which were the slowest. q ends it. In a pipe, or with -once, it prints one page and ends as kamaitachi status does.\n" +
		"With users it asks for the role monitor, and for admin to show the slowest requests.",
	Examples: `
  kamaitachi top                                             # the nodes that etcd lists
  kamaitachi top -addr localhost:7080 -interval 5s
  kamaitachi top -once > page.txt
`}

var doctorText = command.Text{
	Name: "doctor", Args: "[flags]", Short: "find out what is wrong with this machine, its programs, their data and their cluster",
	Long: "Looks at limits, clock, disk, ports, configuration, users, certificates, data and the cluster, and prints what is wrong, with the cure.\n" +
		"The programs may run or not. It changes nothing, shows no secret, and ends with status 1 if there is a problem.",
	Examples: `
  kamaitachi doctor                                          # before the first start, and whenever something is odd
  kamaitachi doctor -config /etc/kamaitachi/node.ini
  kamaitachi doctor -json
`}

var memberText = command.Text{
	Name: "member", Args: "COMMAND", Short: "list or remove members of a cluster",
	Examples: `
  kamaitachi member list
  kamaitachi member remove 1f0c6a2e9b4d7788 -addr localhost:7080
  kamaitachi member forget-cluster -h
`}

var memberListText = command.Text{
	Name: "list", Args: "[flags]", Short: "list the members",
	Examples: `
  kamaitachi member list
  kamaitachi member list -addr localhost:7080
`}

var memberRemoveText = command.Text{
	Name: "remove", Args: "ID [flags]", Short: "remove a member",
	Long: "Removes a node from its cluster. kamaitachi member list shows the ids.",
	Examples: `
  kamaitachi member remove 1f0c6a2e9b4d7788
  kamaitachi member remove 1f0c6a2e9b4d7788 -addr localhost:7080
`}

var forgetText = command.Text{
	Name: "forget-cluster", Args: "[flags]", Short: "delete a lost cluster from etcd",
	Long: "Deletes the founding record of the cluster named in [cluster] from etcd, so that a new cluster can be founded under that name.\n" +
		"Use it only when the cluster has lost its majority for good. First save the data of every survivor with kamaitachi backup -db,\n" +
		"then move its directory away: a node that still has data would form a cluster of its own afterwards.",
	Examples: `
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
	Long: "Adds a user to FILE, which is created if it does not exist. The password comes from the terminal, or is one line of standard\n" +
		"input. Nodes and gateways whose [auth] users_file is FILE take the change over within a second or two.",
	Examples: userExamples}

var userPasswordText = command.Text{
	Name: "password", Args: "[flags] FILE NAME", Short: "give a user another password or token",
	Long:     "Gives a user another password or token. What the user had before is refused from then on.",
	Examples: userExamples}

var userListText = command.Text{Name: "list", Args: "[flags] FILE", Short: "list the users", Examples: userExamples}

var userRemoveText = command.Text{
	Name: "remove", Args: "FILE NAME", Short: "remove a user", Long: "Removes a user. Its open connections are refused from then on.",
	Examples: userExamples}

var certText = command.Text{
	Name: "cert", Args: "[flags] NAME...", Short: "make certificates of an own authority, to try TLS out",
	Long: "Writes NAME.pem and NAME.key for each NAME, signed by an authority of your own, ca.pem, which is made first where it is missing. They are\n" +
		"for tests: in production take certificates of an authority that is looked after.",
	Examples: `
  kamaitachi cert etcd node                                  # for this machine
  kamaitachi cert -hosts etcd.example,10.0.0.7 etcd
  kamaitachi etcd -cert certs/etcd.pem -key certs/etcd.key -client-ca certs/ca.pem
`}

var backupText = command.Text{
	Name: "backup", Args: "[flags] PATH", Short: "back up everything that a node holds, running or stopped",
	Long: "Writes all tables, subjects, attributes and reports (every declaration) at one index, with checksums. PATH is a new file, or a\n" +
		"directory if it exists as one or ends with a slash. Writes go on during the backup.\n\n" +
		"With -db it reads the directory of a stopped node, including the entries that are only in its Raft log, and prints what it\n" +
		"included. It needs no cluster and does not change the directory. A temporary copy of the store is created beside PATH.",
	Examples: `
  kamaitachi backup monday.kama                        # from the node on this machine
  kamaitachi backup -addr 10.0.0.7:7080 /backups/monday/
  kamaitachi backup -db data/slave1 survivor.kama      # from a stopped node
  kamaitachi verify monday.kama
  kamaitachi restore -db data/master monday.kama       # see kamaitachi restore -h
`}

var restoreText = command.Text{
	Name: "restore", Args: "-db DIR PATH | -addr HOST:PORT PATH", Short: "restore a backup into a data directory or a running cluster",
	Long: "With -db, DIR becomes the data directory of a stopped node, under a new cluster id: start it as the first master of a new\n" +
		"cluster; the others join with empty directories and copy everything from it. With -addr, the data of a running cluster are\n" +
		"replaced on all its nodes. PATH is checked to its last byte first; a damaged backup changes nothing.",
	Examples: `
  kamaitachi restore -db data/master monday.kama
  kamaitachi restore -addr localhost:7080 monday.kama
`}

var verifyText = command.Text{
	Name: "verify", Args: "-db DIR | PATH", Short: "check a data directory or a backup",
	Long: "Reads every file of the data directory of a stopped node, or of a backup at PATH, and lists what is damaged.",
	Examples: `
  kamaitachi verify -db data/master                          # of a node that does not run
  kamaitachi verify monday.kama
`}

var clusterText = command.Text{
	Name: "cluster", Args: "COMMAND", Short: "start, stop and restart a cluster on this machine",
	Long: "Runs a whole cluster on this machine. The files DIR/conf/*.ini, or else the built-in ones, say the ports; data is in DIR/data,\n" +
		"logs are in DIR/logs.",
	Examples: clusterExamples}

const clusterExamples = `
  kamaitachi cluster up -gateway -market   # an etcd, three nodes and a gateway, with a generated market of 5,000 subjects
  kamaitachi cluster status                # which of them run, where they listen, where their logs are
  kamaitachi cluster restart               # the nodes one after the other, while reads and writes go on
  kamaitachi cluster down                  # stops all of them; data and logs stay
  kamaitachi cluster up -dir /tmp/try -nodes 1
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
