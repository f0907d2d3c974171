//go:build unix

package feeds_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// importedReports has one report that twoTables lacks, and two values of another indicator in the
// reports that it has.
const importedReports = "subject,report_date,v,score\na,2023-01-01,9,7\na,2024-01-01,9,7\nb,2024-01-01,9,7\nc,2024-01-01,9,\n"

func (w *world) imports(flags, csv string) {
	w.Helper()
	w.run(0, words("import -format csv "+flags+" "+w.file(csv)))
}

// keepsImportedReports checks that the table fin still has importedReports.
func (w *world) keepsImportedReports() {
	w.Helper()
	one := *w
	one.table, one.ids = "fin", words("v score")
	one.rows = `SELECT 'a', '2023-01-01', NULL, 9, 7 UNION ALL SELECT 'a', '2024-01-01', NULL, 9, 7
		UNION ALL SELECT 'b', '2024-01-01', NULL, 9, 7 UNION ALL SELECT 'c', '2024-01-01', NULL, 9, NULL`
	if err := one.difference(); err != nil {
		w.Fatal(err)
	}
}

func TestAFirstCopyKeepsImportedReports(t *testing.T) {
	replicatedAndPolled(t, twoTables, func(w *world, keys string) { checkHandOver(w, keys, "") })
}

func TestMariaDBFirstCopyKeepsImportedReports(t *testing.T) {
	checkHandOver(mariaDB(t, twoTables), polledOften, "")
}

func TestLongFirstCopyOnShardsBehindAGateway(t *testing.T) {
	w := shardedWorld(t)
	w.db.Exec(twoTables)
	checkHandOver(w, "", "-placement split")
}

func checkHandOver(w *world, keys, importFlags string) {
	const counts, remedy = "remove 1 of the 4 stored reports and clear 2 values", "overwrite = true under [feed fin]"
	w.imports("-table fin -create "+importFlags, importedReports)
	w.run(1, words("feed -dry-run -config "+w.sections(keys+"[feed fin] | from = reports")), counts, remedy)
	w.run(0, words("feed -dry-run -config "+w.sections(keys+"[feed fin] | from = reports | overwrite = true")))
	w.run(1, words("feed -dry-run -config "+w.sections("overwrite = true | [feed fin] | from = reports")), "section of each feed")

	f := w.both(keys, "-yes")
	w.shows("fin", "failing", counts, remedy)
	w.quotesFlow()
	f.stop()
	f = w.both(keys).says("needs an operator")
	w.prints("feed status", remedy)
	w.keepsImportedReports()
	f.stop()

	f = w.both(keys + "overwrite = true")
	w.eventually(w.difference)
	w.shows("fin", "ok")
	f.stop()
	w.db.Exec("DELETE FROM reports WHERE subject = 'a'; UPDATE reports SET v = NULL WHERE subject = 'b'")
	w.run(0, words("feed resume fin"))
	w.both(keys)
	w.eventually(w.difference)
}

func TestAStoppedFirstCopyMovesToAnotherTable(t *testing.T) {
	replicatedAndPolled(t, twoTables, func(w *world, keys string) {
		w.imports("-table fin -create", importedReports)
		f := w.both(keys)
		w.shows("fin", "failing", "set table = NAME under [feed fin]")
		f.stop()
		w.both(keys + "table = fed")
		w.table = "fed"
		w.eventually(w.difference)
		w.shows("fin", "ok")
		w.keepsImportedReports()
	})
}

func TestASingleFeedNeedsOverwrite(t *testing.T) {
	w := postgres(t, twoTables)
	w.rows = undeclaredRows
	w.imports("-table fin -create", importedReports)
	args := words("-from reports -table fin -create")
	w.start(append(args, "-yes")...).ends(1, "remove 1 of the 4", "again with -overwrite", "feed drop fin")
	w.shows("fin", "failing", "-overwrite")
	w.keepsImportedReports()
	w.start(append(args, "-overwrite")...)
	w.eventually(w.difference)
}

func TestAFirstCopyThatOnlyAddsAndChangesNeedsNoKey(t *testing.T) {
	w := postgres(t, twoTables)
	w.imports("-table fin -create", "subject,report_date,v\na,2024-01-01,9\n")
	w.both("")
	w.eventually(w.difference)
}

func TestAFeedOfReportsAddsItsTopics(t *testing.T) {
	const schema = `CREATE TABLE reports (subject text, report_date date, v int, topics text, PRIMARY KEY (subject, report_date));
		INSERT INTO reports VALUES ('a', '2024-01-01', 1, 'us')`
	replicatedAndPolled(t, schema, func(w *world, keys string) {
		w.imports("", "subject,name,topics\na,Alder,big\n")
		w.launch("-config", w.sections(keys+"[feed fin] | from = reports"))
		w.describes(2024, "Alder big us")
		w.db.Exec("INSERT INTO reports VALUES ('a', '2024-04-01', 2, 'oil')")
		w.describes(2024, "Alder big oil us")
		w.verifies("fin")
	})
}

