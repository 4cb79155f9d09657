package rights_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/test/rights"
	"bcm/internal/test/sesamsim"
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

const adminName, adminPassword = "Administrator", "sesam"

var (
	clientNames   = []string{"db", "web"} // their ids count from 1
	externalNames = []string{"CN=ops", "CN=temps"}

	directoryUsers = []access.DirectoryUser{
		{Name: "dora", Password: "Dora-1", Groups: externalNames[:1]},
		{Name: "dirk", Password: "Dirk-1", Groups: externalNames},
	}
)

type body = map[string]any

// server is a simulated SEP sesam server in this process.
type server struct {
	name        string
	sim         *sesamsim.Server
	remote, gui *api.Handler // for bcm, and for people
	writes      int          // by bcm
	observation
}

// variant says which guesses about a server hold.
type variant struct{ Strict, UserWins, NoUsers, DropsDenials bool }

func newServer(name string, v variant) *server {
	var guesses sesamsim.Guesses
	for _, flag := range guesses.Flags() {
		*flag.Holds = !v.Strict
	}
	guesses.Users, guesses.DenialWins = !v.NoUsers, !v.UserWins
	guesses.WriteDeny = !v.DropsDenials

	sim := sesamsim.New(sesamsim.Config{
		Name:     name,
		Release:  sesamsim.Releases()["5.2"],
		Zone:     time.UTC,
		Profile:  must(sesamsim.ReadProfile("", guesses.UsualIDs)),
		Password: adminPassword,
		Guesses:  guesses,
		Access: access.Config{
			Admin:       adminName,
			SessionTTL:  time.Hour,
			Directories: []access.Directory{{Credential: "ldap", Users: directoryUsers}},
			Now:         time.Now,
		},
	}, hclog.NewNullLogger())
	check(sim.Load(""))

	config := api.Config{
		DB:       sim.DB,
		Accounts: sim.Accounts,
		Routes:   sim.Routes(),
		Advance:  func(time.Time) error { return nil },
		Now:      time.Now,
		Zone:     time.UTC,
		Log:      hclog.NewNullLogger(),
	}

	s := &server{name: name, sim: sim, gui: api.New(config)}
	lacks := make(map[string][]api.Lack) // they never change, and are slow to find
	config.Lacks = func(method, path string) []api.Lack {
		if _, ok := lacks[method+path]; !ok {
			lacks[method+path] = sim.LacksOf(method, path)
		}
		return lacks[method+path]
	}

	config.Remote = true
	config.ExactRequests, config.GeneralErrors = v.Strict, v.Strict
	s.remote = api.New(config)

	return s
}

func (s *server) as(name, password string) rights.Caller {
	return func(method, path, content string) (int, []byte, error) {
		request := must(http.NewRequest(method, path, strings.NewReader(content)))
		request.SetBasicAuth(name, password)
		reply, _ := s.gui.Handle(request)

		return reply.Status, reply.Body, nil
	}
}

func (s *server) serve(request *http.Request) *http.Response {
	recorder := httptest.NewRecorder()
	reply, _ := s.remote.Handle(request)
	reply.Send(recorder)

	return recorder.Result()
}

func (s *server) rows(name string) (all []table.Row) {
	check(s.sim.DB.View(time.Now(), func(t *table.Tx) error {
		all = t.All(name)
		return nil
	}))

	return all
}

// entry is an entry of an access list.
type entry struct {
	ID          json.Number       `json:"id"`
	Type        string            `json:"type"`
	Permissions map[string]string `json:"permissions"`
}

func entriesOf(list table.Row) (all []entry) {
	check(json.Unmarshal([]byte(list.Text("value")), &all))
	return all
}

// check is for faults of the test itself, in any goroutine.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
