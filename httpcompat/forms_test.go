package httpcompat

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/google/go-cmp/cmp"
)

// sendAs sends a request with values of the header Accept.
func sendAs(t *testing.T, method, url, body string, accept ...string) reply {
	t.Helper()
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header["Accept"] = accept
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return reply{response.StatusCode, response.Header, string(text)}
}

func TestAcceptChoosesTheForm(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	const none = "none of the types in Accept is available; this path returns application/json, text/csv, application/x-ndjson, application/vnd.apache.arrow.stream"
	for accept, want := range map[string]form{
		"*/*": formJSON, "application/json": formJSON, "application/json, text/plain, */*": formJSON,
		"text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8": formJSON,
		"application/*": formJSON, "text/csv, application/json": formCSV, "application/json, text/csv": formJSON,
		"text/csv": formCSV, "TEXT/CSV; header=present": formCSV, "text/*": formCSV, "text/csv, */*": formCSV, "*/*, text/csv": formCSV,
		"application/json;q=0.5, text/csv;q=0.6": formCSV, "text/csv;q=0, */*": formJSON, "text/csv;q=0.1, */*;q=0.1": formCSV,
		"application/x-ndjson": formNDJSON, "application/vnd.apache.arrow.stream, text/csv;q=0.9": formArrow,
		"nonsense": formJSON, "*/csv": formJSON, ";q=1": formJSON, "text/csv;q=many": formCSV,
		"text/html": form(len(forms)), "text/csv;q=0": form(len(forms)), "*/*;q=0": form(len(forms)),
	} {
		r := sendAs(t, "POST", url+pathSnapshot, `{"ids":"1001","subjects":"33:00000009"}`, accept)
		if r.header.Get("Vary") != "Accept" || r.header.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s: Vary is %q, X-Content-Type-Options %q", accept, r.header.Get("Vary"), r.header.Get("X-Content-Type-Options"))
		}
		if int(want) == len(forms) {
			if body := `{"status_code":406,"status_msg":"` + none + `","data":null}`; r.status != 406 || r.body != body || r.header.Get("Content-Type") != jsonType {
				t.Errorf("%s: %d %s", accept, r.status, r.body)
			}
		} else if r.status != 200 || r.header.Get("Content-Type") != forms[want].content {
			t.Errorf("%s: %d %s, want %s", accept, r.status, r.header.Get("Content-Type"), forms[want].content)
		}
	}
	if r := sendAs(t, "POST", url+pathSnapshot, `{"ids":"1001","subjects":"33:00000009"}`, "text/csv;q=0.2", "application/x-ndjson"); r.header.Get("Content-Type") != "application/x-ndjson" {
		t.Errorf("two headers: %s", r.header.Get("Content-Type"))
	}
	if r := sendAs(t, "GET", url+"/health", "", "text/html"); r.status != 200 || r.header.Get("Vary") != "" {
		t.Errorf("what shows no data is answered %d, Vary %q", r.status, r.header.Get("Vary"))
	}
}

// Arrow says what the catalog knows of the indicators of an answer.
func TestArrowDescribesIndicators(t *testing.T) {
	for name, way := range ways {
		url := startOn(t, way, newModelBackend().load(t), quiet())
		for path, body := range map[string]string{
			pathSnapshot: `{"ids":"eps,1002","subjects":"33:00000009"}`, "/api/v2/screen": `{"columns":["eps","parent_holder_net_profit"],"table":"finance"}`,
			"/data/v1/search": `{"tableId":"1"}`,
		} {
			r := sendAs(t, "POST", url+path, body, "application/vnd.apache.arrow.stream")
			stream, err := ipc.NewReader(strings.NewReader(r.body))
			if err != nil {
				t.Fatalf("%s: %s: %v", name, path, err)
			}
			units := ""
			for _, f := range stream.Schema().Fields() {
				unit, _ := f.Metadata.GetValue("unit")
				units += unit
			}
			if !strings.Contains(units, "CNY/share") || len(units) < len("CNY/shareCNY") {
				t.Errorf("%s: %s has the units %q", name, path, units)
			}
		}
	}
}

// withoutRows are the operations whose answers are no tables.
var withoutRows = map[string]bool{}

