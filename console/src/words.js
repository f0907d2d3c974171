// The languages of the page. A text is written in English where it is used, and its Chinese stands here or in chinese.ts.
import { screenerWords } from "./chinese.ts"
import { local } from "./storage.ts"

const chinese = {
  ...screenerWords,
  "Cluster": "集群", "Explorer": "查询", "Sign in": "登录", "Sign out": "退出", "User": "用户", "Password": "密码", "Token": "令牌",
  "User and password": "用户名和密码", "A user or password is wrong, or the token is.": "用户名、密码或令牌有误。",
  "The server no longer accepts your sign-in.": "服务器已不再接受您的登录。",
  "No master, writes have stopped.": "没有主节点，写入已停止。", "No node can use the log, writes have stopped.": "所有节点都无法使用日志，写入已停止。",
  "A shard has no node, queries that need it fail.": "有分片没有节点，需要该分片的查询会失败。", "No node answers, reads and writes have stopped.": "所有节点都没有响应，读写已停止。",
  "Replace the kept query {0}?": "要替换已保存的查询 {0} 吗？", "Replace the formula {0} for all users? It is now:": "要为所有用户替换公式 {0} 吗？它现在是：",
  "Your roles allow nothing that is shown here.": "您的角色无权查看此处的内容。",
  "Light": "浅色", "Dark": "深色", "Theme": "主题", "Language": "语言", "As the system": "跟随系统",
  "The server does not answer": "服务器没有响应",
  "Nodes": "节点", "Node": "节点", "Role": "角色", "Version": "版本", "Applied index": "已应用索引", "Lag": "落后", "Sync of the disk": "磁盘同步耗时",
  "Requests/s": "请求/秒", "Memory of data": "数据内存", "Up for": "已运行", "down": "无响应", "nodes do not answer": "个节点没有响应", "nodes does not answer": "个节点没有响应", "free of": "可用，共",
  "master": "主节点", "slave": "从节点", "standalone": "单节点", "gateway": "网关",
  "Subjects": "标的", "Reports": "报告", "Values": "数值", "Nodes up": "在线节点",
  "Requests per second": "每秒请求数", "Latency, ms": "延迟（毫秒）", "Memory by use, MiB": "内存用途（MiB）", "Hit rates, %": "命中率（%）", "Activity": "活动", "All nodes": "全部节点",
  "Newest reports": "最新报告", "History": "历史报告", "Sorted indexes": "排序索引", "Columns of screens": "筛选列", "Kept replies": "应答缓存", "Blocks of history": "历史数据块",
  "Queries without the disk": "未读磁盘的查询", "Caches": "缓存", "Cache": "缓存", "Hits": "命中", "Misses": "未命中", "Hit rate": "命中率",
  "Of all nodes, since the counters were reset.": "全部节点，自计数重置以来。",
  "Slow and large requests": "慢请求与大应答", "Of all nodes, the newest first.": "全部节点，最新的在前。", "None lately: nothing took longer than slow_log or had a larger reply than large_log.": "近期没有：没有请求耗时超过 slow_log，也没有应答大于 large_log。", "None yet.": "尚无。",
  "Ended": "结束时间", "Asked by": "请求者", "Query": "查询内容", "Times": "次数", "Slowest": "最慢", "Largest reply": "最大应答",
  "Imports": "导入", "Those that can be taken back.": "可以撤销的导入。", "Source": "来源", "State": "状态", "Created": "新建", "Changed": "修改", "under way": "进行中", "Since": "起始时间",
  "half of the requests": "一半请求", "99 of 100": "99% 请求",
  "Operations at this address": "此地址的操作", "Operation": "操作", "Protocol": "协议", "Requests": "请求数", "Failed": "失败",
  "Since the process started.": "自进程启动以来。", "Circuit breakers": "熔断器", "all closed": "全部闭合",
  "Reset counters": "重置计数", "The counters are reset.": "计数已重置。",
  "Ranking": "排名", "Period": "区间", "Recent": "最近报告", "Screen": "条件筛选", "Selection": "按标签选取", "Groups": "分组",
  "Form": "表单", "Text": "文本", "Query by": "查询方式", "Kind of query": "查询类型", "Kind of tag": "标签类别", "Tag contains": "标签包含", "Date by date": "逐个报告期",
  "Group by": "分组依据", "Group": "分组", "Trend": "走势", "As on the command line": "与命令行相同",
  "This quote does not end": "引号没有结束", "Expected": "应为", "Expected a flag": "应为选项", "It keeps its title “{0}”.": "其标题“{0}”保持不变。", "The console has no flag {0}.": "控制台不支持选项 {0}。", "Expected a value": "缺少取值",
  "Kept in this browser": "保存在此浏览器中", "Name of the query": "查询名称", "Keep": "保存", "Delete": "删除",
  "Table": "表", "Topic": "池", "all subjects": "全部标的", "a list of subjects": "标的列表", "Subject keys": "标的代码", "Indicators": "指标", "add": "添加",
  "Sort by": "排序", "Order": "顺序", "descending": "降序", "ascending": "升序", "Rows": "行数", "Report type": "报告类型", "any": "不限",
  "Reports up to": "报告截至", "Known at": "当时已知", "With hindsight": "使用事后数据", "Keep overdue and delisted": "保留过期和已退市的标的", "From": "从", "To": "到", "Every declaration": "包含被取代的报告", "Reports of each": "每个标的的报告数",
  "Parameters": "参数", "Only among": "限定范围", "Maximum age": "报告最长时效", "Notices": "提示",
  "Condition": "条件", "Columns": "列", "Run": "查询", "Save as": "另存为", "Copy link": "复制链接", "Copied": "已复制", "Copy": "复制",
  "The same query": "同一查询", "rows": "行", "of": "/", "satisfy the condition": "满足条件", "No rows.": "没有结果。",
  "Subject": "标的", "Name": "名称", "Period end": "报告期", "Declared": "公告日", "Type": "类型", "Fiscal": "财期",
  "newest": "最新", "now": "现在", "entered": "进入", "left": "离开", "column": "列",
  "Run shows the answer.": "点击“查询”显示结果。", "No row has a value of": "所有行都没有该指标的数值：", "More rows": "更多行", "It did not move.": "名次未变。",
  "There is no subject": "没有此标的：", "No such reports of": "没有符合条件的报告：", "Did you mean": "您是否要找",
  "Operators and functions": "运算符与函数", "Compare": "比较", "Combine": "组合", "Texts and tags": "文本与标签", "Calculate": "计算", "Over periods": "跨报告期",
  "Among all subjects": "全部标的之间",
  "Why": "原因", "Close": "关闭", "before": "之前", "Left the table": "离开表格", "nothing": "无",
  "There was no report that counted.": "当时没有可用的报告。", "There is no report that counts.": "没有可用的报告。",
  "It was not in the universe.": "当时不在范围内。", "It is not in the universe.": "不在范围内。",
  "It did not satisfy the condition.": "当时不满足条件。", "It does not satisfy the condition.": "不满足条件。",
  "A newer report counts": "采用了更新的报告", "An older report counts": "采用了更早的报告", "The report was restated": "报告被重述",
  "Its own figures are the same; others moved.": "自身数据未变，变动来自其他标的。", "declared": "公告于", "instead of": "而非",
  "Where it stands": "当前状态", "Series": "序列", "restated": "已重述", "Move through time": "时间滑块", "Expression": "表达式",
  "These reports have no dates of declaration.": "这些报告没有公告日。", "Figures": "数据",
}

let language = local.get("language") || (navigator.language.startsWith("zh") ? "zh" : "en")

// languageNow returns the code of the language of the page.
export const languageNow = () => language

// speak changes the language of the page.
export function speak(code) {
  language = code
  local.set("language", code)
  document.documentElement.lang = code
}

// t returns a text in the language of the page.
export const t = text => language === "zh" ? chinese[text] || text : text

// fill puts values in place of {0}, {1} and so on.
export const fill = (text, ...values) => text.replace(/\{(\d)\}/g, (_, i) => values[i])
