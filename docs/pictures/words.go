package main

// words are the texts of the pictures in one language.
type words struct {
	cluster  string
	clients  [3][2]string
	gateway  [3]string
	nodes    [3]string
	node     [2]string
	log      []string
	etcd     string
	straight string

	speed  string
	bars   [5]string
	source string
}

// languages has the words by the suffix of the file.
var languages = map[string]*words{
	"": {
		cluster:  "Clients, a gateway and three nodes that each hold all data",
		clients:  [3][2]string{{"Go, Python", "native protocol"}, {"other languages", "JSON over HTTP"}, {"kamaitachi", "command line"}},
		gateway:  [3]string{"gateway", "routes requests,", "stateless"},
		nodes:    [3]string{"master", "slave", "slave"},
		node:     [2]string{"all columns in memory; serves reads", "all rows on disk"},
		log:      []string{"one log, synced", "on a majority", "before a write", "is acknowledged"},
		etcd:     "etcd: discovery",
		straight: "A single node needs no gateway and no etcd.",
		speed:    "Server CPU time per request; no request is repeated",
		bars: [5]string{"Redis: GET of a ready-made string", "Kamaitachi: rank 50 stocks", "Redis: rank them in a Lua script",
			"Kamaitachi: a page of all 5,000 ranked", "Redis: the same from a sorted set"},
		source: "Measured %s, %s, version %s.",
	},
	".zh": {
		cluster:  "客户端、网关和三个各持全量数据的节点",
		clients:  [3][2]string{{"Go、Python", "原生协议"}, {"其他程序", "HTTP + JSON"}, {"kamaitachi", "命令行"}},
		gateway:  [3]string{"网关", "发现节点、转发请求", "无状态"},
		nodes:    [3]string{"主节点", "从节点", "从节点"},
		node:     [2]string{"全部列在内存中，直接应答读请求", "全部行在磁盘上"},
		log:      []string{"同一份日志，", "写入在多数节点", "落盘后才确认"},
		etcd:     "etcd：登记在线节点",
		straight: "单个节点也能独立运行，不需要网关和 etcd。",
		speed:    "应答一个从未出现过的请求，服务端所用的 CPU 时间",
		bars: [5]string{"Redis：GET 取现成的字符串", "Kamaitachi：对 50 只股票排名", "Redis：用 Lua 脚本做同样的排名",
			"Kamaitachi：全部 5,000 只排名的任一页", "Redis：用有序集合取同样的一页"},
		source: "测于 %s，%s，版本 %s。",
	},
}
