package health_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/alerttype"
	"bcm/api/health"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// scene is a situation with problems. Only alerts of the given kinds belong to it.
type scene struct {
	name  string
	kinds []string
	do    func(t *testing.T, env *resttest.Env)
}

// TestAlertTexts compares the texts of all alerts with api/testdata/alerts.txt, which people can read
// in one go. Every kind of alert must appear there. For each scene, all places that show alerts must agree.
func TestAlertTexts(t *testing.T) {
	var out strings.Builder
	var rules ruleTests
	told := make(map[string]bool)
	for _, s := range slices.Concat(managerScenes(), nodeScenes(), taskScenes(), copyScenes(), spaceScenes(),
		serverScenes(), stateCopyScenes(), olderStateScenes(), bucketScenes(), evidenceScenes(), loginScenes(),
		omissionScenes(), serverBackupScenes(), pairingScenes(), maintenanceScenes(), moveScenes(),
		removableScenes()) {
		env := s.begin(t)
		env.ThreeManagers(1)
		s.do(t, env)
		var all health.Alerts

		rec := env.Ask(t, "GET", "/v1/alerts", "")
		if json.Unmarshal(rec.Body.Bytes(), &all) != nil || rec.Code != 200 {
			t.Fatalf("%s: got %d %s, want no error and status 200", s.name, rec.Code, rec.Body)
		}

		fmt.Fprintf(&out, "=== %s\n\n", s.name)
		for _, kind := range s.kinds {
			i := slices.IndexFunc(all.Items, func(a health.Alert) bool { return a.Kind == kind })
			if i < 0 {
				t.Errorf("%s: no alert %s", s.name, kind)
				continue
			}

			told[kind] = true
			writeAlert(&out, &all.Items[i])
		}

		t.Run(s.name, func(t *testing.T) {
			checkEachGapHasAnAlert(t, env, all.Items)
			checkAllPlacesAgree(t, env, &rules)
		})
	}

	t.Run("rules for Prometheus", rules.run)

	for _, kind := range alerttype.All() {
		if !told[string(kind.Name)] {
			t.Errorf("no scene shows an alert %s", kind.Name)
		}
	}

	path := filepath.Join("..", "testdata", "alerts.txt") // the tests of the console read it, too
	if *update {
		if err := os.WriteFile(path, []byte(out.String()), 0o644); err != nil { //nolint:gosec // it is no secret
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(path)
	if err != nil || string(want) != out.String() {
		t.Errorf("the texts differ from %s (%v). If they should, run go test ./api/health -run AlertTexts -update:\n%s",
			path, err, out.String())
	}
}

func writeAlert(out *strings.Builder, a *health.Alert) {
	fmt.Fprintf(out, "%s (%s, %s)\n  %s\n", a.Kind, a.Severity, a.Impact, a.Harm)
	for _, line := range []string{a.Cause, a.NextStep} {
		if line != "" {
			fmt.Fprintf(out, "  %s\n", line)
		}
	}

	if a.Command != "" {
		fmt.Fprintf(out, "  $ %s\n", a.Command)
	}
	if a.Action != nil {
		fmt.Fprintf(out, "  [%s]\n", a.Action.Label)
	}

	out.WriteString("\n")
}

func copyScenes() []scene {
	copied := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}}
	failed := fsm.Outcome{Status: fsm.Failed, Error: "storage-9 refused a blob: its disk is full"}
	another := func(t *testing.T, env *resttest.Env) {
		env.Must(t, "node:n1", &command.FinishBackup{
			ID:      "b2",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-2", Stats: fsm.Stats{Files: 20, Bytes: 2000}},
		})
	}

	// image puts the disk of the primary storage back to an image from before the backup b2.
	image := func(t *testing.T, env *resttest.Env) {
		began := table.At(env.Clock())
		report := func(found, began, mark table.Time) {
			env.Must(t, "node:n2", &command.ReportNode{
				ID:          "n2",
				Understands: fsm.Version,
				Capacity: fsm.Capacity{
					Total: 100,
					Free:  100,
					Found: found,
					Began: began,
					Mark:  mark,
				},
			})
		}

		report(0, began, began.Add(time.Second))
		env.Tick(time.Minute)
		another(t, env)
		report(0, began, table.At(env.Clock()))
		env.Tick(time.Minute)
		report(began.Add(time.Second), table.At(env.Clock()), table.At(env.Clock()))
	}

	return []scene{
		{
			name:  "no storage is suitable for a second copy",
			kinds: []string{"copy_missing"},
			do: func(t *testing.T, env *resttest.Env) {
				two := 2
				env.Must(t, "user:admin", &command.UpdateClient{ID: "cl1", Copies: &two})
			},
		},
		{
			name:  "a copy was never made",
			kinds: []string{"copy_missing"},
			do: func(t *testing.T, env *resttest.Env) {
				resttest.TwoStorages(t, env)
				env.Tick(25 * time.Hour)
			},
		},
		{
			name:  "a copy is outdated",
			kinds: []string{"copy_behind"},
			do: func(t *testing.T, env *resttest.Env) {
				resttest.TwoStorages(t, env, copied)
				env.Tick(time.Hour)
				another(t, env)
				env.Tick(25 * time.Hour)
			},
		},
		{
			name:  "copies fail",
			kinds: []string{"copy_failed"},
			do:    func(t *testing.T, env *resttest.Env) { resttest.TwoStorages(t, env, failed, failed, failed) },
		},
		{
			name:  "a copy differs and has more",
			kinds: []string{"copy_differs", "copy_untrimmed"},
			do: func(t *testing.T, env *resttest.Env) {
				resttest.TwoStorages(t, env, fsm.Outcome{
					Status: fsm.Succeeded,
					Copy:   &fsm.CopyReport{Blobs: 3, Extra: 9, Differing: 1},
				})
			},
		},
		{
			name:  "a storage was restored from an image, and another one has a copy",
			kinds: []string{"storage_put_back"},
			do: func(t *testing.T, env *resttest.Env) {
				resttest.TwoStorages(t, env, copied)
				image(t, env)
			},
		},
		{
			name:  "a storage was restored from an image, and there is no copy",
			kinds: []string{"backups_lost"},
			do:    image,
		},
		{
			name:  "the only storage was removed",
			kinds: []string{"backups_lost"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "user:admin", &command.RemoveNode{ID: "n2", Force: true})
			},
		},
		{
			name:  "the disk of a storage is not mounted",
			kinds: []string{"storage_disk_missing"},
			do: func(t *testing.T, env *resttest.Env) {
				missing := fsm.MissingDisk{Dir: "/srv/bcm", ConfirmFile: "/var/lib/bcm-agent/confirm-new-disk"}
				env.Must(t, "node:n2", &command.LeaveNode{ID: "n2", MissingDisk: missing})
			},
		},
	}
}

