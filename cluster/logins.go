package cluster

import (
	"context"
	"time"

	"bcm/cluster/loginlimit"
	"bcm/cluster/rpc"
	"bcm/fsm"
)

// The leader counts logins in memory for all managers, so that nobody gets more attempts by
// spreading them over the managers. While the leader cannot be reached, each manager counts by
// itself.

const (
	loginCallTimeout  = 2 * time.Second // for a call to the leader
	auditRefusedEvery = time.Minute     // how often refused logins are recorded
)

// loginPermit is the leader's answer to a request to try a login.
type loginPermit struct {
	Wait time.Duration `cbor:"wait"`
}

// loginResult reports the result of a login.
type loginResult struct {
	Login loginlimit.Login `cbor:"login"`
	OK    bool             `cbor:"ok"`
}

// TryLogin returns how long to wait before a login to account from a network may be tried, or
// zero if it may be tried now. Call it before checking the password.
func (n *Node) TryLogin(ctx context.Context, account, from string) time.Duration {
	login := loginlimit.Login{Account: account, Network: from}
	var p loginPermit
	err := n.runOnLoginCounter(ctx, pathTryLogin, login, &p, func() { p.Wait = n.logins.Try(login, time.Now()) })
	if err != nil {
		return n.logins.Try(login, time.Now())
	}

	return p.Wait
}

// RecordLogin records the result of a login that TryLogin has allowed.
func (n *Node) RecordLogin(ctx context.Context, account, from string, ok bool) {
	result := loginResult{loginlimit.Login{Account: account, Network: from}, ok}
	local := func() { n.logins.Record(result.Login, ok, time.Now()) }
	if err := n.runOnLoginCounter(ctx, pathLoginResult, result, &emptyBody{}, local); err != nil {
		local()
	}
}

// runOnLoginCounter calls local if this node leads, and otherwise sends a request to the leader.
func (n *Node) runOnLoginCounter(ctx context.Context, path string, in, out any, local func()) error {
	ctx, cancel := context.WithTimeout(ctx, loginCallTimeout)
	defer cancel()

	err := n.runOnLeader(ctx, path, in, out, func(context.Context) error {
		local()
		return nil
	})
	if err != nil {
		n.log.Debug("cannot reach the leader; counting logins on this manager", "reason", err)
	}

	return err
}

func (n *Node) handleTryLogin(_ context.Context, from rpc.Peer, login loginlimit.Login) (loginPermit, error) {
	if err := n.requireLeader(from); err != nil {
		return loginPermit{}, err
	}
	return loginPermit{n.logins.Try(login, time.Now())}, nil
}

func (n *Node) handleLoginResult(_ context.Context, from rpc.Peer, result loginResult) (emptyBody, error) {
	if err := n.requireLeader(from); err != nil {
		return emptyBody{}, err
	}
	n.logins.Record(result.Login, result.OK, time.Now())
	return emptyBody{}, nil
}

// auditRefusedLogins writes the refused logins to the audit trail, once a minute. [Node.leave]
// writes the last ones.
func (n *Node) auditRefusedLogins(ctx context.Context) {
	tick := time.NewTicker(auditRefusedEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			n.recordRefusedLogins(ctx)
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) recordRefusedLogins(ctx context.Context) {
	cmd := n.logins.Report(n.state.Now())
	if cmd == nil {
		return
	}
	if _, err := n.Apply(ctx, "system:login", cmd); err != nil {
		n.log.Warn("refused logins are missing from the audit trail", "rows", len(cmd.Tries), "error", err)
	}
}

// handlePasswordReset serves [RequestPasswordReset].
func (n *Node) handlePasswordReset(
	ctx context.Context, from rpc.Peer, in PasswordReset,
) (done ResetResult, err error) {
	if from.ID != n.cfg.ID {
		return done, fsm.Errorf(fsm.Denied, "resetting a password needs the key of manager %s", n.cfg.Name)
	}

	if done, err = applyPasswordReset(ctx, n, n.cfg.Key, n.cfg.Name, in); err != nil {
		return done, err
	}

	n.log.Warn("password reset on this host", "user", done.User)
	n.unlockAccount(ctx, done.User)

	return done, nil
}

// unlockAccount ends the delays that wrong passwords have caused for an account. If the leader
// can't be reached, they end by themselves within a minute.
func (n *Node) unlockAccount(ctx context.Context, account string) {
	local := func() { n.logins.Unlock(account) }

	if err := n.runOnLoginCounter(
		ctx,
		pathUnlock,
		loginlimit.Login{Account: account},
		&emptyBody{},
		local,
	); err != nil {
		local()
	}
}

func (n *Node) handleUnlock(_ context.Context, from rpc.Peer, login loginlimit.Login) (emptyBody, error) {
	if err := n.requireLeader(from); err != nil {
		return emptyBody{}, err
	}

	n.logins.Unlock(login.Account)

	return emptyBody{}, nil
}
