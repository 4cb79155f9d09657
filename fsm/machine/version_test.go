package machine_test

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// goldenSteps end the golden log, in the order of their names.
var goldenSteps = map[string]func(*fsmtest.Env){}

// addGoldenStep adds the commands of an area to the golden log. Call it from an init function in
// the area's test file. The step should create the objects that it changes.
func addGoldenStep(name string, step func(*fsmtest.Env)) { goldenSteps[name] = step }

// exhaustiveEnv returns a test environment in which all commands were used. Add new commands with addGoldenStep.
func exhaustiveEnv(t testing.TB) *fsmtest.Env {
	env := eventfulEnv(t)
	env.CopyState()
	claimTwice(env)
	env.RestoreSnapshot()
	env.AcceptAnomaly()
	listWarnings(env)
	env.MustApply("user:adm", &command.CreateSchedule{ID: "steps", Name: "steps", Cron: "0 3 */2 * mon"})
	notify(env)
	age := 26 * time.Hour
	env.MustApply("user:adm", &command.UpdateTask{ID: "t1", TaskOptionsChange: fsm.TaskOptionsChange{MaxAge: &age}})
	env.Enrol("mail", "")

	env.MustApply(
		"user:op",
		&command.RemoveNode{ID: "mail", Force: true},
		&command.UpdateClient{ID: "c-mail", Detach: true},
	)

	env.Enrol("mail-2", "c-mail")

	for _, step := range fsmtest.SortedByKey(goldenSteps) {
		step(env)
	}

	return env
}

// notify tells a receiver about alerts.
func notify(env *fsmtest.Env) {
	env.T.Helper()
	env.MustApply(
		"user:root",
		&command.SetMailServer{Server: fsm.MailServer{
			Address:  "mail:587",
			Security: fsm.StartTLS,
			User:     "bcm",
			Sealed:   []byte("sealed"),
			From:     "bcm@example.org",
			CA:       []byte("PEM"),
		}},
		&command.PutReceiver{
			ID:      "ops",
			New:     true,
			Name:    "ops",
			Enabled: true,
			Type:    fsm.EmailReceiver,
			To:      []string{"ops@example.org"},
			Rule: fsm.ReceiverRule{
				Severity: fsm.SeverityWarning,
				Alerts:   []string{"node_offline"},
				Days:     []int{1, 2},
				From:     480,
				To:       1080,
				Report:   420,
				Zone:     "UTC",
			},
		},
		&command.PutReceiver{
			ID:     "hook",
			New:    true,
			Name:   "hook",
			Type:   fsm.WebhookReceiver,
			Place:  "https://hook/…",
			Sealed: []byte("url"),
			Key:    []byte("key"),
			Rule:   fsm.ReceiverRule{Severity: fsm.SeverityNotice, Report: -1, Zone: "UTC"},
		},
		&command.RemoveReceiver{ID: "hook"},
	)

	one := fsm.NotifiedAlert{
		ID:       fsm.AlertID("node_offline", "nodes", "b1"),
		Severity: fsm.SeverityCritical,
		Text:     "b1 is offline",
		Since:    fsmtest.StartTime,
	}

	two := fsm.NotifiedAlert{
		ID:       fsm.AlertID("node_offline", "nodes", "b2"),
		Severity: fsm.SeverityCritical,
		Text:     "b2 is offline",
	}

	env.MustApply("user:root", &command.SilenceAlert{Alert: two.ID, Until: env.Now.Add(time.Hour), Reason: "known"})
	env.MustApply("system:notify", &command.QueueNotifications{Items: []fsm.NewNotification{
		{
			ID:       "n1",
			Receiver: "ops",
			Type:     fsm.AlertNotification,
			Alerts:   []fsm.NotifiedAlert{one, two},
		},
		{
			ID:       "n2",
			Receiver: "ops",
			Type:     fsm.ReportNotification,
			Report:   "all is well",
		},
	}},
		&command.RecordNotification{ID: "n1", Error: "no answer"}, &command.RecordNotification{ID: "n1"},
		&command.QueueNotifications{Ended: []string{one.ID}})
}

// TestFields checks that every field of every stored type belongs to the version that
// introduced it. An older program refuses unknown fields. A new field therefore needs
// `omitempty`, and the tag `since` with a version that is not released.
func TestFields(t *testing.T) {
	if *update && released < fsm.Version {
		writeGoldenFile(t, "fields.txt", []byte(strings.Join(storedFields(t, fsm.Version), "\n")+"\n"))
	}

	for version := 1; version <= fsm.Version; version++ {
		want := strings.FieldsFunc(string(goldenFile(t, version, "fields.txt")), func(r rune) bool { return r == '\n' })
		got := storedFields(t, version)
		for _, f := range got {
			if !slices.Contains(want, f) {
				t.Errorf("version %d has no field %q: a new field needs the tag `since:\"%d\"`; then run: %s",
					version, f, released+1, updateCommand)
			}
		}

		for _, f := range want {
			if !slices.Contains(got, f) {
				t.Errorf("field %q of version %d is gone", f, version)
			}
		}
	}
}

// storedFields returns the fields that a version introduced, as "what field type".
func storedFields(t *testing.T, version int) (all []string) {
	add := func(what string, since int, row any) {
		listFields(t, what, "", reflect.TypeOf(row), max(since, 1), func(since int, line string) {
			if since == version {
				all = append(all, line)
			}
		})
	}

	add("entry", 1, fsm.Entry{})
	add("snapshot", 1, table.Header{})

	for _, k := range machine.Kinds {
		add("command "+k.Name, k.Since, k.New())
	}

	for i, t := range fsm.NewTables().List() {
		add("table "+t.Name(), t.IntroducedIn(), fsm.EmptyRows()[i])
	}

	return slices.Compact(slices.Sorted(slices.Values(all)))
}