func serverScenes() []scene {
	managed := func(t *testing.T, env *resttest.Env) {
		mode, report := fsm.Managed, fsm.ReportDrift
		env.AddServer(t, "v1", "sesam-1")
		env.Must(t, "user:admin", &command.UpdateServer{ID: "v1", Mode: &mode, Policy: &report})
	}

	withoutLogin := func(status int) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			env.AddServer(t, "v1", "sesam-1")
			env.Must(t, "user:admin", &command.UpdateServer{ID: "v1", PassThrough: new(true)})
			s, _ := env.Current().Servers.Get("v1")
			env.Must(t, "node:m1", &command.ReportEntrances{
				ID:          "m1",
				LoginChecks: map[string]fsm.LoginCheck{"v1": {Address: s.Address, Status: status}},
			})
		}
	}

	return []scene{
		{name: "a server trusts its own host", kinds: []string{"passthrough_closed"}, do: withoutLogin(200)},
		{name: "a server neither serves nor refuses", kinds: []string{"passthrough_closed"}, do: withoutLogin(404)},
		{
			name:  "a SEP sesam server is offline",
			kinds: []string{"node_offline"},
			do: func(t *testing.T, env *resttest.Env) {
				env.AddServer(t, "v1", "sesam-1")
				env.Must(t, "node:m1", &command.ObserveServer{ID: "v1", Error: "no route to host"})
			},
		},
		{
			name:  "a server can't be synchronised",
			kinds: []string{"sync_failing"},
			do: func(t *testing.T, env *resttest.Env) {
				managed(t, env)
				env.Must(t, "plan:sync", &command.CreateSync{
					ID:       "sync",
					Server:   "v1",
					Revision: sesamsync.Revision(env.Current().Tables),
					Steps:    []fsm.Step{{Do: fsm.DisableStep, Kind: fsm.ServerUser, Name: "local"}},
				})

				env.Must(t, "plan:place", &command.AssignJob{ID: "sync", From: fsm.Queued, Node: "m1"})
				env.Must(t, "node:m1", &command.FinishJob{
					ID:      "sync",
					Attempt: 1,
					Outcome: fsm.Outcome{Status: fsm.Failed, Error: "the account bcm may not change users"},
				})
			},
		},
		{
			name:  "a disabled server has missed a withdrawal",
			kinds: []string{"sync_failing"},
			do: func(t *testing.T, env *resttest.Env) {
				managed(t, env)
				env.Must(t, "user:admin", &command.DisableServer{ID: "v1"})
			},
		},
		{
			name:  "a server lacks a password",
			kinds: []string{"sync_passwords"},
			do: func(t *testing.T, env *resttest.Env) {
				managed(t, env)
				hash := "set on a manager's console"
				admin, _ := env.Current().Users.Named("admin")
				env.Must(t, "system:reset", &command.UpdateUser{ID: admin.ID, Password: &hash})
			},
		},
		{
			name:  "somebody changed users on a managed server",
			kinds: []string{"sync_drift"},
			do: func(t *testing.T, env *resttest.Env) {
				managed(t, env)
				env.Must(t, "plan:sync", &command.RecordDrift{
					ID:       "v1",
					Revision: sesamsync.Revision(env.Current().Tables),
					Drift:    []fsm.Step{{Do: fsm.DisableStep, Kind: fsm.ServerUser, Name: "local"}},
				})
			},
		},
		{
			name:  "a standalone server and the cluster have different users",
			kinds: []string{"sync_conflict"},
			do:    func(t *testing.T, env *resttest.Env) { env.AddServer(t, "v1", "sesam-1") },
		},
		{
			name:  "a port is in use",
			kinds: []string{"entrance_closed"},
			do: func(t *testing.T, env *resttest.Env) {
				on := true
				env.AddServer(t, "v1", "sesam-1")
				env.Must(t, "user:admin", &command.UpdateServer{
					ID:          "v1",
					PassThrough: &on,
					Entrances:   &[]fsm.Entrance{{Listen: 18401}},
				})

				env.Must(t, "node:m1", &command.ReportEntrances{
					ID:     "m1",
					Closed: map[int]string{18401: "address already in use"},
				})
			},
		},
		{
			name:  "a server refuses its new certificate",
			kinds: []string{"certificate_not_installed"},
			do: func(t *testing.T, env *resttest.Env) {
				env.AddServer(t, "v1", "sesam-1")
				env.InstallPair(t, "v1", "pair-1")
				env.Want(t, 201, "POST", "/v1/certificates/pair-1/rotate", "")
				env.FinishPair(t, "v1", fsm.Outcome{Status: fsm.Failed, Error: "the server did not start again"})
			},
		},
	}
}

