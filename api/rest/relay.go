package rest

import (
	"cmp"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"

	"bcm/api/forwarded"
	"bcm/api/problem"
	"bcm/api/proxy"
	"bcm/fsm"
)

// hostName may differ from the name of the manager. It is empty if the system doesn't tell it.
var hostName, _ = os.Hostname()

// isIndirect reports whether a request seems to have come through a reverse proxy, a load balancer
// or NAT. Its sender may not reach the advertised addresses, so it is never sent there.
func (a *API) isIndirect(r *http.Request) bool {
	if forwarded.ByProxy(r) {
		return true
	}

	local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if !ok || r.Host == local.String() {
		return false
	}

	self := a.findManager(r, a.Name)
	return self != nil && !addressesManager(r, self)
}

// addressesManager reports whether a request has the manager's own host and port.
func addressesManager(r *http.Request, m *fsm.Node) bool {
	asked, own := url.URL{Host: strings.ToLower(r.Host)}, url.URL{Host: strings.ToLower(m.Addresses.API)}
	if cmp.Or(asked.Port(), "443") != own.Port() {
		return false
	}

	from, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address is neither public nor private
	to, _ := netip.ParseAddr(own.Hostname())
	throughNAT := to.IsPrivate() && from.Addr().IsGlobalUnicast() && !from.Addr().IsPrivate()

	named := slices.ContainsFunc([]string{m.Name, hostName, "localhost"}, func(name string) bool {
		return strings.HasPrefix(asked.Hostname()+".", strings.ToLower(name)+".")
	})

	return asked.Hostname() == own.Hostname() || named && !throughNAT
}

// findManager returns the manager with a name, or nil.
func (a *API) findManager(r *http.Request, name string) *fsm.Node {
	if v, err := a.Cluster.View(r.Context(), fsm.Local()); err == nil {
		for m := range v.Nodes.By("role", fsm.RoleManager) {
			if m.Name == name {
				return m
			}
		}
	}

	return nil
}

// relay forwards a request that names another manager in [fsm.ServeByHeader], and reports whether
// it has answered. That manager authenticates the sender.
func (a *API) relay(w http.ResponseWriter, r *http.Request) bool {
	name := r.Header.Get(fsm.ServeByHeader)
	if name == "" || name == a.Name || r.Header.Get(proxy.ForwardedHeader) != "" {
		return false
	}

	m := a.findManager(r, name)
	if m == nil || a.Managers == nil {
		problem.Write(a.Logger, w, fsm.MissingObject("manager", fsm.Truncate(name, 64)))
		return true
	}

	a.SesamProxy.Forward(w, r, proxy.Manager{Name: m.Name, Address: m.Addresses.API, Transport: a.Managers(m.ID)})
	return true
}

// NameManagers sets [fsm.ManagersHeader], if the client can choose among several.
func (c *Call) NameManagers() {
	if forwarded.ByProxy(c.Request) || c.View.Nodes.Count("role", fsm.RoleManager) < 2 {
		return
	}

	c.Writer.Header().Del(fsm.ManagersHeader)
	for m := range c.View.Nodes.By("role", fsm.RoleManager) {
		if m.Addresses.API != "" {
			c.Writer.Header().Add(fsm.ManagersHeader, m.Addresses.API)
		}
	}
}
