package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/fsm/calendar"
)

func TestChoose(t *testing.T) {
	for paths, want := range map[string]string{
		"":                  "/ []",
		"/":                 "/ []",
		"/a/b":              "/a/b []",
		"a//b/ /a/b":        "/a/b []",
		"/a/b /a/b/c":       "/a/b []",
		"/a/b /a/c":         "/a [b c]",
		"/a/b/c /a/d":       "/a [b/c d]",
		"/a /ab":            "/ [a ab]",
		"/x/a /x/ab /x/a/b": "/x [a ab]",
		"/a/b /c /":         "/ []",
	} {
		folder, only := CommonFolder(strings.Fields(paths))
		if got := fmt.Sprint(folder, " ", only); got != want {
			t.Errorf("%s: %s, want %s", paths, got, want)
		}
	}
}

func TestOwnersOfRestores(t *testing.T) {
	for owners, want := range map[Owners]Owners{"": OwnersByNumber, "number": OwnersByNumber, "name": OwnersByName} {
		r := Restore{Target: "/to", Owners: owners}
		err := r.Check()
		if err != nil || r.Owners != want {
			t.Errorf("%q: got %q, %v, want no error and r.Owners %q", owners, r.Owners, err, want)
		}
	}

	if err := (&Restore{Target: "/to", Owners: "root"}).Check(); CodeOf(err) != Invalid {
		t.Errorf("unknown owners: %v", err)
	}
}

func TestBandwidthAt(t *testing.T) {
	at := func(clock string) time.Time {
		d, err := calendar.TimeOfDay(clock)
		if err != nil {
			t.Fatal(err)
		}
		return time.Date(2026, 1, 15, 0, 0, 0, 0, time.UTC).Add(d)
	}

	day := Bandwidth{Rate: 5, From: "08:00", To: "18:00"}
	night := Bandwidth{Rate: 7, From: "22:00", To: "06:00"}
	for _, c := range []struct {
		b     Bandwidth
		clock string
		rate  int64
		rest  time.Duration
	}{
		{day, "07:59", 0, time.Minute},
		{day, "08:00", 5, 10 * time.Hour},
		{day, "17:59", 5, time.Minute},
		{day, "18:00", 0, 14 * time.Hour},
		{night, "23:00", 7, 7 * time.Hour},
		{night, "05:00", 7, time.Hour},
		{night, "12:00", 0, 10 * time.Hour},
		{Bandwidth{Rate: 9}, "12:00", 9, 24 * time.Hour},
	} {
		rate, rest := c.b.At(at(c.clock), time.UTC)
		if rate != c.rate || rest != c.rest {
			t.Errorf("%+v at %s: %d for %v", c.b, c.clock, rate, rest)
		}
	}
}
