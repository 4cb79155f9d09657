package proxy

import (
	"context"
	"time"

	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/internal/backoff"
)

// firstCheckRetry is the first pause after a check without an answer. A new tunnel needs a moment.
const firstCheckRetry = 250 * time.Millisecond

// checkedRoute is the route to a server that a manager checks regularly.
type checkedRoute struct{ server, address, via string }

// LoginChecks returns the checks of a server's present route, by the names of the running managers. pending
// says that a result is still expected.
func (p *Proxy) LoginChecks(v *fsm.View, s *fsm.SesamServer) (checks map[string]fsm.LoginCheck, pending bool) {
	if !admitsClients(s) {
		return nil, false
	}

	checks = make(map[string]fsm.LoginCheck)
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		check := m.LoginChecks[s.ID]
		if m.Name == p.Name {
			check = p.ownLoginCheck(m, s.ID)
		} else if !m.Up() {
			continue
		}

		if check.AppliesTo(s) {
			checks[m.Name] = check
		} else {
			pending = true
		}
	}

	return checks, pending
}

// ownLoginCheck returns this manager's last check of a server. After a restart, that is the reported one.
func (p *Proxy) ownLoginCheck(self *fsm.Node, server string) fsm.LoginCheck {
	value, _ := p.loginChecks.Load(server)
	if check, ok := value.(fsm.LoginCheck); ok {
		return check
	}

	return self.LoginChecks[server]
}

// loginChecksToReport returns the results that this manager's node should have in the state.
func (p *Proxy) loginChecksToReport(v *fsm.View, self *fsm.Node) (checks map[string]fsm.LoginCheck) {

	checks = make(map[string]fsm.LoginCheck)
	for s := range v.Servers.All() {
		check := p.ownLoginCheck(self, s.ID)
		if admitsClients(s) && check.AppliesTo(s) {
			checks[s.ID] = check
		}
	}

	return checks
}

// updateLoginChecks starts regular checks for the servers with pass-through, and ends all others. They
// raise alerts and end open connections; [Servers] checks each new connection itself.
func (l *listeners) updateLoginChecks(ctx context.Context, v *fsm.View) {
	wanted := make(map[checkedRoute]bool)
	for s := range v.Servers.All() {
		if admitsClients(s) && l.Servers != nil {
			wanted[checkedRoute{s.ID, s.Address, s.Via}] = true
		}
	}

	for route, stop := range l.checking {
		if !wanted[route] {
			stop()
			delete(l.checking, route)
			l.loginChecks.Delete(route.server)
		}
	}

	for route := range wanted {
		if l.checking[route] == nil {
			checking, stop := context.WithCancel(ctx)
			l.checking[route] = stop
			l.running.Go(func() { l.checkLoginRegularly(checking, route.server) })
		}
	}
}

func (l *listeners) checkLoginRegularly(ctx context.Context, server string) {
	for pause := time.Duration(0); backoff.Sleep(ctx, pause) == nil; {
		pause = min(max(2*pause, firstCheckRetry), l.cfg.Retry)
		if l.checkLogin(ctx, server) {
			pause = l.cfg.Retry
		}
	}
}

// checkLogin checks a server once, and reports whether it has answered. Without an answer, the last result stays.
func (l *listeners) checkLogin(ctx context.Context, server string) bool {
	v, err := l.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return false
	}

	s, ok := v.Servers.Get(server)
	if !ok || !admitsClients(s) {
		return false
	}

	check, err := l.Servers.AskWithoutLogin(ctx, dispatch.ServerAccess(v, s))
	if err != nil || ctx.Err() != nil {
		return false
	}
	if before, _ := l.loginChecks.Swap(server, check); before == check {
		return true
	}
	if !check.Passed() {
		l.log.Warn("pass-through closed", "server", v.NodeName(server), "reason", check.Fault())
	}

	select {
	case l.checked <- struct{}{}:
	default:
	}

	return true
}
