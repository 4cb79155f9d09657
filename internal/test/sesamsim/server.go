package sesamsim

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// Config describes the server to simulate.
type Config struct {
	Name             string
	Release          Release
	Zone             *time.Location
	Profile          Profile
	Access           access.Config
	Password         string // of the superuser on a new server
	ComplexPasswords bool   // refuse simple passwords
	Demo             bool   // fill a new server with demo data
	Users            bool   // provide the endpoint of users
	ClusterMode      bool   // provide the endpoint of the cluster mode
	Runs             Runs
	Random           func(n int) int // returns a random number below n
}

// Server has the data of a simulated server and the calls that use them.
type Server struct {
	Config
	DB       *table.DB
	Accounts *access.Accounts
	Results  *Results
	users    users
}

// New returns a server without data; call Load next.
func New(c Config, log hclog.Logger) *Server {
	s := &Server{
		Config:  c,
		Results: newResults(c.Zone, c.Profile.ResultFields, c.Runs, c.Random),
		users: users{
			Admin:            c.Access.Admin,
			ComplexPasswords: c.ComplexPasswords,
			HasEndpoint:      c.Users,
		},
	}

	s.DB = table.New(s.Tables(), log)
	s.Accounts = access.NewAccounts(c.Access, s.DB)
	return s
}

// Load reads the data in a directory. If there are none, it creates those of a new server. Without
// a directory, nothing is stored.
func (s *Server) Load(dir string) error {
	fresh := true
	if dir != "" {
		var err error
		if fresh, err = s.DB.Open(dir); err != nil {
			return err
		}
	}

	return s.DB.Change(s.Access.Now(), func(t *table.Tx) error {
		if fresh {
			if err := s.seed(t); err != nil {
				return fmt.Errorf("initialising a new server: %w", err)
			}

			if s.Demo {
				if err := s.addDemoData(t); err != nil {
					return fmt.Errorf("creating the demo data: %w", err)
				}
			}
		}

		s.fillRoles(t)
		return resumeRuns(t)
	})
}

// Advance carries out the steps of backups that are due. Call it before each request.
func (s *Server) Advance(now time.Time) error { return s.Results.Advance(s.DB, now) }

// Tables returns all tables in the order of the data file: tables come before those that
// refer to them.
func (s *Server) Tables() []*table.Schema {
	return slices.Concat(
		[]*table.Schema{settings()},
		accountTables(s.users),
		storageTables(),
		backupTables(s.Results),
	)
}

// Routes returns all endpoints.
func (s *Server) Routes() []api.Route {
	return slices.Concat(
		s.loginRoutes(),
		s.infoRoutes(),
		s.modeRoutes(),
		accountRoutes(s.DB, s.users, s.Accounts),
		storageRoutes(s.DB),
		backupRoutes(s.DB, s.Results),
	)
}
