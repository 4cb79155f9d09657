package proxy

import (
	"net/http"
	"strings"
	"sync"

	"bcm/internal/advice"

	"bcm/api/problem"
	"bcm/fsm"
)

// destination is a SEP sesam server that requests can name.
type destination struct {
	node        *fsm.Node
	access      fsm.ServerAccess
	host        string            // with its port
	passThrough bool              // the server's own clients may use the proxy
	viaPhrase   string            // " through node NAME" if only that node reaches the server, for messages
	mayDetour   bool              // connections may lead through the manager that monitors the server
	unavailable error             // why this manager can't reach the server now
	transport   http.RoundTripper // sends requests unchanged; nil if unavailable
	pseudonym   string            // names the cluster in the Via header
}

// destinations caches the destination of each name. A destination depends on the state alone,
// so the cache is valid for as long as the view is the current one.
type destinations struct {
	mu     sync.Mutex
	view   *fsm.View
	byName map[string]*destination
}

// get returns the destination of a name in a view, or nil if it is not cached.
func (d *destinations) get(v *fsm.View, name string) *destination {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.view != v {
		d.view, d.byName = v, make(map[string]*destination)
	}

	return d.byName[name]
}

func (d *destinations) put(v *fsm.View, name string, to *destination) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.view == v {
		d.byName[name] = to
	}
}

// destination returns the server with an id or a name.
func (p *Proxy) destination(v *fsm.View, name string) (*destination, error) {
	if to := p.destinations.get(v, name); to != nil {
		return to, nil
	}

	n, ok := v.Nodes.Find(name)
	if !ok {
		return nil, fsm.MissingObject("node", name)
	}

	s, ok := v.Servers.Get(n.ID)
	if !ok {
		return nil, fsm.Errorf(fsm.Conflict, "node %s is not a SEP sesam server that was added to the grid", n.Ref())
	}

	to := &destination{
		node:        n,
		access:      accessForTransfers(v, s),
		host:        strings.TrimPrefix(s.Address, "https://"),
		passThrough: s.PassThrough,
		mayDetour:   v.FailsOver(s) && v.NodeName(s.Monitor) != p.Name,
		pseudonym:   "bcm-" + string(v.Setting(fsm.ClusterID)),
	}
	if to.viaPhrase, to.unavailable = p.checkReachable(v, n, s); to.unavailable == nil {
		to.transport = p.Servers.Plain(to.access)
	}

	p.destinations.put(v, name, to)
	return to, nil
}

// checkReachable returns an error if this manager can't connect to a server now. through is for
// messages: " through node NAME" if only that node reaches the server.
func (p *Proxy) checkReachable(v *fsm.View, n *fsm.Node, s *fsm.SesamServer) (through string, err error) {
	if err := checkEnabled(v, s.ID); err != nil {
		return "", err
	}
	if p.Servers == nil {
		return "", fsm.Errorf(fsm.Unavailable, "this manager does not forward requests to servers; ask another one")
	}

	via, ok := v.Nodes.Get(s.Via)
	switch {
	case !ok:
		return "", nil
	case !via.Up():
		return "", fsm.Errorf(problem.BadGateway, "server %s can only be reached through node %s, which is %s",
			n.Ref(), via.Ref(), via.Status)
	}

	return " through node " + via.Name, nil
}

// findDestination sets the destination of the request.
func (q *Request) findDestination() error {
	name := q.name
	if q.kind == KindClient {
		s, err := q.responsibleServer()
		if err != nil {
			return err
		}
		name = s.ID
	}

	to, err := q.Proxy.destination(q.view, name)

	// unknown servers and those without passthrough get the same error, to hide which servers exist
	if q.kind != KindUser && (err != nil || !to.passThrough) {
		return fsm.Errorf(fsm.NotFound,
			"there is no SEP sesam server %q with pass-through; "+
				"to turn it on: bcm server entrances %s --passthrough",
			q.name, advice.Quote(q.name))
	}

	if err != nil {
		return err
	}
	if to.unavailable != nil {
		return to.unavailable
	}

	for _, via := range q.r.Header["Via"] {
		if strings.Contains(via, to.pseudonym) {
			return fsm.Errorf(problem.BadGateway,
				"the request has come through this cluster before: the address of server %s leads back to it",
				to.node.Ref())
		}
	}

	q.destination = to
	return nil
}
