package sesamgrid

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/test/sesamsim"
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/contract"
	"bcm/internal/test/sesamsim/table"
)

// The superuser of all servers.
const (
	Admin    = "Administrator"
	Password = "sesam"
)

// Server is a simulated SEP sesam server whose schedules don't fire. It takes one request at a time.
type Server struct {
	*sesamsim.Server
	GUI    *api.Handler // for people; it has no lacks
	remote *api.Handler
	lacks  map[string][]api.Lack // by call; they are slow to find
}

// AllGuesses returns the guesses of a lenient server, or for false those of a strict one.
func AllGuesses(hold bool) (guesses sesamsim.Guesses) {
	for _, flag := range guesses.Flags() {
		*flag.Holds = hold
	}
	return guesses
}

// NewServer returns a newly installed server.
func NewServer(name string, guesses sesamsim.Guesses, directories ...access.Directory) (*Server, error) {
	profile, err := sesamsim.ReadProfile("", guesses.UsualIDs)
	if err != nil {
		return nil, err
	}

	sim := sesamsim.New(sesamsim.Config{
		Name:     name,
		Release:  sesamsim.Releases()["5.2"],
		Zone:     time.UTC,
		Profile:  profile,
		Password: Password,
		Guesses:  guesses,
		Access: access.Config{
			Admin:       Admin,
			SessionTTL:  time.Hour,
			Directories: directories,
			Now:         time.Now,
		},
	}, hclog.NewNullLogger())

	config := api.Config{
		DB:       sim.DB,
		Accounts: sim.Accounts,
		Routes:   sim.Routes(),
		Advance:  sim.Advance,
		Now:      sim.Now,
		Zone:     time.UTC,
		Log:      hclog.NewNullLogger(),
	}

	s := &Server{Server: sim, GUI: api.New(config), lacks: make(map[string][]api.Lack)}
	config.Lacks, config.Remote = s.lacksOf, true
	config.GeneralErrors = !guesses.UsualErrors
	s.remote = api.New(config)

	return s, sim.Load("")
}

func (s *Server) lacksOf(method, path string) []api.Lack {
	if _, ok := s.lacks[method+path]; !ok {
		s.lacks[method+path] = s.LacksOf(method, path)
	}
	return s.lacks[method+path]
}

// SetLacks replaces the server's lacks.
func (s *Server) SetLacks(l sesamsim.Lacks) {
	clear(s.lacks)
	s.Server.SetLacks(l)
}

// Serve answers a request of bcm. It panics for one that is neither proven nor a known guess.
func (s *Server) Serve(request *http.Request) *http.Response {
	if err := contract.CheckRequest(request); err != nil {
		panic(err)
	}

	recorder := httptest.NewRecorder()
	reply, _ := s.remote.Handle(request)
	reply.Send(recorder)

	return recorder.Result()
}

// Rows returns the stored rows of a table.
func (s *Server) Rows(name string) (all []table.Row) {
	_ = s.DB.View(s.Now(), func(t *table.Tx) error { // it only passes on this function's error
		all = t.All(name)
		return nil
	})

	return all
}

// IsWrite reports whether a request can change the objects of a server.
func IsWrite(request *http.Request) bool {
	path := request.URL.Path
	isOther := strings.Contains(path, "/find") || strings.Contains(path, "/auth/") ||
		strings.Contains(path, "/bcm-ext/")

	return request.Method != http.MethodGet && !isOther || strings.HasSuffix(path, "/delete")
}

// AddCommand returns the command that adds the server to a cluster. Its name is also its id.
func (s *Server) AddCommand() fsm.Command {
	return &command.AddServer{
		ID:          s.Name,
		Name:        s.Name,
		Address:     "https://" + s.Name + ".invalid:11401",
		Account:     Admin,
		Password:    []byte(Password),
		Fingerprint: fmt.Sprintf("%064x", s.Name),
	}
}
