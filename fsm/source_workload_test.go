package fsm

import (
	"fmt"
	"strings"
	"testing"
)

func TestSourcesOfWorkloads(t *testing.T) {
	const valid = "<nil>"

	for _, c := range []struct {
		source Source
		want   string
	}{
		{Source{Postgres: "host=db-1,db-2 user=bcm", Slot: "bcm_1"}, valid},
		{Source{Postgres: "postgresql://bcm@db-1:5433/shop"}, valid},
		{Source{VM: "Büro 2", TrackChanges: true}, valid},
		{Source{Postgres: "db-1"}, "not a connection string"},
		{Source{Postgres: "host=db-1 Password = hush"}, "--secret"},
		{Source{Postgres: "postgres://bcm:hush@db-1"}, "--secret"},
		{Source{Postgres: "host=db-1", Slot: "it's"}, "lower-case"},
		{Source{Disk: "sda"}, "absolute"},
		{Source{Disk: "/dev/sda", Paths: []string{"/"}}, "only one"},
		{Source{Disk: "/dev/sda", Exclude: []string{"*.tmp"}}, "read whole"},
		{Source{Disk: "/dev/sda", TrackChanges: true}, "only for a virtual machine"},
		{Source{VM: "guest\r"}, "one line"},
	} {
		got := fmt.Sprint(c.source.Check())
		if !strings.Contains(got, c.want) || strings.Contains(got, "hush") {
			t.Errorf("%+v: got %s, want %s", c.source, got, c.want)
		}
	}
}
