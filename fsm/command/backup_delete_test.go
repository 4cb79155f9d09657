package command_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// backupsAt returns good backups that started at those times, the newest first.
func backupsAt(times ...string) []*fsm.Backup {
	var all []*fsm.Backup
	for i, text := range times {
		at, err := time.Parse("2006-01-02 15:04", text)
		if err != nil {
			panic(err)
		}

		all = append(all, &fsm.Backup{
			ID:       fmt.Sprint("b", i),
			Run:      fsm.Run{Status: fsm.Succeeded, StartedAt: table.At(at)},
			Snapshot: "s",
		})
	}

	return all
}

func TestRetentionReasons(t *testing.T) {
	const hold = "the newest backup has a suspicious result"
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}

	now := table.At(time.Date(2026, 3, 15, 12, 0, 0, 0, time.UTC))
	all := []string{"2026-03-10 08:00", "2026-03-09 23:30", "2026-03-09 22:00", "2026-02-01 12:00", "2025-06-01 12:00"}
	for _, c := range []struct {
		name   string
		keep   fsm.Retention
		zone   *time.Location
		change func(newestFirst []*fsm.Backup)
		want   string
	}{
		{
			name: "all zero keeps all",
			keep: fsm.Retention{},
			zone: time.UTC,
			want: "the retention keeps all; the retention keeps all; the retention keeps all; " +
				"the retention keeps all; the retention keeps all",
		},
		{
			name: "days of UTC",
			keep: fsm.Retention{Last: 1, Daily: 2},
			zone: time.UTC,
			want: "last 1 of 1, daily 1 of 2; daily 2 of 2; -; -; -",
		},
		{
			name: "days of Berlin",
			keep: fsm.Retention{Last: 1, Daily: 2},
			zone: berlin,
			want: "last 1 of 1, daily 1 of 2; -; daily 2 of 2; -; -",
		},
		{
			name: "the newest three unless said otherwise",
			keep: fsm.Retention{Daily: 1},
			zone: time.UTC,
			want: "last 1 of 3, daily 1 of 1; last 2 of 3; last 3 of 3; -; -",
		},
		{
			name: "young ones",
			keep: fsm.Retention{Last: 1},
			zone: time.UTC,
			change: func(b []*fsm.Backup) {
				b[1].StartedAt = now.Add(-time.Hour)
				b[2].StartedAt = now.Add(-24 * time.Hour)
			},
			want: "last 1 of 1; less than a day old; -; -; -",
		},
		{
			name:   "an odd result of the newest",
			keep:   fsm.Retention{Last: 1},
			zone:   time.UTC,
			change: func(b []*fsm.Backup) { b[0].Anomaly, b[0].Status = "no file", fsm.Warning },
			want:   "last 1 of 1; last 1 of 1; " + hold + "; " + hold + "; " + hold,
		},
		{
			name:   "an odd result before the newest",
			keep:   fsm.Retention{Last: 2},
			zone:   time.UTC,
			change: func(b []*fsm.Backup) { b[1].Anomaly = "no file" },
			want:   "last 1 of 2; last 2 of 2; last 2 of 2; -; -",
		},
		{
			name: "several rules for one",
			keep: fsm.Retention{Last: 1, Monthly: 2, Yearly: 9},
			zone: time.UTC,
			want: "last 1 of 1, monthly 1 of 2, yearly 1 of 9; -; -; monthly 2 of 2; yearly 2 of 9",
		},
		{
			name:   "a pin, and it counts for the rules",
			keep:   fsm.Retention{Last: 2},
			zone:   time.UTC,
			change: func(b []*fsm.Backup) { b[1].Pinned, b[4].Pinned = true, true },
			want:   "last 1 of 2; last 2 of 2, pinned; -; -; pinned",
		},
		{
			name: "a hold, and one that has run out",
			keep: fsm.Retention{Last: 1},
			zone: time.UTC,
			change: func(b []*fsm.Backup) {
				b[2].Hold = &fsm.Hold{Until: now + 1, Reason: "audit", By: "user:ada"}
				b[3].Hold = &fsm.Hold{Until: now, Reason: "audit", By: "user:ada"}
			},
			want: "last 1 of 1; -; on hold until 2026-03-15T12:00:00Z by user:ada (audit); -; -",
		},
		{
			name: "the newest without warnings, though two newer ones count",
			keep: fsm.Retention{Last: 2},
			zone: time.UTC,
			change: func(b []*fsm.Backup) {
				b[0].Status = fsm.Warning
				b[1].Status = fsm.Warning
				b[2].Status = fsm.Warning
			},
			want: "last 1 of 2; last 2 of 2; -; the newest without warnings; -",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			backups := backupsAt(all...)
			if c.change != nil {
				c.change(backups)
			}

			var got []string
			for _, k := range fsm.ApplyRetention(c.keep, backups, c.zone, now) {
				if k.Keep != (len(k.Reasons) > 0) {
					t.Errorf("got %+v, want Keep %v", k, (len(k.Reasons) > 0))
				}
				why := strings.Join(k.Reasons, ", ")
				if !k.Keep {
					why = "-"
				}

				got = append(got, why)
			}

			if s := strings.Join(got, "; "); s != c.want {
				t.Errorf("kept for\n\t%s\nnot\n\t%s", s, c.want)
			}
		})
	}
}

