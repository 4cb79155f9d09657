package machine_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// The golden files of a version have a log with every kind of command that the version
// introduced, the digest of the state after each record, a snapshot of the last state, and
// the fields of everything that is stored. The files of released versions never change,
// because users have such logs and snapshots on their disks. Those of the version under
// development are written by
//
//	go test ./fsm/machine -run 'Golden|Fields' -update
var update = flag.Bool("update", false, "write the golden files of the version under development")

// updateCommand writes the golden files, for the messages of tests.
const updateCommand = "go test ./fsm/machine -run 'Golden|Fields' -update"

// released is the newest version of the stored formats that users may have.
const released = fsm.Previous

const golden = "../../testdata"

// goldenRecord is one record of the golden log.
type goldenRecord struct {
	Index uint64 `cbor:"index"`
	Data  []byte `cbor:"data"`
}

// eventfulEnv returns a populated test environment in which all other kinds of commands were used,
// too.
func eventfulEnv(t testing.TB) *fsmtest.Env {
	env := fsmtest.AtFormat(t, fsm.FirstVersion)
	env.Now = env.Now.Add(fsm.SessionTouchInterval)
	env.MustApply("system:session", &command.TouchSession{ID: "ses"})
	env.MustApply("system:login", &command.RefuseLogins{
		Tries: []fsm.RefusedLogins{
			{
				User:           "u-op",
				From:           "10.0.0.9",
				WrongPasswords: 5,
				RateLimited:    2,
			},
			{From: "10.0.0.9", WrongPasswords: 1},
		},
		Omitted: 3,
	})

	env.MustApply("user:op", &command.UpdateNode{ID: "m1", Mode: new(fsm.Draining)})
	env.MustApply("plan:drain", &command.DrainNode{ID: "m1"})
	env.MustApply(
		"user:op",
		&command.UpdateNode{ID: "m1", Mode: new(fsm.Active)},
		&command.UpdateNode{ID: "b1", Mode: new(fsm.Draining), Site: new("fra")},
		&command.UpdateClient{ID: "c1", Labels: new(map[string]string{"rack": "7", "row": "2"})},
		&command.UpdateRepository{ID: "r1", Quota: new(int64(1 << 40))},
		&command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 3, Daily: 7}, Nodes: &[]string{"b2"}},
		&command.UpdateSchedule{ID: "nightly", Cron: new("0 3 * * *")},
		&command.CreateSchedule{
			ID:       "weekly",
			Name:     "weekly",
			Cron:     "@weekly",
			Missed:   fsm.SkipMissed,
			Disabled: true,
		},
		&command.CreateSchedule{
			ID:       "sundays",
			Name:     "sundays",
			Calendar: []calendar.Rule{{Weekdays: []string{"sun"}, Nth: 1, At: []string{"02:30"}}},
			Window:   time.Hour,
			Jitter:   time.Minute,
		},
		&command.UpdateSchedule{ID: "sundays", Paused: new(true)},
		&command.RemoveSchedule{ID: "weekly"},
		&command.CreateClient{ID: "c3", Name: "mail", SharedRepository: "web"},
		&command.CreateTask{
			ID:     "t4",
			Name:   "mail",
			Client: "mail",
			Source: fsm.Source{Paths: []string{"/var/mail"}, Exclude: []string{"*.tmp"}},
		},
		&command.RemoveTask{ID: "t4"},
		&command.RemoveClient{ID: "c3"},
		&command.ChangePassword{ID: "u-op", Password: "new", Session: "ses"},
		&command.EndSession{ID: "ses"},
	)

	env.MustApply("user:adm", &command.PutACL{
		Noun:   "clients",
		Object: "db",
		Users:  []string{"op", "u-ru"},
		Groups: []string{"backup-users"},
	},
		&command.PutACL{Noun: "repositories", Object: "r2"}, &command.RemoveACL{Noun: "repositories", Object: "db"})

	env.MustApply("user:root",
		&command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")},
		&command.TransferLeadership{To: "m1"}, &command.TransferLeadership{}, &command.RemoveMember{ID: "m9"},
		&command.UpdateUser{ID: "u-night", Enabled: new(false)}, &command.RemoveUser{ID: "u-night"},
		&command.UpdateGroup{ID: "g-night", Rank: new(11)}, &command.RemoveGroup{ID: "g-night"},
		&command.RevokeToken{ID: "jt"}, &command.RevokeCertificate{ID: "cert-s2"})

	env.MustApply("system:restore", &command.RestoreSnapshot{User: "root"})
	env.MustApply("node:s1", &command.ReportNode{
		ID:          "s1",
		Version:     "1.1",
		Understands: 1,
		Capacity:    fsm.Capacity{Total: 100, Used: 30, Free: 70},
	})

	env.MustApply("node:b2", &command.IssueCertificate{
		Certificate: fsm.Certificate{
			ID:       "c0ffee",
			Node:     "b2",
			NotAfter: fsmtest.StartTime.Add(90 * time.Hour),
		},
	})

	env.MustApply(
		"node:b2",
		&command.StartJob{ID: "restore", Attempt: 1},
		&command.FinishJob{
			ID:      "restore",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Warning, Error: "one file is \xff", Warnings: []string{"/a: gone"}},
		},
	)

	env.MustApply("user:root", &command.CreateClient{
		ID:         "c4",
		Name:       "far",
		Repository: fsm.NewRepository{ID: "r4", Password: []byte("sealed")},
	})

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c4",
		Managers: []string{"b1"},
		Storages: []string{"s2", "s1"},
	})

	env.MustApply("user:bu", &command.CreateBackup{
		ID:     "far",
		Client: "far",
		Source: &fsm.Source{Paths: []string{"/x"}},
	})

	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "far",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s2"},
	})

	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "far",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-far"},
	})

	env.MustApply("plan:copy", &command.CreateJob{
		ID:         "copy",
		Kind:       fsm.CopyJob,
		Repository: "r4",
		Node:       "s1",
		Storage:    "s2",
		Trim:       fsm.TrimBounded,
	})

	env.MustApply("plan:place", &command.AssignJob{ID: "copy", From: fsm.Queued, Node: "s1"})
	env.MustApply("node:s1", &command.FinishJob{
		ID:      "copy",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3, Bytes: 30, Extra: 1}},
	})

	env.MustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "node b1 is offline"})
	env.MustApply("plan:place", &command.AssignJob{ID: "verify", From: fsm.Queued, Node: "s2"})
	env.MustApply("plan:fail", &command.InterruptJob{ID: "verify", Attempt: 1, Reason: "node s2 is offline"})
	env.MustApply(
		"user:bu",
		&command.CancelJob{ID: "verify"},
		&command.CancelBackup{ID: "wait"},
		&command.CreateBackup{ID: "late", Task: "t1"},
	)

	env.MustApply("plan:fail", &command.StopBackup{ID: "late", Reason: "its window has passed"})
	env.MustApply("user:op", &command.ProtectBackup{
		ID:     "done",
		Pinned: new(true),
		Hold:   &fsm.Hold{Until: env.Now.Add(time.Hour), Reason: "audit"},
	})

	env.MustApply("user:adm", &command.ProtectBackup{ID: "done", Pinned: new(false), Hold: &fsm.Hold{}})
	env.MustApply("user:root", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{PruneEvery: new(time.Hour)}})
	env.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})

	for id, keep := range fsmtest.SortedByKey(map[string]int{"deny": 1, "grant": 2}) {
		err := env.RequestApproval(id, "user:op", &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: keep}})
		if err != nil {
			t.Fatal(err)
		}
	}

	env.MustApply("user:adm", &machine.DenyApproval{ID: "deny"}, &machine.GrantApproval{ID: "grant"})
	env.MustApply("user:root", &command.CreateUser{
		ID:       "u-two",
		Name:     "two",
		Groups:   []string{fsm.Superusers},
		Password: "hash",
	})

	if err := env.RequestApproval("free", "user:root", &command.ChangeSettings{Approval: new(false)}); err != nil {
		t.Fatal(err)
	}

	env.MustApply("user:root2", &machine.GrantApproval{ID: "free"})
	env.MustApply("user:bu", &command.CreateJob{ID: "drill", Kind: fsm.DrillJob, Backup: "done"})
	env.MustApply("plan:place", &command.AssignJob{ID: "drill", From: fsm.Queued, Node: "b1"})
	env.MustApply("node:b1", &command.FinishJob{
		ID:      "drill",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status: fsm.Succeeded,
			Report: &fsm.Report{
				Job:         "drill",
				Backup:      "done",
				Snapshot:    "snap",
				Node:        "b1",
				At:          env.Now,
				Took:        time.Second,
				Files:       3,
				Bytes:       9,
				Certificate: []byte("der"),
				Signature:   []byte("sig"),
			},
		},
	})

	env.MustApply("user:adm", &command.DeleteBackup{ID: "done", Job: "forget"})
	env.MustApply("node:s2", &command.LeaveNode{ID: "s2"})
	env.MustApply("user:op", &command.RemoveNode{ID: "s2", Force: true})
	far, _ := env.View().Repositories.Get("r4")
	env.MustApply("plan:copy", &command.PromoteCopy{Repository: "r4", From: far.Index, Storage: "s1"})

	for range 2 {
		_, err := request(env, "user:op", "request-1", "sum", &command.CreateSchedule{
			ID:   "asked",
			Name: "asked",
			Cron: "@daily",
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	_, err := request(env, "user:aud", "request-2", "sum", &command.RemoveNode{ID: "b1"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Fatal(err)
	}

	useServer(env)
	env.MustApply(
		"system:acme",
		&command.RecordACME{
			Directory:      "https://ca.example/dir",
			Domains:        []string{"backup.example.org"},
			RequestStarted: true,
		},
		&command.RecordACME{
			Directory: "https://ca.example/dir",
			Domains:   []string{"backup.example.org"},
			Account:   []byte("sealed"),
			Tokens:    map[string]string{"backup.example.org": "token"},
		},
		&command.RecordACME{
			Directory: "https://ca.example/dir",
			Domains:   []string{"backup.example.org"},
			Error:     "it does not answer",
		},
	)

	useEntrances(env)
	env.MustApply("user:root", &command.RotateGossip{
		Key: fsm.GossipKey{ID: "new", Sealed: []byte("sealed")},
		Old: fsm.GossipKey{ID: "old", Sealed: []byte("sealed")},
	})

	env.MustApply("node:m1", &command.ReportGossipVersion{Version: 1})
	env.MustApply("plan:gossip", &command.AdvanceGossipRotation{From: 1}, &command.AdvanceGossipRotation{From: 2})
	return env
}

func TestGolden(t *testing.T) {
	if *update {
		writeGolden(t)
	}

	for version := 1; version <= fsm.Version; version++ {
		t.Run(strconv.Itoa(version), func(t *testing.T) { testGolden(t, version) })
	}
}

func testGolden(t *testing.T, version int) {
	var records []goldenRecord
	if err := table.Decode(goldenFile(t, version, "log.cbor"), &records); err != nil {
		t.Fatal(err)
	}
	digests := strings.Fields(string(goldenFile(t, version, "digests.txt")))
	if len(digests) != len(records) {
		t.Fatalf("%d digests for %d records", len(digests), len(records))
	}

	state := machine.New(hclog.NewNullLogger())
	seen := make(map[string]bool)
	for i, r := range records {
		if err, ok := state.Apply(&raft.Log{Index: r.Index, Data: r.Data}).(error); ok {
			t.Fatal(err)
		}
		entries, err := fsm.DecodeBatch(r.Data)
		if err != nil {
			t.Fatal(err)
		}

		seen[entries[0].Kind] = true
		if got := goldenDigest(state.Now(), version); got != digests[i] {
			t.Fatalf("after record %d (%s) the digest is %s, not %s: its meaning has changed",
				r.Index, entries[0].Kind, got, digests[i])
		}
	}

	for _, k := range machine.Kinds {
		if k.Since == version && !seen[k.Name] {
			t.Errorf("%s is not in the golden log: use it in a step of addGoldenStep, then run: %s",
				k.Name, updateCommand)
		}
	}

	if active := state.Now().Version(); active != version {
		t.Errorf("version %d is active at the end of the log", active)
	}
	var now bytes.Buffer
	if err := state.Now().WriteSnapshot(&now); err != nil {
		t.Fatal(err)
	}

	want := goldenFile(t, version, "snapshot.bcm")
	if !bytes.Equal(now.Bytes(), want) {
		t.Error("a snapshot of the same state has other bytes")
	}
	v, err := fsm.ReadSnapshot(bytes.NewReader(want))
	if err != nil {
		t.Fatal(err)
	}
	if goldenDigest(v, version) != digests[len(digests)-1] {
		t.Error("the golden snapshot has another state")
	}
}

// goldenDigest returns the digest as programs of a version compute it. In version 1, it
// also covers the texts of the audit trail and of refusals.
func goldenDigest(v *fsm.View, version int) string {
	if version > 1 {
		return v.Digest()
	}

	var all []byte
	for _, t := range v.StoredTables() {
		var sum table.Sum
		_ = t.Each(func(row any) error {
			one := sha256.Sum256(append([]byte(t.Name()+"\x00"), table.MustEncode(row)...))
			for i := range sum {
				sum[i] += binary.BigEndian.Uint64(one[8*i:])
			}
			return nil
		})

		for _, n := range sum {
			all = binary.BigEndian.AppendUint64(all, n)
		}
	}

	return hex.EncodeToString(table.Digest(all))
}

func goldenFile(t *testing.T, version int, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(golden, strconv.Itoa(version), name))
	if err != nil {
		t.Fatal(err)
	}

	return data
}

// writeGolden writes the files of the version under development.
func writeGolden(t *testing.T) {
	t.Helper()
	if released == fsm.Version {
		t.Fatalf("version %d is released: its files never change; set fsm.Version to %d",
			released, released+1)
	}

	env := raised(t)
	fsmtest.CheckInvariants(env)
	state := machine.New(hclog.NewNullLogger())
	var records []goldenRecord

	var digests strings.Builder
	for i, e := range env.Log {
		data, err := fsm.EncodeBatch([]fsm.Entry{e})
		if err != nil {
			t.Fatal(err)
		}

		r := goldenRecord{uint64(i + 1), data}
		state.Apply(&raft.Log{Index: r.Index, Data: r.Data})
		records = append(records, r)
		fmt.Fprintln(&digests, state.Now().Digest())
	}

	log, err := table.Encode(records)
	if err != nil {
		t.Fatal(err)
	}
	var snapshot bytes.Buffer
	if err := state.Now().WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}

	writeGoldenFile(t, "log.cbor", log)
	writeGoldenFile(t, "digests.txt", []byte(digests.String()))
	writeGoldenFile(t, "snapshot.bcm", snapshot.Bytes())
}

func writeGoldenFile(t *testing.T, name string, data []byte) {
	t.Helper()
	dir := filepath.Join(golden, strconv.Itoa(fsm.Version))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
		t.Fatal(err)
	}
}
