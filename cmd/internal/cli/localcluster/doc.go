// Package localcluster runs a whole cluster on one machine for `kamaitachi cluster`: nodes, a
// gateway, and an etcd unless one answers already. Each is a process that outlives the command that
// started it.
//
// A cluster belongs to a directory:
//
//	conf/NAME.ini        the member's configuration, where there is one
//	data/conf/NAME.ini   else a generated one, made by Up
//	data/shards.json     the layout of a sharded cluster
//	data/NAME.db         the data of etcd or of a node; an existing data/NAME wins, and shards use that
//	data/NAME.pid        number of the process
//	logs/NAME.log        what the member logs
//	logs/NAME.out        its standard output and error
//
// A process is recognized by its command line, which has the absolute path of the member's
// configuration. A process id that now belongs to another program is therefore never signalled.
package localcluster
