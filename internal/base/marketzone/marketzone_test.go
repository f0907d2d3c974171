package marketzone

import (
	"testing"
	"time"
)

func TestOnlyPortableNamesLoad(t *testing.T) {
	for _, name := range []string{"UTC", "US/Eastern", "Etc/GMT+5", "America/Port-au-Prince", "America/Argentina/Buenos_Aires"} {
		if zone, err := Load(name); err != nil || !zone.Given() {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, name := range []string{"Local", "localtime", "posixrules", "Factory", "right/UTC", "posix/Asia/Tokyo", "asia/tokyo", "Asia//Tokyo",
		"./UTC", "+08:00", "New York", "Asia", "Mars/Tharsis"} {
		if _, err := Load(name); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestLeadsAgreeWithTheZone(t *testing.T) {
	for _, name := range []string{"UTC", "America/New_York", "Europe/London", "Asia/Shanghai", "Australia/Sydney", "Pacific/Apia"} {
		zone, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		leads := zone.Leads()
		for _, year := range []int{1850, 1969, 2011, 2024, 2040, 2199} {
			for at := time.Date(year, 1, 1, 0, 30, 0, 0, time.UTC); at.Year() == year; at = at.Add(time.Hour) {
				if got := leads.Moves(at.Unix()); got != (zone.DeclareTime(at.Unix()) != at.Unix()) {
					t.Fatalf("%s, %v: Moves is %t", name, at, got)
				}
			}
		}
	}
}