func TestProtection(t *testing.T) {
	until := fsmtest.StartTime.Add(time.Hour)
	hold := func(until table.Time, reason string) *fsm.Hold {
		return &fsm.Hold{Until: until, Reason: reason, By: "user:forged"}
	}

	runCases(t, []commandCase{
		{
			name: "pin",
			by:   "user:op",
			cmd:  &command.ProtectBackup{ID: "done", Pinned: new(true)},
			want: []string{"~ backups/done pinned: <nil> → true"},
		},
		{
			name: "hold",
			by:   "user:op",
			cmd:  &command.ProtectBackup{ID: "done", Hold: hold(until, "audit")},
			want: []string{"~ backups/done hold: <nil> → map[by:user:op"},
		},
		{
			name: "a hold that has run out",
			by:   "user:op",
			cmd:  &command.ProtectBackup{ID: "done", Hold: hold(fsmtest.StartTime, "audit")},
			code: fsm.Invalid,
		},
		{
			name: "a hold without a reason",
			by:   "user:op",
			cmd:  &command.ProtectBackup{ID: "done", Hold: hold(until, "")},
			code: fsm.Invalid,
		},
		{
			name: "nothing stored",
			by:   "user:op",
			cmd:  &command.ProtectBackup{ID: "live", Pinned: new(true)},
			code: fsm.Conflict,
		},
		{
			name: "without the right",
			by:   "user:bu",
			cmd:  &command.ProtectBackup{ID: "done", Pinned: new(true)},
			code: fsm.Denied,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.ProtectBackup{ID: "done", IfIndex: 1, Pinned: new(true)},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.ProtectBackup{ID: "x", Pinned: new(true)},
			code: fsm.NotFound,
		},
	})
}

// A protected backup can't be deleted, and operators can't remove the protection.
func TestProtectedBackupStays(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:ru", &command.CancelJob{ID: "restore"})
	env.MustApply("node:b2", &command.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})
	env.MustApply("user:bu", &command.CancelJob{ID: "verify"})

	refused := func(by, says string, code fsm.Code, cmd fsm.Command) {
		t.Helper()
		_, err := env.Try(by, cmd)
		if fsm.CodeOf(err) != code || !strings.Contains(err.Error(), says) {
			t.Errorf("%s by %s: got %v, want the code %q and %q in the error", machine.KindOf(cmd), by, err, code, says)
		}
	}

	env.MustApply("user:op", &command.ProtectBackup{ID: "done", Pinned: new(true)})
	refused("user:adm", "pinned", fsm.Conflict, &command.DeleteBackup{ID: "done", Job: "f"})
	refused("plan:retain", "pinned", fsm.Conflict, &command.DeleteBackup{ID: "done", Job: "f"})
	refused("user:op", "backups:delete", fsm.Denied, &command.ProtectBackup{ID: "done", Pinned: new(false)})

	env.MustApply("user:op", &command.ProtectBackup{
		ID:   "done",
		Hold: &fsm.Hold{Until: env.Now.Add(time.Hour), Reason: "audit"},
	})

	env.MustApply("user:adm", &command.ProtectBackup{ID: "done", Pinned: new(false)})
	refused("user:adm", "audit", fsm.Conflict, &command.DeleteBackup{ID: "done", Job: "f"})
	refused("user:op", "backups:delete", fsm.Denied, &command.ProtectBackup{ID: "done", Hold: &fsm.Hold{}})
	refused("user:op", "backups:delete", fsm.Denied, &command.ProtectBackup{
		ID:   "done",
		Hold: &fsm.Hold{Until: env.Now.Add(time.Minute), Reason: "shorter"},
	})

	env.MustApply("user:op", &command.ProtectBackup{
		ID:   "done",
		Hold: &fsm.Hold{Until: env.Now.Add(2 * time.Hour), Reason: "longer"},
	})

	env.Now = env.Now.Add(2 * time.Hour)
	env.MustApply("plan:retain", &command.DeleteBackup{ID: "done", Job: "f"})
	fsmtest.CheckInvariants(env)
}
