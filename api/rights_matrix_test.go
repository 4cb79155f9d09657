package api_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"bcm/api/apitest"
	"bcm/api/notify"
	"bcm/api/openapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// identity is a caller in the matrix of rights.
type identity struct {
	name   string
	header string // Authorization; "" for an anonymous caller
	access fsm.AccessRights
}

// matrix sends each request in the name of many identities, always to the same state.
type matrix struct {
	*resttest.Env
	everybody []identity             // anonymous, without groups, each predefined group and each single right
	allBut    map[fsm.Right]identity // they have all other rights
	exact     map[string]identity    // by the only rights that they have
	users     int                    // that it has created
	calls     int                    // to receivers of notifications and SEP sesam servers
}

func newMatrix(t *testing.T) *matrix {
	t.Helper()

	m := &matrix{Env: resttest.Golden(t), allBut: make(map[fsm.Right]identity), exact: make(map[string]identity)}
	m.API.Notify = func(context.Context, notify.Target, notify.Message) error {
		m.calls++
		return nil
	}

	m.everybody = []identity{{name: "anonymous"}, m.member(t, "no group")}
	for _, g := range slices.Collect(m.Current().Groups.All()) {
		if g.Predefined {
			m.everybody = append(m.everybody, m.member(t, g.Name, g.ID))
		}
	}

	for _, right := range fsm.Rights() {
		others := slices.DeleteFunc(fsm.Rights(), func(r fsm.Right) bool { return r == right })
		m.allBut[right] = m.holder(t, "all but "+string(right), others)
		m.everybody = append(m.everybody, m.holder(t, "only "+string(right), []fsm.Right{right}))
	}

	return m
}

// member creates a user in groups.
func (m *matrix) member(t *testing.T, name string, groups ...string) identity {
	t.Helper()

	m.users++
	id := fmt.Sprint("caller-", m.users)
	m.Must(t, "system:test", &command.CreateUser{
		ID:       id,
		Name:     id,
		Groups:   groups,
		Password: apitest.AdminHash(),
	})

	u, _ := m.Current().Users.Get(id)

	return identity{name: name, header: "Bearer " + m.SpeaksFor(t, id), access: m.Current().Access(u)}
}

// holder creates a user with rights. The user has the highest rank, so that only the rights decide.
func (m *matrix) holder(t *testing.T, name string, rights []fsm.Right) identity {
	t.Helper()

	id := fmt.Sprint("rights-", m.users)
	m.Must(t, "user:admin", &command.CreateGroup{
		ID:     id,
		Name:   id,
		Rights: rights,
		Rank:   100,
	})

	return m.member(t, name, id)
}

// exactly returns a user who has these rights and no others.
func (m *matrix) exactly(t *testing.T, rights []fsm.Right) identity {
	t.Helper()

	name := fmt.Sprint("exactly ", rights)
	if _, ok := m.exact[name]; !ok {
		m.exact[name] = m.holder(t, name, rights)
	}

	return m.exact[name]
}

// send sends a request, and returns the answer and the effects that it had.
func (m *matrix) send(t *testing.T, who identity, q goldenRequest) (rec *httptest.ResponseRecorder, effects []string) {
	t.Helper()

	before := m.Current()
	m.calls = 0
	m.Removed, m.Restored = "", nil
	rec = m.Ask(t, q.method, q.path, q.body, "Authorization", who.header)

	for e := range m.Current().Events.Since(before.Index) {
		if e.Result == "" {
			effects = append(effects, e.Action)
		}
	}

	if resttest.CountRows(m.Current()) != resttest.CountRows(before) {
		effects = append(effects, "changed rows")
	}
	if m.calls > 0 || m.Removed != "" || m.Restored != nil {
		effects = append(effects, "an action outside of the state")
	}

	return rec, effects
}

// checkRefused checks that a request is refused with one of the missing rights, and has no effect.
func (m *matrix) checkRefused(t *testing.T, who identity, q goldenRequest, missing []fsm.Right) {
	t.Helper()

	rec, effects := m.send(t, who, q)
	if len(effects) > 0 {
		t.Errorf("%s: got the effects %q, want none without %v", who.name, effects, missing)
	}

	named := slices.ContainsFunc(missing, func(r fsm.Right) bool {
		return strings.Contains(rec.Body.String(), "the right "+string(r))
	})

	onlyReads := !slices.ContainsFunc(missing, func(r fsm.Right) bool {
		return !strings.HasSuffix(string(r), ":read")
	})

	switch {
	case rec.Code == http.StatusNotFound && onlyReads && q.id == "silenceAlert": // the caller can't see the alert
	case who.header == "" && rec.Code != http.StatusUnauthorized:
		t.Errorf("%s: got %d %s, want 401", who.name, rec.Code, rec.Body)
	case who.header != "" && (rec.Code != http.StatusForbidden || !named):
		t.Errorf("%s: got %d %s, want 403 with one of the rights %v", who.name, rec.Code, rec.Body, missing)
	}
}

