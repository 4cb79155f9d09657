package cluster

import (
	"context"
	"sync"
	"time"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Root on the host of a manager needs no login. As for a password reset, the caller proves that with the manager's own
// identity. The session is only in memory, so no file has its token.

const (
	rootLoginPath = "/v1/root-login"

	rootSessionTTL   = 12 * time.Hour
	rootSessionReuse = time.Hour // each command gets most of the session's time
)

// RootLogin is a session of the oldest superuser.
type RootLogin struct {
	Token string `cbor:"token"`
}

// RequestRootLogin is like [RequestPasswordReset] for a session.
func RequestRootLogin(ctx context.Context, self *pki.Holder, address string) (RootLogin, error) {
	client := rpc.NewLocalClient(self, address)
	defer client.Close()

	var login RootLogin
	err := client.Post(ctx, self.Identity().ID, rootLoginPath, emptyBody{}, &login)

	return login, err
}

// rootSession is the session that root's commands share, so that not each of them changes the state.
type rootSession struct {
	mu        sync.Mutex
	id, token string
}

// handleRootLogin serves [RequestRootLogin].
func (n *Node) handleRootLogin(ctx context.Context, from rpc.Peer, _ emptyBody) (RootLogin, error) {
	if from.ID != n.cfg.ID {
		return RootLogin{}, fsm.Errorf(fsm.Denied, "a login as root needs the key of manager %s", n.cfg.Name)
	}

	s := &n.rootSession
	s.mu.Lock()
	defer s.mu.Unlock()

	v := n.state.Now()
	user := oldestSuperuser(v)
	if user == nil {
		return RootLogin{}, fsm.Errorf(fsm.Unavailable, "manager %s knows no enabled superuser", n.cfg.Name)
	}

	now := table.At(time.Now())
	old, ok := v.Tokens.Get(s.id)
	isValid := ok && !old.Revoked && old.User == user.ID && now < old.ExpiresAt
	if isValid && now.Sub(old.CreatedAt) < rootSessionReuse && now.Sub(old.LastUse()) < fsm.SessionIdle/2 {
		return RootLogin{s.token}, nil
	}

	id, token := pki.NewID(), pki.NewBearer(pki.BearerSession)
	_, err := n.Apply(ctx, "system:login", &command.CreateSession{
		ID:     id,
		User:   user.ID,
		Hash:   pki.HashSecret(token),
		From:   "root@" + n.cfg.Name,
		TTL:    rootSessionTTL,
		Method: fsm.ByRoot,
	})

	switch {
	case err == nil:
		s.id, s.token = id, token
	case !isValid: // without a leader, the older session may still show what is wrong
		return RootLogin{}, err
	}

	return RootLogin{s.token}, nil
}

// oldestSuperuser returns the enabled superuser who was created first, usually admin, or nil.
func oldestSuperuser(v *fsm.View) (oldest *fsm.User) {
	group, _ := v.Groups.Find(fsm.Superusers)
	for user := range v.Users.By("group", fsm.ValueOf(group).ID) {
		if user.IsActive() && (oldest == nil || user.CreatedAt < oldest.CreatedAt) {
			oldest = user
		}
	}

	return oldest
}