func TestADryRunFindsEveryKindOfLoss(t *testing.T) {
	w := postgres(t, `CREATE TABLE source (subject text, report_date date, effective date, v int, name text, topics text);
		INSERT INTO source VALUES ('a', '2024-01-01', '2022-01-01', 1, 'New', 'big')`)
	w.imports("", "subject,topics\na,small\nb,big\n")
	w.imports("", "subject,effective,name\na,2020-01-01,Old\n")
	w.imports("-table labelled -create", "subject,report_date,period,year,v\na,2024-01-01,Q4,2023,1\n")
	w.imports("-table counts -create -cadence day", "subject,report_date,v\nb,2024-01-01,1\n")
	for section, loss := range map[string]string{
		"subject, report_date, v FROM source | table = labelled":      "clear 2 values",
		"subject, v FROM source | table = counts | dated-by = commit": "clear 1 values",
		"subject, topics FROM source | members = true":                "from 1 subjects",
		"subject, effective, name FROM source":                        "from 1 subjects",
	} {
		w.run(1, words("feed -dry-run -config "+w.sections("[feed f] | query = SELECT "+section)), "first copy would", loss, "overwrite = true")
	}
}

func TestASingleFeedFillsTheTableOfItsName(t *testing.T) {
	w := postgres(t, twoTables+"; CREATE TABLE firms (subject text PRIMARY KEY, name text); INSERT INTO firms VALUES ('a', 'Alder')")
	w.rows = undeclaredRows
	w.run(1, words("feed "+w.url+" -from reports"), `there is no table "reports"; -create creates it`)
	w.run(2, append(words("feed "+w.url+" -query"), "SELECT * FROM reports"), "a query needs -table")
	w.start(words("-from reports -create")...)
	w.table = "reports"
	w.eventually(w.difference)

	w.start(words("-from firms")...)
	w.describes(2024, "Alder, b, c")

	// A feed that exists keeps its table, even if another table has its name.
	w.table, w.rows = "kept", strings.Replace(undeclaredRows, "reports", "quotes", 1)
	w.start(words("-from quotes -name quotes -table kept -create")...).says("streaming").stop()
	w.imports("-table quotes -create", importedReports)
	w.start(words("-from quotes")...)
	w.change("UPDATE quotes SET v = 5")
}

const importedSubjects = "subject,name,topics,tag.sector\na,Imported,watch,gas\nb,Beech,watch,gas\nz,Fund,watch,mix\n"

const firmsTable = `CREATE TABLE firms (id int PRIMARY KEY, subject varchar(9), name varchar(9), topics varchar(9), sector varchar(9));
INSERT INTO firms VALUES (1, 'a', 'Alder', 'big', 'oil'), (2, 'b', NULL, NULL, NULL), (3, 'c', 'Cedar', 'big', 'oil')`

func TestAFeedOfSubjectsResetsOnlyWhatItHasGiven(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"id", "ignore"} {
		t.Run(key, func(t *testing.T) {
			replicatedAndPolled(t, firmsTable, func(w *world, keys string) {
				w.imports("", importedSubjects)
				w.launch("-config", w.sections(keys+"[feed firms] | from = firms | tags = sector | "+key+" = id"))
				w.describes(2024, "Alder big watch #oil, Beech watch #gas, Cedar big #oil, Fund watch #mix")
				w.db.Exec("UPDATE firms SET name = NULL, topics = 'small', sector = NULL WHERE id = 1; DELETE FROM firms WHERE id > 1")
				w.describes(2024, "a small watch, Beech watch #gas, c, Fund watch #mix")
				w.verifies("firms")
			})
		})
	}
}

// Up to release 0.6.0, the only feed of an attribute stored no claims.
func TestAFeedWithoutClaimsClaimsItsOwnSubjects(t *testing.T) {
	replicatedAndPolled(t, firmsTable, func(w *world, keys string) {
		config := w.sections(keys + "[feed firms] | from = firms | tags = sector | id = id")
		f := w.launch("-config", config)
		w.verifies("firms")
		f.stop()
		unclaimed := &protocol.PutSubjects{}
		for _, key := range words("a b c") {
			subject := protocol.Subject{Key: key, Tags: []protocol.Tag{{Kind: "firms_owns"}}}
			unclaimed.Subjects = append(unclaimed.Subjects, protocol.SubjectUpdate{Subject: subject, Set: protocol.FieldTags})
		}
		if _, err := w.sdk.PutSubjects(w.Context(), unclaimed); err != nil {
			w.Fatal(err)
		}
		w.status(func(f *protocol.Feed) bool {
			var cursor map[string]json.RawMessage
			if err := json.Unmarshal([]byte(f.Cursor), &cursor); err != nil {
				w.Fatal(err)
			}
			delete(cursor, "shares")
			text, _ := json.Marshal(cursor)
			_, err := w.sdk.Feed(w.Context(), &protocol.FeedWrite{Name: f.Name, Expected: f.Cursor, Cursor: string(text)})
			return err == nil
		})

		w.imports("", "subject,name,tag.sector\nz,Fund,mix\n")
		w.db.Exec("DELETE FROM firms WHERE id = 3; UPDATE firms SET sector = NULL")
		w.launch("-config", config)
		w.describes(2024, "Alder big, b, c, Fund #mix")
		w.db.Exec("UPDATE firms SET name = NULL, topics = NULL")
		w.describes(2024, "a, b, c, Fund #mix")
	})
}
