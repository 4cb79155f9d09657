package command

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/api/client"
	"bcm/fsm"
	"bcm/internal/dial"
)

// tryTimeout limits how long a command tries the other managers.
const tryTimeout = 2 * time.Second

// lastHeader returns the header of the latest answer.
func (g *Grid) lastHeader() http.Header {
	if h := g.header.Load(); h != nil {
		return *h
	}
	return nil
}

// isIndirect reports whether a load balancer or NAT is in the way to the managers.
func (g *Grid) isIndirect() bool { return g.lastHeader().Get(fsm.IndirectHeader) != "" }

// WithOtherManagers returns a client that also tries the managers that the latest answer has named.
func (g *Grid) WithOtherManagers(ctx context.Context) (*Grid, error) {
	t := g.target
	t.others = slices.Compact(slices.Sorted(slices.Values(append(g.otherManagers(ctx), t.others...))))
	return newGrid(t, g.RetryPause)
}

// namedManagers returns the addresses that the latest answer has named.
func (g *Grid) namedManagers() []string {
	addrs, _ := parseAddresses(strings.Join(g.lastHeader().Values(fsm.ManagersHeader), ",")) // they are optional
	slices.Sort(addrs)

	return addrs
}

// followManagers updates the addresses in the stored session when the managers have changed. It ignores a manager
// without a leader, whose list may be outdated.
func (a *App) followManagers(ctx context.Context, g *Grid) {
	named := g.namedManagers()
	if len(named) == 0 || client.IsOld(g.lastHeader()) {
		return
	}

	load := func() (s session, outdated bool) {
		s, err := a.loadSession()
		inUse := err == nil && s.Token == g.target.token && slices.Equal(s.Addr, g.target.addrs)
		return s, inUse && !slices.Equal(s.Named, named)
	}
	if _, outdated := load(); !outdated {
		return
	}

	others := g.otherManagers(ctx)
	stored, outdated := load()
	if outdated && ctx.Err() == nil { // the user may have logged out meanwhile
		stored.Named, stored.Others = named, others
		_ = a.saveSession(stored) // the next command tries again
	}
}

// otherManagers returns the addresses that the latest answer has named, if they are of use on this host.
func (g *Grid) otherManagers(ctx context.Context) []string {
	addrs := g.namedManagers()

	var trying sync.WaitGroup
	for i, addr := range addrs {
		trying.Go(func() {
			isNew := !slices.Contains(g.target.others, addr)
			if slices.Contains(g.target.addrs, addr) || isNew && !g.mayReach(ctx, addr) {
				addrs[i] = ""
			}
		})
	}
	trying.Wait()

	return slices.DeleteFunc(addrs, func(addr string) bool { return addr == "" })
}

// mayReach reports whether a manager answers with a trusted certificate, or seems to be only down.
func (g *Grid) mayReach(ctx context.Context, addr string) bool {
	if u, err := url.Parse(addr); err == nil {
		dial.Learn(ctx, u.Hostname()) // after a dead name server, the next one answers later than tryTimeout
	}

	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()

	t := g.target
	t.addrs, t.others = []string{addr}, nil
	t.token = ""

	other, err := newGrid(t, g.RetryPause)
	if err != nil {
		return false
	}
	defer other.managers.Close()

	err = other.managers.Ask(ctx, http.MethodGet, "/livez", nil, nil)
	return err == nil || !g.isIndirect() && certificateHint(err) == ""
}
