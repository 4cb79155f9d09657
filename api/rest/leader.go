package rest

import (
	"net/http"

	"bcm/api/backend"
	"bcm/api/proxy"
	"bcm/fsm"
)

// openProxy makes the proxy to SEP sesam servers.
func (a *API) openProxy() (err error) {
	a.SesamProxy, err = proxy.New(proxy.Config{
		Cluster:  a.Cluster,
		Servers:  a.Servers,
		Redirect: a.toLeader,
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

// toLeader redirects a client to the leader, unless this manager is the leader.
func (a *API) toLeader(w http.ResponseWriter, r *http.Request) (bool, error) {
	status := a.Cluster.Leadership()
	if status.IsLeader {
		return false, nil
	}
	return true, redirect(w, r, status)
}

// OnLeader calls do if this manager is the leader. Otherwise it redirects the client to the leader.
// Requests of the console are forwarded instead: browsers don't send its cookie to another host.
func (c *Call) OnLeader(do func() error) error {
	status := c.Cluster.Leadership()
	switch {
	case status.IsLeader:
		return do()
	case status.LeaderAPI == "" || c.Request.Header.Get(proxy.ForwardedHeader) != "":
		if _, err := c.LatestView(CallTimeout); err != nil {
			return err // it says whether managers are missing
		}
		return ErrNoLeader
	case !byCookie(c.Request) || c.Managers == nil:
		return redirect(c.Writer, c.Request, status)
	}

	c.forward(status)
	return nil
}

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

// byCookie reports whether the request comes from the console.
func byCookie(r *http.Request) bool { return r.Header.Get("Authorization") == "" }

// forward lets the leader answer the request.
func (c *Call) forward(status backend.Leadership) {
	c.SesamProxy.Forward(c.Writer, c.Request, proxy.Leader{
		Name:      status.LeaderName,
		Address:   status.LeaderAPI,
		Transport: c.Managers(status.Leader),
	})
}