func stateCopyScenes() []scene {
	with := func(
		do func(t *testing.T, env *resttest.Env, copied command.RecordStateCopy, rehearsed command.RecordRehearsal),
	) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			env.Must(t, "user:admin", &command.ChangeStateCopies{
				Key: &fsm.StateKey{Recipient: "key", Identity: []byte("x"), Secret: []byte("x")},
			})
			do(
				t,
				env,
				command.RecordStateCopy{
					Recipient: "key",
					Copy:      &fsm.StateCopy{Name: "c1", Bytes: 5, Storages: []string{"n2"}},
				},
				command.RecordRehearsal{Recipient: "key", Rehearsal: fsm.StateRehearsal{Copy: "c1"}},
			)
		}
	}

	return []scene{
		{
			name:  "no passphrase for copies of the state",
			kinds: []string{"no_state_copies"},
			do:    func(*testing.T, *resttest.Env) {},
		},
		{
			name:  "a storage misses copies of the state",
			kinds: []string{"state_copy_failed"},
			do: with(func(t *testing.T, env *resttest.Env, copied command.RecordStateCopy, _ command.RecordRehearsal) {
				copied.Error = "storage-9 is offline"
				env.Must(t, "system:state", &copied)
			}),
		},
		{
			name:  "the state was not copied for long",
			kinds: []string{"state_copy_overdue"},
			do: with(func(t *testing.T, env *resttest.Env, copied command.RecordStateCopy, _ command.RecordRehearsal) {
				env.Must(t, "system:state", &copied)
				env.Tick(100 * time.Hour)
			}),
		},
		{
			name:  "a rehearsal failed",
			kinds: []string{"rehearsal_failed"},
			do: with(
				func(t *testing.T, env *resttest.Env, copied command.RecordStateCopy,
					rehearsed command.RecordRehearsal) {
					rehearsed.Rehearsal.Error = "the copy c1 can't be decrypted"
					env.Must(t, "system:state", &copied, &rehearsed)
				},
			),
		},
		{
			name:  "no recovery was rehearsed for long",
			kinds: []string{"rehearsal_overdue"},
			do: with(
				func(t *testing.T, env *resttest.Env, copied command.RecordStateCopy,
					rehearsed command.RecordRehearsal) {
					env.Must(t, "system:state", &copied, &rehearsed)
					env.Tick(40 * 24 * time.Hour)
				},
			),
		},
	}
}

func TestReceiverTakesOnlyKnownTypes(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.Want(t, 422, "POST", "/v1/receivers", `{"name":"h","type":"webhook","url":"https://h","alerts":["no_leadr"]}`)
	env.Want(t, 201, "POST", "/v1/receivers", `{"name":"h","type":"webhook","url":"https://h","alerts":["no_leader"]}`)
	env.Want(t, 422, "PATCH", "/v1/receivers/h", `{"alerts":["no_leadr"]}`)
}

var update = flag.Bool("update", false, "write what the tests compare with")
