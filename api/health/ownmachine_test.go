package health_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

const storageDisk, otherDisk = 7, 8

// backsUpOnItsStorage makes a backup of a disk, on the machine whose storage has an address.
func backsUpOnItsStorage(disk uint64, address string) step {
	return func(t *testing.T, env *resttest.Env) {
		for _, id := range []string{"n1", "n2"} {
			env.Must(t, "node:"+id, &fsm.ClaimNode{ID: id, Instance: id, Machine: fsm.Machine{Host: id, Boot: "one"}})
		}

		env.Must(t, "node:n2", &command.ReportNode{
			ID:          "n2",
			Understands: fsm.Version,
			Addresses:   fsm.Addresses{Storage: address},
			Capacity:    fsm.Capacity{Total: 1 << 40, Free: 1 << 39, DiskID: storageDisk},
		})

		env.StartBackup(t, "local", "t1")
		env.Must(t, "node:n1", &command.FinishBackup{ID: "local", Attempt: 1, Outcome: fsm.Outcome{
			Status:   fsm.Succeeded,
			Snapshot: "snap-local",
			Stats:    fsm.Stats{Files: 20},
			Proved:   true,
			Disks:    []uint64{disk},
			Machine:  fsm.Machine{Host: "n1", Boot: "one"},
		}})
	}
}

func TestBackupOutlivesItsMachine(t *testing.T) {
	const lan, loopback = "10.0.0.2:7446", "127.0.0.1:7446"

	admits := func(t *testing.T, env *resttest.Env) { env.Admit(t, "s9", "storage-9", fsm.RoleStorage) }
	copies := copiesTo(fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 9}})

	movesStorage := applies("node:n2", &command.ReportNode{
		ID:          "n2",
		Understands: fsm.Version,
		Addresses:   fsm.Addresses{Storage: lan},
		Capacity:    fsm.Capacity{Total: 1 << 40, Free: 1 << 39, DiskID: otherDisk},
	})
	copiesNearby := func(t *testing.T, env *resttest.Env) {
		copies(t, env)
		machine := fsm.Machine{Host: "box", Boot: "one"}
		env.Must(t, "node:s9", &fsm.ClaimNode{ID: "s9", Instance: "new", Machine: machine})
		env.Must(t, "node:s9", &command.ReportNode{
			ID:          "s9",
			Understands: fsm.Version,
			Addresses:   fsm.Addresses{Storage: "10.0.0.9:7446"},
		})
	}

	for name, c := range map[string]struct {
		disk              uint64
		address           string
		then              step
		protection, alert string
	}{
		"its own disk":          {storageDisk, lan, waits(0), "at_risk 1 other_disk", "Add a storage"},
		"with a better one":     {storageDisk, lan, admits, "at_risk 1 other_disk", "destroy data of c1"},
		"with a second copy":    {storageDisk, lan, copies, "protected 2", ""},
		"before that is whole":  {storageDisk, lan, copiesTo(), "at_risk 1 other_disk", "Wait for the copy"},
		"on an unknown disk":    {storageDisk, lan, copiesNearby, "at_risk 2 other_disk", ""},
		"a storage moved to it": {otherDisk, lan, movesStorage, "at_risk 1 other_disk", "Add a storage"},
		"a trial":               {storageDisk, loopback, admits, "protected 1", ""},
		"another disk":          {otherDisk, lan, waits(0), "protected 1", ""},
		"another machine":       {otherDisk, lan, admits, "protected 1", "bcm client update c1 --copies 2"},
	} {
		t.Run(name, func(t *testing.T) {
			env := newProvedEnv(t)
			backsUpOnItsStorage(c.disk, c.address)(t, env)
			c.then(t, env)

			expectProtection(t, env, c.protection)
			env.Mentions(t, "/v1/alerts", "copies_on_one_machine", c.alert != "")
			env.Mentions(t, "/v1/alerts", c.alert, true)
		})
	}
}
