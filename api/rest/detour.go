package rest

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/openapi"
	"bcm/api/proxy"
	"bcm/fsm"
)

// Every request passes [Call.findCurrentState] before it is authenticated, because an old state has old users. A
// manager whose state may be old lets another one answer. It answers from that state only if it finds no leader at
// all, so that restores work in a disaster.

const (
	maxSilence    = 2 * time.Second // of the leader, after which the state here needs its confirmation
	confirmWithin = 5 * time.Second
	catchUpWithin = time.Second // for a manager that lags
	leaderPoll    = 20 * time.Millisecond

	probeEvery   = time.Second // while another manager has a request
	answerWithin = 4 * time.Second
)

// currency says who has the cluster's present state.
type currency struct {
	isHere bool
	detour string // id of another manager that has it
}

// findCurrentState passes the request on if only another manager has the present state, and reports whether it has
// answered. If none has it, the answer says that it is old.
func (c *Call) findCurrentState() (answered bool) {
	if c.Route.local && c.Route.Right == openapi.Anyone {
		return false
	}

	found := c.awaitCurrency()
	if found.isHere {
		return false
	}

	if found.detour == "" {
		c.isOld = true
		c.setLeaderHeaders()
		return false
	}

	to, ok := c.detourTo(c.Request, found.detour)
	switch {
	case !ok:
		c.refuse(c.notCurrentError())
	case c.Route.local:
		return c.refuseUnlessAllowedAt(to)
	default:
		c.passOn(c.Writer, c.Request, to)
	}

	return true
}

func (c *Call) notCurrentError() error {
	return fsm.Errorf(fsm.Unavailable,
		"manager %s can't check your rights, because it doesn't follow the leader; see bcm status", c.Name)
}

// awaitCurrency waits for the end of an election, and for the leader's confirmation if the request needs one.
func (c *Call) awaitCurrency() currency {
	l := c.Cluster.Leadership()
	switch {
	case l.Leader == "" && !l.Electing:
		return currency{detour: l.Relay}
	case l.Leader != "" && !c.needsConfirmation(l):
		return currency{isHere: true}
	}

	ctx, cancel := context.WithTimeout(c.Context(), confirmWithin)
	defer cancel()

	confirmed := make(chan error, 1)
	go func() {
		_, err := c.Cluster.View(ctx, fsm.Linearizable())
		confirmed <- err
	}()

	poll := time.NewTicker(leaderPoll)
	defer poll.Stop()

	for began := time.Now(); ; {
		select {
		case err := <-confirmed:
			if err == nil {
				return currency{isHere: true}
			}
			return elsewhere(c.Cluster.Leadership())
		case <-poll.C:
		}

		l := c.Cluster.Leadership()
		isLeaderless := l.Leader == "" && !l.Electing
		isTooSlow := l.Lags && time.Since(began) > catchUpWithin
		if l.Relay != "" || isLeaderless || isTooSlow {
			return elsewhere(l)
		}
	}
}

// needsConfirmation reports whether the client asks for the newest state, or this manager has reason to doubt its own.
func (c *Call) needsConfirmation(l backend.Leadership) bool {
	asked := c.Request.Header.Get("Cache-Control") == "no-cache"
	return asked || l.Lags || l.LastContact > maxSilence
}

// elsewhere returns where the present state is, if this manager could not confirm its own.
func elsewhere(l backend.Leadership) currency {
	if l.Leader != "" && !l.IsLeader {
		return currency{detour: l.Leader}
	}

	return currency{detour: l.Relay}
}

// detourTo returns the manager with an id, unless the request has been passed on already.
func (a *API) detourTo(r *http.Request, id string) (to proxy.Manager, ok bool) {
	wasPassedOn := r.Header.Get(proxy.DetourHeader) != "" || r.Header.Get(proxy.ForwardedHeader) != ""
	if id == "" || wasPassedOn || a.Managers == nil {
		return to, false
	}

	v, err := a.Cluster.View(r.Context(), fsm.Local())
	if err != nil {
		return to, false
	}

	m, ok := v.Nodes.Get(id)
	if !ok {
		return to, false
	}

	return proxy.Manager{
		Name:      m.Name,
		Address:   m.Addresses.API,
		Transport: a.Managers(id),
		IsDetour:  true,
	}, true
}

// passOn lets another manager answer. Answers may take long, so no timeout ends the wait; a failed probe does.
func (a *API) passOn(w http.ResponseWriter, r *http.Request, to proxy.Manager) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()

	var shutdown <-chan struct{}
	if r.URL.Path == StreamPath { // it would keep this manager from shutting down
		shutdown = a.Closed
	}

	go func() {
		defer cancel()
		for {
			select {
			case <-ctx.Done():
				return
			case <-shutdown:
				return
			case <-time.After(probeEvery):
			}

			if askStatus(ctx, to, "/livez", nil) == 0 {
				return
			}
		}
	}()

	a.SesamProxy.Forward(w, r.WithContext(ctx), to)
}

// refuseUnlessAllowedAt lets another manager check the user of a request that only this one can answer. It reports
// whether it has answered.
func (c *Call) refuseUnlessAllowedAt(to proxy.Manager) (answered bool) {
	status := 0
	if slices.Contains(c.Route.Methods(), http.MethodHead) {
		status = c.statusAt(to)
	}

	switch status {
	case http.StatusOK:
		return false
	case http.StatusUnauthorized, http.StatusForbidden:
		c.passOn(c.Writer, c.Request, to) // for the reason
	default:
		c.refuse(c.notCurrentError())
	}

	return true
}

// statusAt returns the status with which another manager would answer the user, or 0 if it doesn't answer.
func (c *Call) statusAt(to proxy.Manager) int {
	header := http.Header{proxy.DetourHeader: {c.Name}}
	if token, err := requestToken(c.Request); err == nil {
		header.Set("Authorization", "Bearer "+token)
	}

	return askStatus(c.Context(), to, c.Route.Path, header)
}

// askStatus returns the status of a HEAD request to another manager, or 0 if it doesn't answer.
func askStatus(ctx context.Context, to proxy.Manager, path string, header http.Header) int {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()

	head, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+to.Address+path, nil)
	if err != nil {
		return 0
	}
	maps.Copy(head.Header, header)

	answer, err := to.Transport.RoundTrip(head)
	if err != nil {
		return 0
	}
	defer answer.Body.Close()

	return answer.StatusCode
}

// checkStillCurrent ends an open request once another manager has a newer state, which may have revoked it. Clients
// resume downloads and streams, and are then passed on.
func (c *Call) checkStillCurrent() error {
	l := c.Cluster.Leadership()
	if l.Relay == "" || l.LastContact < maxSilence || c.Route.local {
		return nil
	}

	return fsm.Errorf(fsm.Unavailable, "manager %s has lost its link to the leader; try again", c.Name)
}

// setLeaderHeaders says which leader stands behind the answer. An empty name means that the answer may be old.
func (c *Call) setLeaderHeaders() {
	l := c.Cluster.Leadership()
	if c.isOld {
		l.LeaderName = ""
	}

	c.SetHeader(LeaderHeader, l.LeaderName)
	c.SetHeader(lastContactHeader, l.LastContact.Round(time.Millisecond).String())
}
