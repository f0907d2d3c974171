package clusterinit

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// postgresVariables are the variables that the driver reads, except for the password and files.
var postgresVariables = []string{
	"PGHOST", "PGPORT", "PGDATABASE", "PGUSER", "PGSERVICE", "PGAPPNAME", "PGOPTIONS", "PGTZ", "PGCONNECT_TIMEOUT", "PGTARGETSESSIONATTRS",
	"PGSSLMODE", "PGSSLCERTMODE", "PGSSLSNI", "PGSSLPASSWORD", "PGSSLNEGOTIATION", "PGCHANNELBINDING", "PGREQUIREAUTH",
	"PGMINPROTOCOLVERSION", "PGMAXPROTOCOLVERSION",
}

// fileParameters are the parameters of a URL that name a file. The last is MySQL's.
var fileParameters = []string{"sslrootcert", "sslcert", "sslkey", "passfile", "servicefile", "ca"}

// systemRoots is the value of sslrootcert that names no file.
const systemRoots = "system"

// inheritFeeds hands on a configuration of feeds, and what it needs to reach its sources.
func (h *handover) inheritFeeds(path string) error {
	feeds, err := feedconfig.Read(path)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	h.inherit("PGPASSWORD", "MYSQL_PWD")
	h.inheritAuthorities()
	moved := map[string]string{} // URLs
	var postgres []string
	for _, feed := range feeds {
		if err := h.inheritMapping(path, feed); err != nil {
			return err
		}
		if moved[feed.URL] != "" {
			continue
		}
		db, err := sqldb.Parse(feed.URL)
		if err != nil {
			return err
		}
		unescape := url.QueryUnescape
		if db.IsPostgres() {
			unescape = url.PathUnescape // a plus sign is not a space
			postgres = append(postgres, db.String())
		} else {
			h.notePersonal(".my.cnf", "put the user in the URL, and MYSQL_PWD in feeder.env")
		}
		moved[feed.URL] = h.moveFiles(feed, filepath.Dir(path), len(moved)+1, unescape)
	}
	if len(postgres) > 0 {
		h.inheritPostgres(postgres)
	}
	var pairs []string
	// The longest URL comes first, since it may begin with another.
	for _, old := range slices.SortedFunc(maps.Keys(moved), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		pairs = append(pairs, old, moved[old])
	}
	h.files["feeds.ini"] = strings.NewReplacer(pairs...).Replace(string(textfile.Normalize(text)))
	return nil
}

// inheritMapping hands on the mapping of a feed of the configuration at path.
func (h *handover) inheritMapping(path string, feed feedconfig.Feed) error {
	for _, k := range feed.Keys {
		switch {
		case k.Name != "map":
		case filepath.IsAbs(k.Value):
			h.notef("To do: put the mapping %s on the feeders' hosts. Only mappings beside %s are copied.", k.Value, path)
		case !feedconfig.IsRelativeMapping(k.Value):
		case filepath.Dir(k.Value) != ".":
			return fmt.Errorf("%s: map = %s: move the mapping beside this file, so that both are installed", path, k.Value)
		default:
			if err := h.files.read(filepath.Base(k.Value), filepath.Join(filepath.Dir(path), k.Value)); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveFiles hands on the files that the URL of a source names, and returns a URL that names the
// copies. A relative path starts at the working directory, as for the drivers, or else at base.
func (h *handover) moveFiles(feed feedconfig.Feed, base string, number int, unescape func(string) (string, error)) string {
	server, query, found := strings.Cut(feed.URL, "?")
	if !found {
		return feed.URL
	}
	parameters := strings.Split(query, "&")
	for i, parameter := range parameters {
		key, value, _ := strings.Cut(parameter, "=")
		path, _ := unescape(value) // empty if it is malformed, which the driver reports
		if path == "" || !slices.Contains(fileParameters, key) || key == "sslrootcert" && path == systemRoots {
			continue
		}
		if beside := filepath.Join(base, path); !filepath.IsAbs(path) && !exists(path) && exists(beside) {
			path = beside
		}
		copied := h.copyFile(fmt.Sprintf("%s in [source %s]", key, feed.Source), path, fmt.Sprintf("source%d.%s", number, key))
		if copied != path {
			parameters[i] = key + "=" + strings.NewReplacer("+", "%20", "%2F", "/").Replace(url.QueryEscape(copied))
		}
	}
	return server + "?" + strings.Join(parameters, "&")
}

// inheritPostgres hands on the settings that the driver adds to the URLs.
func (h *handover) inheritPostgres(urls []string) {
	h.inherit(postgresVariables...)
	h.inheritFiles("PGSSLCERT", "PGSSLKEY", "PGPASSFILE", "PGSERVICEFILE")
	// Without its default file, sslmode=require would silently stop verifying the server.
	switch roots := cmp.Or(h.getenv("PGSSLROOTCERT"), h.personalFile(".postgresql/root.crt")); roots {
	case "":
	case systemRoots:
		h.inherit("PGSSLROOTCERT")
	default:
		h.setFile("PGSSLROOTCERT", roots)
	}
	if h.getenv("PGSSLKEY") == "" {
		h.notePersonal(".postgresql/postgresql.key", "install it with its certificate, and set PGSSLKEY and PGSSLCERT in feeder.env")
	}
	if h.getenv("PGPASSWORD") == "" && h.getenv("PGPASSFILE") == "" {
		h.notePersonal(".pgpass", "set PGPASSWORD in feeder.env")
	}
	if h.getenv("PGSERVICE") == "" && !slices.ContainsFunc(urls, func(u string) bool { return strings.Contains(u, "service=") }) {
		return
	}
	h.notef("To do: put any files that the PostgreSQL service file names on the feeders' hosts. They were not copied.")
	if h.getenv("PGSERVICEFILE") == "" {
		h.notePersonal(".pg_service.conf", "install it, and set PGSERVICEFILE in feeder.env")
	}
}

// notePersonal names a file that a driver reads by default. It is not copied, because it may hold
// the user's secrets for other servers.
func (h *handover) notePersonal(name, remedy string) {
	if path := h.personalFile(name); path != "" {
		h.notef("To do: %s is personal, and was not copied. If a source needs it, %s.", path, remedy)
	}
}

// personalFile returns the path of a driver's default file, given its name in a Unix home
// directory, or "" if the file does not exist.
func (h *handover) personalFile(name string) string {
	onWindows := strings.NewReplacer(".postgresql/", "postgresql/", ".pgpass", "postgresql/pgpass.conf").Replace(name)
	for _, place := range [][2]string{{"HOME", name}, {"USERPROFILE", name}, {"APPDATA", onWindows}} {
		dir := h.getenv(place[0])
		if path := filepath.Join(dir, place[1]); dir != "" && exists(path) {
			return path
		}
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
