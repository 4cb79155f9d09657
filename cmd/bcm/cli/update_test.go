package cli_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"bcm/cmd/bcm/cli"
	"bcm/cmd/bcm/cli/clitest"
	"bcm/fsm"
)

// objectsToUpdate has an object of each kind that can be updated. The first word is its kind, and the third its name.
var objectsToUpdate = []string{
	"client add x",
	"task add x --client x --path /srv --keep-last 1",
	"schedule add x --cron 0|2|*|*|*",
	"user create x --password-file -",
	"group create x --right backups:read",
	"credential create x --url ldaps://dc.example.org --user-base dc=a --base dc=a --secret-file -",
	"provider add x --issuer https://login.example.org --client-id bcm",
	"receiver add x --webhook https://hooks.example.org/a --untested",
	"node show manager-1",
	"storage repository show x",
}

// sampleValues are tried for each flag until one changes the object.
var sampleValues = []string{
	"true", "false", "3", "2h", "48h", "9600h", "a=b", "/a", "Europe/Berlin", "mon", "08:00", "08:00-18:00",
	"critical", "backup_failed", "skip", "full", "data:read", "Auditors", "a@example.org", "ldaps://dc2.example.org",
	"dc=b", "5GiB",
}

// Each flag of each command is tried while somebody else changes all other fields. That happens at the worst moment,
// after the command and the manager have read the object. The result must be that of one change after the other.
func TestUpdatesAtTheSameTimeBothStay(t *testing.T) {
	for _, noun := range cli.Commands(clitest.New(t).App()) {
		for _, verb := range noun.Commands() {
			isSettings := noun.Name() == "settings" && verb.Name() == "set"
			isTwin := noun.Name() == "server" // of node update
			if verb.Name() != "update" && !isSettings || isTwin {
				continue
			}

			t.Run(noun.Name(), func(t *testing.T) {
				u := newUpdateTest(t, noun.Name(), verb.Name())
				u.check(u.changeAll(verb.LocalNonPersistentFlags()))
			})
		}
	}
}

type updateTest struct {
	t            *testing.T
	w            *clitest.Harness
	manager      *singleManager
	update, show []string
	first        *fsm.View // before any update
}

func newUpdateTest(t *testing.T, noun, verb string) *updateTest {
	u := &updateTest{t: t, update: []string{noun, verb}, show: []string{noun, "show", "--json"}}
	u.w, u.manager = newAPIHarness(t)

	for _, line := range objectsToUpdate {
		args := clitest.SplitArgs(line)
		if got := u.w.Run(args...); got.Code != 0 {
			t.Fatalf("%s: %+v", line, got)
		}

		if args[0] == noun {
			var shown struct{ ID string }
			_ = json.Unmarshal([]byte(u.w.Run(noun, "show", args[2], "--json").Out), &shown)
			u.update, u.show = append(u.update, shown.ID), append(u.show, shown.ID)
		}
	}

	u.first = u.manager.state.Now()
	return u
}

// object returns the object without the fields that every change sets.
func (u *updateTest) object() (fields map[string]any) {
	got := u.w.Run(u.show...)
	if err := json.Unmarshal([]byte(got.Out), &fields); err != nil {
		u.t.Fatalf("%v: %+v; add an object to objectsToUpdate", u.show, got)
	}

	delete(fields, "index")
	delete(fields, "updated_at")
	return fields
}

func (u *updateTest) run(flag string) int {
	return u.w.Run(append(slices.Clip(u.update), flag)...).Code
}

// changeAll changes as many fields as it can, and returns the flags with their values.
func (u *updateTest) changeAll(flags *pflag.FlagSet) (changing []string) {
	flags.VisitAll(func(f *pflag.Flag) {
		before := u.object()
		for _, value := range sampleValues {
			isBool := value == "true" || value == "false"
			if isBool != (f.Value.Type() == "bool") || strings.Contains(f.Name, "file") {
				continue
			}

			flag := "--" + f.Name + "=" + value
			if u.run(flag) == 0 && !reflect.DeepEqual(u.object(), before) {
				changing = append(changing, flag)
				return
			}
		}
	})

	if len(changing) < 2 {
		u.t.Fatalf("only %v change the object; add values to sampleValues", changing)
	}

	return changing
}

func (u *updateTest) check(flags []string) {
	changed := u.manager.state.Now()
	goTo := func(v *fsm.View) { u.manager.state.State = v.Fork() }

	for _, flag := range flags {
		goTo(u.first)
		if u.run(flag) != 0 {
			continue // it needs another flag first
		}

		goTo(changed)
		wantCode, want := u.run(flag), u.object()

		goTo(u.first)
		u.manager.beforeChange = func() { goTo(changed) }
		code, got := u.run(flag), u.object()
		if code != wantCode || !sameFields(got, want) {
			u.t.Errorf("%s: got exit code %d and\n%v, want %d and\n%v", flag, code, got, wantCode, want)
		}
	}
}

// sameFields ignores the times, which the two runs set at different moments, and new ids.
func sameFields(a, b map[string]any) bool {
	for name := range a {
		isOwn := strings.HasSuffix(name, "_at") || strings.Contains(name, "repositor")
		if !isOwn && !reflect.DeepEqual(a[name], b[name]) {
			return false
		}
	}

	return len(a) == len(b)
}