func listFields(t *testing.T, what, path string, of reflect.Type, since int, emit func(since int, line string)) {
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice || of.Kind() == reflect.Map {
		of = of.Elem()
	}

	if of.Kind() != reflect.Struct {
		return
	}

	for i := range of.NumField() {
		f := of.Field(i)
		name, options, _ := strings.Cut(f.Tag.Get("cbor"), ",")
		came := max(since, table.Since(f))
		if f.Anonymous && name == "" {
			listFields(t, what, path, f.Type, came, emit)
			continue
		}

		if name == "-" || !f.IsExported() {
			continue
		}
		if name == "" {
			name = f.Name
		}
		if came > since && options != "omitempty" && options != "omitzero" {
			t.Errorf("%s %s%s is newer than the type that contains it, and needs omitempty", what, path, name)
		}

		emit(came, strings.TrimSpace(fmt.Sprintf("%s %s%s %s %s", what, path, name, plainType(f.Type), options)))
		listFields(t, what, path+name+".", f.Type, came, emit)
	}
}

// plainType names a type by its encoding, not by its name in Go.
func plainType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Pointer:
		return plainType(t.Elem())
	case reflect.Slice, reflect.Array:
		if t.Elem().Kind() == reflect.Uint8 {
			return "bytes"
		}
		return "[]" + plainType(t.Elem())
	case reflect.Map:
		return "map[" + plainType(t.Key()) + "]" + plainType(t.Elem())
	default:
		return t.Kind().String()
	}
}

func TestRaiseVersion(t *testing.T) {
	env := fsmtest.AtFormat(t, fsm.Previous)
	if _, err := env.Try("plan:members", &command.RaiseVersion{To: fsm.Version}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("raised before every manager understands it: got %v, want the code %q", err, fsm.Conflict)
	}
	if _, err := env.Try("user:root", &command.RaiseVersion{To: fsm.Version}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("raised by a user: got %v, want the code %q", err, fsm.Denied)
	}

	env.Upgrade()
	if got := env.View().Version(); got != fsm.Version {
		t.Errorf("version %d is active, not %d", got, fsm.Version)
	}
	if _, err := env.Try("plan:members", &command.RaiseVersion{To: 1}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("lowered: got %v, want the code %q", err, fsm.Conflict)
	}

	_, err := env.Try("user:root", &command.PutSetting{Name: fsm.VersionSetting, Value: []byte("1")})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("lowered by a setting: got %v, want the code %q", err, fsm.Denied)
	}
	v, err := fsm.ReadSnapshot(strings.NewReader(string(fsmtest.SnapshotOf(t, env.View()))))
	if err != nil || v.Version() != fsm.Version {
		t.Errorf("a snapshot does not carry the version: %v", err)
	}
}

// A node's program may be newer than those of the managers.
func TestReportsOfNewerNodes(t *testing.T) {
	body := table.MustEncode(map[string]any{"id": "live", "attempt": 1, "later": true,
		"outcome": map[string]any{"status": "succeeded", "stats": map[string]any{"files": 3, "later": 1}}})
	if _, err := machine.DecodeCommand((fsm.Entry{Kind: "backup.finish", Body: body})); err == nil {
		t.Error("the log takes a field that this program does not know")
	}

	cmd, err := machine.DecodeReport(fsm.Entry{Kind: "backup.finish", Body: body})
	if err != nil {
		t.Fatal(err)
	}
	f := cmd.(*command.FinishBackup)
	switch {
	case f.ID != "live":
		t.Errorf("the report: f.ID = %q, want live", f.ID)
	case f.Outcome.Status != fsm.Succeeded:
		t.Errorf("the report: f.Outcome.Status = %q, want %q", f.Outcome.Status, fsm.Succeeded)
	case f.Outcome.Stats.Files != 3:
		t.Errorf("the report: f.Outcome.Stats.Files = %v, want 3", f.Outcome.Stats.Files)
	}
	if _, err := machine.NewEntry(context.Background(), "node:b1", cmd); err != nil {
		t.Error(err)
	}
	if _, err := machine.DecodeReport((fsm.Entry{Kind: "backup.praise"})); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("an unknown kind: got %v, want the code %q", err, fsm.Invalid)
	}
}

// Managers that don't know a value refuse a command with it, so others must not write it.
func TestValuesHaveVersions(t *testing.T) {
	env := fsmtest.AtFormat(t, fsm.Previous)
	rule := fsm.JobRules[fsm.DrillJob]
	defer func() { fsm.JobRules[fsm.DrillJob] = rule }()

	newer := rule
	newer.Since = fsm.Version
	fsm.JobRules[fsm.DrillJob] = newer

	drill := &command.CreateJob{Kind: fsm.DrillJob, Backup: "done"}
	wantRefusal := func(reason string) {
		t.Helper()
		err := machine.CheckVersion(env.View(), drill)
		if fsm.CodeOf(err) != fsm.Unavailable || !strings.Contains(err.Error(), reason) {
			t.Errorf("a value of the next format: got %v, want %q", err, reason)
		}
	}

	wantRefusal("does not understand this change yet")
	if err := machine.CheckVersion(env.View(), &command.CreateJob{Kind: fsm.VerifyJob, Backup: "done"}); err != nil {
		t.Errorf("an old value: %v", err)
	}

	env.MustApply("node:m1", &command.ReportNode{ID: "m1", Understands: fsm.Version}, &command.LeaveNode{ID: "m1"})
	wantRefusal("waits for manager manager-1")

	env.Upgrade()
	if err := machine.CheckVersion(env.View(), drill); err != nil {
		t.Errorf("after the upgrade: %v", err)
	}
}
