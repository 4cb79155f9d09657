package command_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// commandCase is a command for a populated state, with the expected result.
type commandCase struct {
	name string
	by   string
	cmd  fsm.Command
	code fsm.Code // of the refusal
	want []string // beginnings of the expected lines of the difference
}

func runCases(t *testing.T, cases []commandCase) {
	t.Helper()
	before := fsmtest.Rows(fsmtest.Populated(t).View())
	for _, c := range cases {
		t.Run(machine.KindOf(c.cmd)+"/"+c.name, func(t *testing.T) {
			env := fsmtest.Populated(t)
			result, err := env.Try(c.by, c.cmd)
			if fsm.CodeOf(err) != c.code {
				t.Fatalf("refused with %q (%v), want %q", fsm.CodeOf(err), err, c.code)
			}

			fsmtest.CheckDifference(t, fsmtest.Difference(before, fsmtest.Rows(env.View())), c.want)
			if err == nil && (result.Index != uint64(len(env.Log)) || result.ID == "") {
				t.Errorf("got the result %+v, want an id and the index %d", result, len(env.Log))
			}

			checkEvent(t, env, c)
			if err != nil {
				fsmtest.CheckCoherent(env) // nothing has changed, so a snapshot need not be checked
				return
			}

			fsmtest.CheckInvariants(env)
		})
	}
}

// nameless are commands that name no object. When they are refused, their audit row names
// none either.
var nameless = map[string]bool{"setting.change": true, "gossip.rotate": true, "clock.confirm": true}

// checkEvent checks the audit row. There is one for each command that succeeded, and for
// each that was refused to a user.
func checkEvent(t *testing.T, env *fsmtest.Env, c commandCase) {
	t.Helper()
	name := machine.KindOf(c.cmd)
	kind := command.Kinds[slices.IndexFunc(command.Kinds, func(k fsm.CommandKind) bool { return k.Name == name })]
	wantRow := !kind.Unaudited
	if c.code != "" {
		wantRow = strings.HasPrefix(c.by, "user:")
	}

	row := env.View().Events.Last()
	hasRow := row != nil && row.Index == uint64(len(env.Log))
	if hasRow != wantRow {
		t.Fatalf("an audit row was written: %v, want %v", hasRow, wantRow)
	}
	if !hasRow {
		return
	}

	if row.Action != name || row.By != c.by {
		t.Errorf("the audit row is about %s by %s, want %s by %s", row.Action, row.By, name, c.by)
	}
	if row.Result != c.code {
		t.Errorf("the audit row has the result %q, want %q", row.Result, c.code)
	}
	if c.code == "" && row.Object.ID == "" {
		t.Error("the audit row of a change names no object")
	}

	namesObject := kind.Right != "" && !nameless[name]
	if c.code == fsm.Denied && namesObject && row.Object == (fsm.ObjectRef{}) {
		t.Error("the audit row of a denial names no object")
	}
}