// check shows that a request needs each of the rights and no other, and returns the status that
// callers with these rights get. It leaves the state as it was.
func (m *matrix) check(t *testing.T, q goldenRequest, needs []fsm.Right) (status int) {
	t.Helper()

	callers := append(slices.Clone(m.everybody), m.exactly(t, needs))
	for _, right := range needs {
		callers = append(callers, m.allBut[right])
	}

	var saved bytes.Buffer
	if err := m.Current().WriteSnapshot(&saved); err != nil {
		t.Fatal(err)
	}

	allowed := func(who identity) *httptest.ResponseRecorder {
		rec, _ := m.send(t, who, q)
		if err := m.State.Restore(io.NopCloser(bytes.NewReader(saved.Bytes()))); err != nil {
			t.Fatal(err)
		}

		return rec
	}

	want := allowed(identity{header: "Bearer " + m.Token})
	if want.Code >= 400 {
		t.Logf("the superuser got %d %s", want.Code, want.Body)
	}

	for _, who := range callers {
		if missing := slices.DeleteFunc(slices.Clone(needs), who.access.May); len(missing) > 0 {
			m.checkRefused(t, who, q, missing)
		} else if got := allowed(who); got.Code != want.Code {
			t.Errorf("%s: got %d %s, want %d like a superuser", who.name, got.Code, got.Body, want.Code)
		}
	}

	return want.Code
}

// The ordinary request of each route needs the rights that the table of rights lists for it.
func TestRightsOfOrdinaryRequests(t *testing.T) {
	m := newMatrix(t)
	listed := rightsOfOperations()
	more := furtherRights(m.Current())

	for _, q := range goldenRequests() {
		q.prepare(t, m.Env)
		if q.id == "previewSnapshot" {
			q.body = string(fsmtest.SnapshotOf(t, m.Current()))
		}

		right, ok := listed[q.id]
		if ok && right != fsm.SelfRight {
			t.Run(q.id, func(t *testing.T) {
				got := m.check(t, q, append([]fsm.Right{right}, more[q.id]...))
				if got >= 300 && !slices.ContainsFunc(backupWays(), func(w way) bool { return w.id == q.id }) {
					t.Errorf("got status %d, want a success here or in a way", got)
				}
			})
		}

		if q.method == http.MethodGet {
			t.Run(q.id, func(t *testing.T) { m.checkHarmless(t, q) })
		} else {
			m.Ask(t, q.method, q.path, q.body) // the following requests need its result
		}
	}
}

// checkHarmless checks that a request changes nothing, whoever sends it. The audit trail may record it.
func (m *matrix) checkHarmless(t *testing.T, q goldenRequest) {
	t.Helper()

	for _, who := range m.everybody {
		_, effects := m.send(t, who, q)
		isOnlyRecorded := len(effects) == 1 && (fsm.ReadsBackups(effects[0]) || effects[0] == fsm.ReadGossipAction)
		if len(effects) > 0 && !isOnlyRecorded {
			t.Errorf("%s: got the effects %q, want none", who.name, effects)
		}
	}
}

// A request needs the rights for its effects, whichever route it takes.
func TestRightsFollowEffects(t *testing.T) {
	m := newMatrix(t)
	ways := allWays(t, m.Current())
	for _, w := range ways {
		m.exactly(t, w.needs) // only accounts that are older than a request can grant it
	}

	m.furnish(t)

	for _, w := range ways {
		t.Run(w.id+"/"+w.name, func(t *testing.T) {
			if got := m.check(t, w.goldenRequest, w.needs); got >= 300 {
				t.Errorf("got status %d with the rights %v, want a success", got, w.needs)
			}
		})
	}
}

// Each route refuses each identity that lacks the route's own right.
func TestRightsOfAllRoutes(t *testing.T) {
	m := newMatrix(t)

	for _, r := range m.API.Routes {
		q := goldenRequest{r.ID, tried(r), strings.NewReplacer("{", "", "}", "").Replace(r.Path), ""}
		t.Run(r.ID, func(t *testing.T) {
			for _, who := range m.everybody {
				if r.Right != openapi.Anyone && !who.access.May(r.Right) {
					m.checkRefused(t, who, q, []fsm.Right{r.Right})
				}
			}
		})
	}
}

// A new route that may change something must be added to the matrix.
func TestRightsCoverAllRoutes(t *testing.T) {
	env := resttest.New(t)
	listed := rightsOfOperations()

	tried := make(map[string]bool)
	for _, q := range goldenRequests() {
		tried[q.id] = listed[q.id] != fsm.SelfRight
	}

	for _, way := range allWays(t, env.Current()) {
		tried[way.id] = true
	}

	for _, r := range env.API.Routes {
		right, ok := listed[r.ID]

		switch {
		case r.Method == http.MethodGet:
		case slices.Contains(operationsWithoutRights(), r.ID):
			if r.Right != openapi.Anyone && r.Right != fsm.SelfRight {
				t.Errorf("%s: got the right %s, want none; move it to rightsOfOperations", r.ID, r.Right)
			}
		case !ok || right != r.Right:
			t.Errorf("%s: got the right %q in the route, want %q as in rightsOfOperations", r.ID, r.Right, right)
		case !tried[r.ID]:
			t.Errorf("%s: got no request in the matrix, want a golden request or a way", r.ID)
		}
	}
}

// furnishBucket adds a bucket with backups whose storage was removed after somebody tampered with it.
func (m *matrix) furnishBucket(t *testing.T) {
	t.Helper()

	report := m.BucketReport()
	resttest.Tamper(&report)
	m.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	m.OwnBucket(t, "s9", report)

	a, _ := m.Current().Assignments.Get("cl1")
	m.Must(t, "plan:assign", &command.PutAssignment{
		Client:   a.ID,
		From:     a.Index,
		Managers: a.Managers,
		Storages: append(slices.Clone(a.Storages), "s9"),
	})

	resttest.RemoveStorage9(t, m.Env)
}
