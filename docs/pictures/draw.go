package main

// label is the heading of a box, followed by its other lines.
type label []translated

func (l label) in(lang language) (heading string, lines []string) {
	for _, text := range l[1:] {
		lines = append(lines, text[lang])
	}
	return l[0][lang], lines
}

var (
	clusterTitle = translated{
		"A feeder copies a database to the nodes, which serve browsers and programs, directly or through a gateway",
		"同步进程把数据库复制到节点；浏览器和程序直接或通过网关访问节点",
	}
	clusterCaption = translated{
		"Dashed parts are optional. One node is a complete installation; three nodes survive the loss of one.",
		"虚线部分是可选的。单个节点即可独立运行；三个节点可以容忍其中一个故障。",
	}
	directly = translated{"or directly", "或直接访问"}

	databaseLabel = label{{"your database", "你的数据库"}, {"PostgreSQL, MySQL", "PostgreSQL、MySQL"}}
	feederLabel   = label{{"feeder", "同步进程"}, {"follows its changes", "跟踪数据变更"}}
	masterLabel   = label{{"master", "主节点"}, {"takes writes, serves reads", "处理写入和读取"}}
	slaveLabel    = label{{"slave", "从节点"}, {"full copy, serves reads", "全量副本，处理读取"}}
	gatewayLabel  = label{{"gateway", "网关"}, {"pools connections", "维护连接池"}}
	etcdLabel     = label{{"etcd", "etcd"}, {"lists the nodes", "登记在线节点"}}
	browserLabel  = label{{"browser", "浏览器"}, {"JSON, live events", "JSON、实时事件"}}
	programLabel  = label{{"your programs", "你的程序"}, {"SDKs, HTTP, CLI", "SDK、HTTP、命令行"}}
)

// cluster draws the way of the data: from a database on the left, through the nodes, to clients.
func cluster(lang language) string {
	const boxHeight = 54
	c := newCanvas(860, 306, clusterTitle[lang])
	box := func(x, y, width int, style border, l label) {
		heading, lines := l.in(lang)
		c.box(x, y, width, boxHeight, style, heading, lines...)
	}

	box(16, 20, 160, optional, databaseLabel)
	c.arrow(96, 76, 96, 112, false)
	box(16, 116, 160, optional, feederLabel)
	c.arrow(178, 143, 228, 143, false)

	c.frame(232, 8, 208, 268)
	box(246, 20, 180, optionalNode, slaveLabel)
	box(246, 116, 180, requiredNode, masterLabel)
	box(246, 212, 180, optionalNode, slaveLabel)
	c.arrow(336, 114, 336, 78, false)
	c.arrow(336, 172, 336, 208, false)
	c.text(346, 101, 12, faint, "start", "Raft")
	c.text(346, 194, 12, faint, "start", "Raft")

	box(496, 20, 140, optional, etcdLabel)
	c.arrow(442, 47, 492, 47, false)
	c.arrow(566, 76, 566, 112, false)
	box(496, 116, 140, optional, gatewayLabel)
	c.arrow(444, 143, 492, 143, true)

	c.frame(680, 104, 168, 172)
	box(692, 116, 144, plain, browserLabel)
	box(692, 212, 144, plain, programLabel)
	c.arrow(640, 143, 676, 143, true)
	c.arrow(444, 239, 676, 239, true)
	c.text(566, 231, 12, faint, "middle", directly[lang])

	c.text(430, 297, 12, faint, "middle", clusterCaption[lang])
	return c.end()
}
