package rest

import (
	"net/http"

	"bcm/api/backend"
	"bcm/api/proxy"
	"bcm/fsm"
	"bcm/fsm/command"
)

// initSesamProxy makes the proxy to SEP sesam servers.
func (a *API) initSesamProxy() (err error) {
	a.SesamProxy, err = proxy.New(proxy.Config{
		Cluster:  a.Cluster,
		Servers:  a.Servers,
		Redirect: a.redirectToLeader,
		Name:     a.Name,
		Key:      a.Key,
		Cookie:   CookieName,
		Metrics:  a.Metrics.Registry,
		Closed:   a.Closed,
		Now:      a.Now,
		Log:      a.Logger,
	})

	return err
}

// Proxy returns the proxy to SEP sesam servers.
func (a *API) Proxy() *proxy.Proxy { return a.SesamProxy }

// redirectToLeader redirects a client to the leader, unless this manager is the leader. If the
// client may not reach the leader, its request is forwarded.
func (a *API) redirectToLeader(w http.ResponseWriter, r *http.Request) (bool, error) {
	status := a.Cluster.Leadership()
	if to, ok := a.detourTo(r, status.Relay); ok {
		a.passOn(w, r, to)
		return true, nil
	}

	switch {
	case status.IsLeader, a.ProxiesForLeader(r):
		return false, nil
	case status.LeaderAPI == "" || r.Header.Get(proxy.ForwardedHeader) != "":
		return true, ErrNoLeader
	case a.Managers == nil || !a.isIndirect(r):
		return true, redirect(w, r, status)
	}

	a.forward(w, r, status)
	return true, nil
}

// ProxiesForLeader reports whether this manager sends requests to SEP sesam servers itself, because the leader
// drains. That lasts until the hand-over, or for the whole drain if no other manager can lead.
func (a *API) ProxiesForLeader(r *http.Request) bool {
	v, err := a.Cluster.View(r.Context(), fsm.Local())
	return err == nil && proxy.IsDraining(v, a.Cluster.Leadership().Leader)
}

// OnLeader calls handle if this manager is the leader. Otherwise it redirects the client to the
// leader. Requests of the console are forwarded instead: browsers don't send its cookie to another
// host. So are those of [Route.LeaderOnly], because the API's clients follow no redirects, and those
// that have come through a load balancer or NAT.
func (c *Call) OnLeader(handle func() error) error {
	status := c.Cluster.Leadership()
	switch {
	case status.IsLeader:
		return handle()
	case status.LeaderAPI == "" || c.Request.Header.Get(proxy.ForwardedHeader) != "":
		if _, err := c.LatestView(CallTimeout); err != nil {
			return err // this error says whether managers are missing
		}
		return ErrNoLeader
	case c.Managers == nil, !usesCookie(c.Request) && !c.Route.leaderOnly && !c.isIndirect(c.Request):
		return redirect(c.Writer, c.Request, status)
	}

	c.forward(c.Writer, c.Request, status)
	return nil
}

// ErrNoLeader is the error for a request that needs a leader while there is none.
var ErrNoLeader = fsm.Errorf(fsm.Unavailable, "the managers have no leader at the moment; try again")

// redirect sends the client to the same path at the leader.
func redirect(w http.ResponseWriter, r *http.Request, l backend.Leadership) error {
	if l.LeaderAPI == "" {
		return ErrNoLeader
	}

	to := *r.URL
	to.Scheme, to.Host = "https", l.LeaderAPI
	http.Redirect(w, r, to.String(), http.StatusTemporaryRedirect)

	return nil
}

// usesCookie reports whether the request comes from the console.
func usesCookie(r *http.Request) bool { return r.Header.Get("Authorization") == "" }

// forward lets the leader answer the request.
func (a *API) forward(w http.ResponseWriter, r *http.Request, status backend.Leadership) {
	a.SesamProxy.Forward(w, r, proxy.Manager{
		Name:      status.LeaderName,
		Address:   status.LeaderAPI,
		Transport: a.Managers(status.Leader),
	})
}

// handleRedirectParam handles ?redirect: a follower answers with the leader's address instead of
// forwarding a change. It returns true if it has answered.
func (c *Call) handleRedirectParam() bool {
	wanted, err := c.BoolParam("redirect")
	status := c.Cluster.Leadership()
	if err == nil && (!wanted || status.IsLeader || c.isIndirect(c.Request)) {
		return false
	}
	if err == nil {
		err = redirect(c.Writer, c.Request, status)
	}
	if err != nil {
		c.refuse(err)
	}

	return true
}

// CheckMajority returns an error if a command would cost the cluster its majority. The command
// checks the same, but the state learns of a failed manager later than the raft group does.
func (c *Call) CheckMajority(cmd fsm.Command) error {
	if !c.Access.May(fsm.ClusterWrite) {
		return nil // the command is refused with the missing right
	}

	voters := make(fsm.Voters)
	for _, m := range c.Cluster.Status().Members {
		if m.Voter {
			voters[m.ID] = m.Healthy
		}
	}

	return command.CheckMajority(c.View.Tables, cmd, voters)
}
