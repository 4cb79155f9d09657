package sesamsim

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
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
	Branch           Branch // fill a new server with these objects and their history
	Bulk             Bulk
	Schedules        bool // schedules start backups
	CatchUp          bool // after a restart, behave as if the server had kept running
	Guesses          Guesses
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

	lacks      atomic.Pointer[Lacks]
	wrongCalls []api.Lack

	advancing sync.Mutex
	advanced  time.Time // schedules have fired up to this time
}

// New returns a server without data; call Load next.
func New(c Config, log hclog.Logger) *Server {
	c.Access.Rules = access.Rules{
		UserWins:     !c.Guesses.DenialWins,
		TasksInherit: !c.Guesses.SeparateTaskLists,
		OtherRoles:   !c.Guesses.KnownRoles,
	}

	s := &Server{Config: c, users: users{Admin: c.Access.Admin, ComplexPasswords: c.ComplexPasswords}}
	s.SetLacks(Lacks{})
	s.Results = &Results{
		config: c,
		lacks:  s.Lacks,
		runner: &runner{random: c.Random, opts: c.Runs},
	}

	tables := s.Tables()
	s.DB = table.New(tables, log)
	s.Guesses.changeTables(s.DB)
	s.wrongCalls = s.Guesses.wrongCalls(tables)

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

	return s.DB.Change(s.Now(), func(t *table.Tx) error {
		t.Zone = s.Zone
		if fresh {
			if err := s.fill(t); err != nil {
				return fmt.Errorf("initialising a new server: %w", err)
			}
		}

		s.advanced = t.Now
		fired, known := table.AsInt(t.Get("settings", firedUntil)["value"])
		if s.CatchUp && known {
			s.advanced = time.UnixMilli(fired)
			s.Results.runner.scheduleStep(t.Now.UnixMilli())
		} else if !fresh {
			cancelRunning(t)
		}

		s.fillRoles(t)
		markGroupEvents(t)

		return addImpliedGroups(t)
	})
}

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
		modeRoutes(),
		accountRoutes(s.DB, s.users, s.Accounts),
		storageRoutes(s.DB),
		backupRoutes(s.DB, s.Results),
	)
}
