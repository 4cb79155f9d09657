package sesamsim

import (
	"errors"
	"slices"
	"time"

	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// Lacks are lasting shortcomings of a server. They are also the JSON of the control endpoint.
type Lacks struct {
	Clock   api.Duration `json:"clock"` // added to the right time
	Licence Licence      `json:"licence"`
	Calls   []api.Lack   `json:"calls"`
}

// Licence limits the backups of a server. Assumption: they fail if it is expired or exceeded.
type Licence struct {
	Expired bool `json:"expired"`
	Clients int  `json:"clients"` // including the server itself; 0: no limit
}

// state returns ok, expired or exceeded.
func (l Licence) state(t *table.Tx) string {
	switch {
	case l.Expired:
		return "expired"
	case l.Clients > 0 && len(t.All("clients")) > l.Clients:
		return "exceeded"
	}

	return "ok"
}

// Validate returns an error if the lacks can't be simulated.
func (l Lacks) Validate() error {
	if l.Licence.Clients < 0 {
		return errors.New("the number of clients in a licence must not be negative")
	}

	for _, call := range l.Calls {
		if err := call.Validate(); err != nil {
			return err
		}
	}

	return nil
}

// Lacks returns the lacks that were set last.
func (s *Server) Lacks() Lacks { return *s.lacks.Load() }

// SetLacks replaces the lacks. The effects of wrong [Guesses] stay.
func (s *Server) SetLacks(l Lacks) { s.lacks.Store(&l) }

// LacksOf returns the lacks of a call, including those that follow from wrong [Guesses].
func (s *Server) LacksOf(method, path string) []api.Lack {
	all := slices.Concat(s.wrongCalls, s.Lacks().Calls)
	return slices.DeleteFunc(all, func(l api.Lack) bool { return !l.AppliesTo(method, path) })
}

// Now returns the time on the server's clock, which may be wrong.
func (s *Server) Now() time.Time { return s.Access.Now().Add(time.Duration(s.Lacks().Clock)) }
