package marketzone

import "fmt"

// UTC is the name of the zone whose midnights are plain days.
const UTC = "UTC"

// usualZones are those in which the legacy server's databases have their midnights. The first two
// differ only in the summers of 1986 to 1991.
var usualZones = []string{"Asia/Shanghai", "Etc/GMT-8", UTC}

// Fitting returns the name of a zone in which a number of dates are midnights, or "" if it finds
// none. misfits counts the dates that are not midnights in a zone. A usual zone needs only most of
// the dates. Any other offset needs all, since it may be the summer time of an unknown zone.
func Fitting(dates int, misfits func(Zone) int) (fitting string) {
	fewest := (dates + 1) / 2
	for _, name := range usualZones {
		zone, err := Load(name)
		if err != nil {
			continue
		}
		if n := misfits(zone); n < fewest {
			fitting, fewest = name, n
		}
	}
	// In these names, the sign is the opposite of the offset's.
	for hours := -14; hours <= 12 && fewest > 0; hours++ {
		name := fmt.Sprintf("Etc/GMT%+d", hours)
		if zone, err := Load(name); err == nil && misfits(zone) == 0 {
			return name
		}
	}
	return fitting
}