// TestAnswersWithDataHaveEveryForm asks each endpoint whose operation is a query or a listing. A
// new one gets all forms by returning a content.
func TestAnswersWithDataHaveEveryForm(t *testing.T) {
	for name, way := range ways {
		t.Run(name, func(t *testing.T) {
			o := quiet()
			url := startOn(t, way, newModelBackend().load(t), o)
			for _, r := range routePerOperation() {
				if !r.showsData() || withoutRows[r.operation] {
					continue
				}
				target, body := url+r.examplePath(), goodBodies[r.operation]
				if r.operation == "values" {
					target += "?of=topic"
				}
				json := send(t, r.method, target, body)
				csv := sendAs(t, r.method, target, body, "text/csv")
				if !strings.HasPrefix(csv.header.Get("Content-Type"), "text/csv") || csv.header.Get("X-Kamaitachi-Applied") != json.header.Get("X-Kamaitachi-Applied") {
					t.Errorf("%s as CSV: %d %v %s", r.operation, csv.status, csv.header, csv.body)
				}
				ndjson := sendAs(t, r.method, target, body, "application/x-ndjson")
				if lines := strings.Count(csv.body, "\n") - 1; lines != strings.Count(ndjson.body, "\n") {
					t.Errorf("%s: %d rows are CSV, and NDJSON is %s", r.operation, lines, ndjson.body)
				}
				arrow := sendAs(t, r.method, target, body, "application/vnd.apache.arrow.stream")
				stream, err := ipc.NewReader(strings.NewReader(arrow.body))
				if err != nil {
					t.Errorf("%s as Arrow: %v", r.operation, err)
					continue
				}
				var names []string
				for _, f := range stream.Schema().Fields() {
					names = append(names, f.Name)
				}
				if header, _, _ := strings.Cut(csv.body, "\n"); header != strings.Join(names, ",") {
					t.Errorf("%s: the columns are %q in Arrow and %s in CSV", r.operation, names, header)
				}
				if again := send(t, r.method, target, body); again.body != json.body {
					t.Errorf("%s: after the other forms the JSON is %s, was %s", r.operation, again.body, json.body)
				}
			}
		})
	}
}

func TestAnswersAsCSV(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, c := range []struct{ path, body, want string }{
		{pathSnapshot, `{"ids":"1001,eps,report_date","topic":"stock_a_listing_pool"}`,
			`subject,name,status,listing_date,category,1001,eps,report_date
33:00000010,平安 <Bank>,213001,2009-10-30,stock,52859042145.16366,-3,2023-12-31
33:00000009,"Ninth ""Co""",213001,2009-10-30,stock,349083652.53078425,1e-07,2023-12-31
`},
		{pathPeriod, `{"ids":"1001,1002","subjects":"33:00000009","superseded":true}`,
			`subject,name,status,listing_date,category,report_date,report_type,declare_date,period,year,1001,1002
33:00000009,"Ninth ""Co""",213001,2009-10-30,stock,2023-12-31,0408,2024-03-28,596001,2023,349083652.53078425,72957910.88456361
33:00000009,"Ninth ""Co""",213001,2009-10-30,stock,2023-12-31,0408,,596001,2023,350000000,72957910
33:00000009,"Ninth ""Co""",213001,2009-10-30,stock,2023-09-30,0408,,596001,2023,250000000,1e+21
`},
		{"/data/v1/search", `{"tableId":"1","subjectIds":["us:GOOG/GOOGL"]}`,
			`subject,report_date,report_type,declare_date,period,year,operating_income,parent_holder_net_profit,eps
us:GOOG/GOOGL,2023-12-31,0408,,596001,2023,,5,
`},
		{"/api/v2/screen", `{"columns":["eps",{"as":"=big","of":"eps > 0"},"report_date"],"where":"eps is not missing"}`,
			`subject,name,status,listing_date,category,eps,'=big,report_date
`},
	} {
		r := sendAs(t, "POST", url+c.path, c.body, "text/csv")
		got := r.body
		if strings.HasSuffix(c.want, "report_date\n") {
			got, _, _ = strings.Cut(got, "\n")
			got += "\n"
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s %s: %d %s", c.path, c.body, r.status, diff)
		}
	}
	if r := sendAs(t, "POST", url+pathSnapshot, `{"ids":"nothing","subjects":"33:00000009"}`, "text/csv"); r.header.Get("Content-Type") != jsonType || !strings.HasPrefix(r.body, `{"status_code":400`) {
		t.Errorf("an error is %s %s", r.header.Get("Content-Type"), r.body)
	}
}

// FuzzAccept holds that every header chooses a form or none.
func FuzzAccept(f *testing.F) {
	for _, accept := range []string{"", "*/*", "text/csv;q=0.5, */*;q=0.1", "text/*;;q=;q=2,/,*/x", ",,;", "application/json;q=1e300"} {
		f.Add(accept)
	}
	f.Fuzz(func(t *testing.T, accept string) {
		ranges := readAccept(accept)
		for _, form := range forms {
			if r := rangeOf(ranges, form.media); r.quality < 0 || r.quality > 1 {
				t.Errorf("%q: %s has the quality %v", accept, form.media, r.quality)
			}
		}
	})
}
