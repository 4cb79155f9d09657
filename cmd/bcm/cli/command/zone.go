package command

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// LocalZone returns the name of the user's time zone, UTC if that is unknown.
func (a *App) LocalZone() string {
	zone := localZone(a.Env("TZ"), "/etc")
	if zone == "" && a.Env("TZ") != "" {
		a.Warn("using UTC, because TZ has no name of a time zone, such as Europe/Berlin")
	}

	return cmp.Or(zone, "UTC")
}

// localZone returns the name of the user's time zone, or "" if it has none. tz is the variable TZ,
// and etc the folder with the configuration of the system.
func localZone(tz, etc string) string {
	if tz != "" {
		return zoneName(strings.TrimPrefix(tz, ":"))
	}
	if name := zoneName(filepath.Join(etc, "localtime")); name != "" {
		return name
	}

	text, err := os.ReadFile(filepath.Join(etc, "timezone"))
	if err != nil {
		return ""
	}

	return zoneName(strings.TrimSpace(string(text)))
}

// zoneName returns the name of a zone that is given by name, by its file or by a link to the file.
func zoneName(zone string) string {
	target, err := os.Readlink(zone)
	if err == nil && filepath.IsAbs(zone) && !strings.Contains(zone, "zoneinfo/") {
		zone = target
	}
	if _, name, ok := strings.Cut(zone, "zoneinfo/"); ok {
		zone = strings.TrimPrefix(name, "posix/")
	}

	_, err = time.LoadLocation(zone)
	if err != nil || zone == "Local" {
		return ""
	}

	return zone
}
