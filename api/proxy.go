package api

import (
	"net/http"

	"bcm/api/backend"
	"bcm/api/proxy"
	"bcm/fsm"
	"bcm/fsm/access"
)

// openProxy makes the proxy to SEP sesam servers.
func (a *API) openProxy() (err error) {
	a.proxy, err = proxy.New(proxy.Config{Cluster: a.Cluster, Servers: a.Servers, Redirect: a.toLeader, Name: a.Name, Key: a.Key, Cookie: cookieName,
		Metrics: a.metrics.Registry, Closed: a.closed, Now: a.Now, Log: a.log})
	return err
}

// Proxy returns the proxy to SEP sesam servers.
func (a *API) Proxy() *proxy.Proxy { return a.proxy }

// toLeader redirects a client to the leader, unless this manager is the leader.
func (a *API) toLeader(w http.ResponseWriter, r *http.Request) (bool, error) {
	status := a.Cluster.Leadership()
	if status.IsLeader {
		return false, nil
	}
	return true, redirect(w, r, status)
}

// proxyArea defines the routes through which requests reach SEP sesam servers.
func proxyArea() area {
	return area{
		forwarded("/v1/nodes/{node}/proxy/{path}", access.NodesRead, "proxyNode", "Call the API of a SEP sesam server as your group's account, or as the cluster's account with nodes:write and users:write", through(proxyToServer)),
		forwarded(proxy.NodeRoute, Anyone, "passThrough", "Forward requests of a SEP sesam server's own clients", passing),
		forwarded(proxy.ClientRoute, Anyone, "passClient", "Forward a SEP sesam client to its assigned server", passing),
	}
}

// proxyToServer forwards a request to a SEP sesam server, using the user's account there.
func proxyToServer(c *call) error {
	r, err := c.proxy.Prepare(c.gin.Writer, c.gin.Request, c.route.Path, c.gin.ClientIP(), c.view, proxyUser{c})
	if err != nil {
		return err
	}
	c.while(r.Check)

	return c.lead(func() error {
		if proxy.Changes(c.gin.Request) {
			if _, err := c.applyBy(c.ctx(), "user:"+c.user.Name, r.Event()); err != nil {
				return err
			}
		}
		return r.Send()
	})
}

// proxyUser implements [proxy.User] for the user who sent a call.
type proxyUser struct{ c *call }

func (u proxyUser) Name() string          { return u.c.user.Name }
func (u proxyUser) Access() access.Access { return u.c.access }

func (u proxyUser) Recheck(v *fsm.View) (access.Access, error) {
	_, access, err := u.c.recheck(v)
	return access, err
}

// lead calls do if this manager is the leader. Otherwise it redirects the client to the leader.
// Requests of the console are forwarded instead: browsers don't send its cookie to another host.
func (c *call) lead(do func() error) error {
	status := c.Cluster.Leadership()
	switch {
	case status.IsLeader:
		return do()
	case status.LeaderAPI == "" || c.gin.GetHeader(proxy.ForwardedHeader) != "":
		if _, err := c.settled(callTimeout); err != nil {
			return err // it says whether managers are missing
		}
		return errNoLeader
	case !byCookie(c.gin.Request) || c.Managers == nil:
		return redirect(c.gin.Writer, c.gin.Request, status)
	}
	c.forward(status)
	return nil
}

var errNoLeader = fsm.Errorf(fsm.Unavailable, "the managers have no leader at the moment; try again")

// redirect sends the client to the same path at the leader.
func redirect(w http.ResponseWriter, r *http.Request, l backend.Leadership) error {
	if l.LeaderAPI == "" {
		return errNoLeader
	}
	to := *r.URL
	to.Scheme, to.Host = "https", l.LeaderAPI
	http.Redirect(w, r, to.String(), http.StatusTemporaryRedirect)
	return nil
}

// byCookie reports whether the request comes from the console.
func byCookie(r *http.Request) bool { return r.Header.Get("Authorization") == "" }

// forward lets the leader answer the request.
func (c *call) forward(status backend.Leadership) {
	c.proxy.Forward(c.gin.Writer, c.gin.Request, proxy.Leader{Name: status.LeaderName, Address: status.LeaderAPI, Transport: c.Managers(status.Leader)})
}
