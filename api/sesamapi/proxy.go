package sesamapi

import (
	"bcm/api/openapi"
	"bcm/api/proxy"
	"bcm/api/rest"
	"bcm/fsm"
)

// ProxyArea defines the routes through which requests reach SEP sesam servers.
func ProxyArea() rest.Area {
	return rest.Area{
		rest.ProxyRoute("/v1/nodes/{node}/proxy/{path}", fsm.NodesRead, "proxyNode",
			"Call the API of a SEP sesam server as your group's account, "+
				"or as the cluster's account with nodes:write and users:write",
			rest.Forward(proxyToServer)),
		rest.ProxyRoute(proxy.NodeRoute, openapi.Anyone, "passThrough",
			"Forward requests of a SEP sesam server's own clients", rest.DocumentOnly),
		rest.ProxyRoute(proxy.ClientRoute, openapi.Anyone, "passClient",
			"Forward a SEP sesam client to its assigned server", rest.DocumentOnly),
	}
}

// proxyToServer forwards a request to a SEP sesam server, using the user's account there.
func proxyToServer(c *rest.Call) error {
	r, err := c.SesamProxy.Prepare(c.Writer, c.Request, c.Route.Path, c.ClientIP(), c.View, proxyUser{c})
	if err != nil {
		return err
	}

	c.RequireWhileOpen(r.Check)

	record := func(cmd fsm.Command) error {
		_, err := c.ApplyBy(c.Context(), "user:"+c.User.Name, cmd)
		return err
	}

	send := func() error { return r.Send(record) }
	if c.ProxiesForLeader(c.Request) {
		return send()
	}

	return c.OnLeader(send)
}

// proxyUser implements [proxy.User] for the user who sent a call.
type proxyUser struct{ c *rest.Call }

func (u proxyUser) Name() string             { return u.c.User.Name }
func (u proxyUser) Access() fsm.AccessRights { return u.c.Access }

func (u proxyUser) Recheck(v *fsm.View) (fsm.AccessRights, error) {
	_, access, err := u.c.Recheck(v)
	return access, err
}
