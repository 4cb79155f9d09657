package command

import (
	"errors"
	"net/http"
	"slices"
	"sync/atomic"

	"bcm/api/client"
)

// FollowLogins lets a command that outlives the stored session go on with the next login of the same user to the
// same managers. A token from a flag or the environment is never replaced. The requests must have no body.
func (a *App) FollowLogins(g *Grid) {
	first, err := a.storedSession()
	if err != nil || first.Token == "" || first.Token != g.target.token {
		return
	}

	var current atomic.Pointer[string]
	current.Store(&first.Token)
	send := func(req *http.Request, token string) (Response, error) {
		req.Header.Set("Authorization", "Bearer "+token)
		return g.send(req)
	}

	g.API = newAPI(func(req *http.Request) (Response, error) {
		used := *current.Load()
		res, err := send(req, used)
		if !IsLoggedOut(err) {
			return res, err
		}

		s, _ := a.storedSession() // without one, the refusal says what to do
		isSame := s.User == first.User && isSubset(s.Addr, slices.Concat(first.Addr, first.Others))
		if !isSame || s.Token == "" || s.Token == used {
			return res, err
		}

		current.Store(&s.Token)
		return send(req, s.Token)
	})
}

// IsLoggedOut reports whether a manager has refused the token.
func IsLoggedOut(err error) bool {
	refusal, ok := errors.AsType[*client.Refusal](err)
	return ok && refusal.Status == http.StatusUnauthorized
}
