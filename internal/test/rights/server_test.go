package rights_test

import (
	"encoding/json"
	"net/http"
	"strings"

	"bcm/internal/test/rights"
	"bcm/internal/test/sesamgrid"
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/table"
)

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
	*sesamgrid.Server
	name            string
	writes          int // by bcm
	grouplessWrites int // those that only disable an account without a group
	images          []image
	observation
}

// variant says which guesses about a server hold.
type variant struct{ Strict, UserWins, NoUsers, DropsDenials bool }

func newServer(name string, v variant) *server {
	guesses := sesamgrid.AllGuesses(!v.Strict)
	guesses.Users, guesses.DenialWins = !v.NoUsers, !v.UserWins
	guesses.WriteDeny = !v.DropsDenials

	directory := access.Directory{Credential: "ldap", Users: directoryUsers}
	return &server{name: name, Server: must(sesamgrid.NewServer(name, guesses, directory))}
}

func (s *server) as(name, password string) rights.Caller {
	return func(method, path, content string) (int, []byte, error) {
		request := must(http.NewRequest(method, path, strings.NewReader(content)))
		request.SetBasicAuth(name, password)
		reply, _ := s.GUI.Handle(request)

		return reply.Status, reply.Body, nil
	}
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
