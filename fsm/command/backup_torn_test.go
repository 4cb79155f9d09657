package command_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

var tornDatabase = fsm.Omission{Path: "/a/db", Kind: fsm.TornSQLite}

func TestAcceptanceOfATornPathLasts(t *testing.T) {
	env := withSizedTask(t)
	env.FinishWithOmissions("first", "sized", tornDatabase)
	env.FinishWithOmissions("second", "sized")
	env.FinishWithOmissions("third", "sized", tornDatabase)
	env.MustApply("user:root", &command.AcceptBackup{ID: "first"})
	if !env.Backup("third").Omissions[0].Accepted {
		t.Error("the acceptance has not reached the backup after a whole one")
	}

	for i, c := range []struct {
		lacks    fsm.Omissions
		wantOpen string
	}{
		{fsm.Omissions{{Path: "/a/db"}}, "/a/db"},
		{nil, ""},
		{fsm.Omissions{tornDatabase}, ""},
		{fsm.Omissions{{Path: "/a/db", Kind: fsm.OutsideSource}}, "/a/db"},
		{fsm.Omissions{{Path: "/a/db", Kind: "from a newer agent"}}, "/a/db"},
		{fsm.Omissions{tornDatabase, {Path: "/a/db2", Kind: fsm.TornSQLite}}, "a consistent copy of /a/db2"},
	} {
		b := env.FinishWithOmissions(fmt.Sprint("when", i), "sized", c.lacks...)
		if _, open := b.Omissions.Split(); open.String() != c.wantOpen {
			t.Errorf("backup %d: got %q to accept, want %q", i, open, c.wantOpen)
		}
	}
}

// Until the upgrade is finished, managers store a torn path without its kind.
func TestAcceptanceFromAnUpgradeLasts(t *testing.T) {
	env := withSizedTask(t)
	env.FinishLacking("b1-upgrade", "sized", tornDatabase.Path)
	env.MustApply("user:root", &command.AcceptBackup{ID: "b1-upgrade"})
	env.FinishWithOmissions("b2-torn", "sized", tornDatabase)
	env.FinishWithOmissions("b3-whole", "sized")

	if !env.FinishWithOmissions("b4-torn", "sized", tornDatabase).Omissions[0].Accepted {
		t.Error("the acceptance has ended")
	}
}

func TestTornBackupsLeaveTheLastWholeCopy(t *testing.T) {
	env := withSizedTask(t)
	image := fsm.Omission{Path: "/a/image", Kind: fsm.TornFile}
	for i, lacks := range []fsm.Omissions{
		nil, nil, {image}, {image}, {image, tornDatabase}, {image, tornDatabase}, {image, {Path: "/a/db"}},
	} {
		env.FinishWithOmissions(fmt.Sprint("day", i), "sized", lacks...)
	}
	env.MustApply("user:root", &command.AcceptBackup{ID: "day5"})

	env.Now = env.Now.Add(48 * time.Hour)
	got := keptBy(env, fsm.Retention{Last: 1}, env.View().GoodBackups("sized"))
	if want := []string{"day6", "day5", "day3", "day1"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
