package clusterapi_test

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // TOTP uses it
	"encoding/base32"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"bcm/api/clusterapi"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// probe returns the value that a call changes.
type probe func(*testing.T, *resttest.Env) any

// shown reads a field from the API. An object that is missing counts as false.
func shown(path, field string) probe {
	return func(t *testing.T, env *resttest.Env) any {
		if env.Ask(t, "GET", "/v1/"+path, "").Code == http.StatusNotFound {
			return false
		}
		return env.Want(t, 200, "GET", "/v1/"+path, "")[field]
	}
}

func stored(read func(*fsm.View) any) probe {
	return func(_ *testing.T, env *resttest.Env) any { return read(env.Current()) }
}

// row reads a field from the state.
func row(table, id, field string) probe {
	return stored(func(v *fsm.View) any {
		get := reflect.ValueOf(v.Tables).Elem().FieldByName(table).MethodByName("Get")
		if found := get.Call([]reflect.Value{reflect.ValueOf(id)}); found[1].Bool() {
			return found[0].Elem().FieldByName(field).Interface()
		}

		return nil
	})
}

// script sends requests. $NAME stands for a field of an earlier answer, and the line "AS ID" changes the user.
type script struct {
	*resttest.Env
	values map[string]any
}

func newScript(t *testing.T) script {
	env := resttest.Golden(t)
	ask, err := machine.NewApproval("off", &command.ChangeSettings{Approval: new(false)})
	if err != nil {
		t.Fatal(err)
	}

	env.Must(t, "user:root", ask)
	env.Want(t, 200, "POST", "/v1/approvals/off/grant", "")
	env.AddToBin(t, "binned")

	return script{env, map[string]any{"token": env.Token}}
}

func (s script) run(t *testing.T, requests string) {
	t.Helper()
	for line := range strings.Lines(requests) {
		line = os.Expand(strings.TrimSpace(line), func(name string) string { return s.value(t, name) })
		parts := append(strings.SplitN(line, " ", 3), "")
		if parts[0] == "AS" {
			s.values["token"] = s.SpeaksFor(t, parts[1])
			continue
		}

		rec := s.Ask(t, parts[0], "/v1/"+parts[1], parts[2], "Authorization", "Bearer "+s.value(t, "token"))
		if rec.Code >= 300 {
			t.Fatalf("%s: %d %s", line, rec.Code, rec.Body)
		}

		_ = json.Unmarshal(rec.Body.Bytes(), &s.values) // some answers are empty
	}
}

func (s script) value(t *testing.T, name string) string {
	switch name {
	case "id":
		return s.values["items"].([]any)[0].(map[string]any)["id"].(string)
	case "code":
		secret, err := base32.StdEncoding.DecodeString(s.value(t, "secret"))
		if err != nil {
			t.Fatal(err)
		}

		mac := hmac.New(sha1.New, secret)
		mac.Write(binary.BigEndian.AppendUint64(nil, uint64(s.Clock().Unix()/30)))
		sum := mac.Sum(nil)

		return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[sum[19]&15:])&0x7fffffff%1_000_000)
	}

	return s.values[name].(string)
}

func (s script) restore(t *testing.T, saved *fsm.View) {
	pieces, sum := fsmtest.SnapshotPieces(t, saved, fsm.MaxPiece)
	s.Must(t, "system:restore",
		&command.StagePiece{Upload: "up", Data: pieces[0]}, &command.ReplaceState{Upload: "up", Sum: sum})
}

func allWithdrawals() []withdrawal {
	return slices.Concat(peopleWithdrawals(), gridWithdrawals(), protections())
}

func TestWithdrawalsOutlastARestore(t *testing.T) {
	for _, w := range allWithdrawals() {
		t.Run(w.route, func(t *testing.T) {
			s := newScript(t)
			s.ManageServer(t, "old", "erp")
			s.ManageServer(t, "new")
			effect := func() string { return fmt.Sprint(w.effect(t, s.Env)) }

			s.run(t, w.before)
			saved, old := s.Current(), effect()
			s.run(t, w.call)

			want := effect()
			if want == old {
				t.Fatalf("%s has no effect on %s", w.call, old)
			}

			for _, restore := range []string{"first", "second"} {
				s.restore(t, saved)
				if got := effect(); got != want {
					t.Fatalf("%s, after the %s restore: got %s, want %s", w.call, restore, got, want)
				}
			}
		})
	}
}

func TestEachWritingRouteIsJudgedForARestore(t *testing.T) {
	// This route needs a directory. TestRestoreKeepsASuspension in package command has its effect.
	judged := append(strings.Fields(neutralRoutes), "syncProvider")
	for _, w := range allWithdrawals() {
		judged = append(judged, w.route)
	}

	var writing []string
	for _, r := range resttest.New(t).API.Routes {
		if r.Method != http.MethodGet {
			writing = append(writing, r.ID)
		}
	}

	if missing := fsm.Without(writing, judged); len(missing) > 0 {
		t.Errorf("add %q to the withdrawals or to the neutral routes in restorecases_test.go", missing)
	}
	if unknown := fsm.Without(judged, writing); len(unknown) > 0 {
		t.Errorf("%q are no writing routes", unknown)
	}
}

func TestPreviewOfARestore(t *testing.T) {
	const path = "/v1/cluster/snapshot/preview"

	s := newScript(t)
	s.run(t, openServer)
	snapshot := string(fsmtest.SnapshotOf(t, s.Current()))
	s.AddToBin(t, "later")
	s.run(t, `PATCH nodes/v1 {"passthrough":false}
		PATCH users/ada {"password":"correct horse staple","email":"new@example.org"}
		DELETE groups/g1
		POST backups/later/undelete
		PATCH backups/later {"pinned":true}
		POST clients {"name":"pc"}`)

	before := s.Current().Digest()
	s.Want(t, 422, "POST", path, snapshot[:len(snapshot)/2], "Content-Type", rest.BinaryType)
	rec := s.Ask(t, "POST", path, snapshot, "Content-Type", rest.BinaryType)

	var p clusterapi.SnapshotPreview
	if err := json.Unmarshal(rec.Body.Bytes(), &p); err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, e := range p.Items {
		got = append(got, strings.TrimSpace(strings.Join([]string{e.Effect, e.Kind, e.Name, e.Field, e.Result}, " ")))
	}

	want := []string{
		"returns group Helpdesk", "goes client pc", "goes repository pc", "changes user ada email ada@example.org",
		"stays backup later", "stays group Helpdesk enabled false", "stays node sesam-1 passthrough false",
		"stays user ada password (new secret)",
	}
	if !slices.Equal(got, want) || !slices.Equal(p.Passwords, []string{"ada"}) || p.BackupsGoing != 0 {
		t.Errorf("got %s, want %q, the password of ada and no backup that goes", rec.Body, want)
	}
	if s.Current().Digest() != before || s.Restored != nil {
		t.Error("the preview has changed the state")
	}
}
