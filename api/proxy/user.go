package proxy

import (
	"net/http"
	"strings"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/pki"
)

// User is the user of the cluster who sent a request.
type User interface {
	// Name is the user's name.
	Name() string
	// Access is what the user may do.
	Access() fsm.AccessRights
	// Recheck returns what the user may do in a newer state. It returns an error if the
	// user would not be let in with the same credentials any more.
	Recheck(v *fsm.View) (fsm.AccessRights, error)
}

// Prepare finds the server and the account for a request of a user. route is the pattern
// of the path, for example /v1/nodes/{node}/proxy/{path}.
func (p *Proxy) Prepare(
	w http.ResponseWriter,
	r *http.Request,
	route, clientIP string,
	v *fsm.View,
	user User,
) (*Request, error) {
	q := &Request{
		Proxy:    p,
		w:        w,
		r:        r,
		clientIP: clientIP,
		view:     v,
		kind:     KindUser,
		user:     user,
	}
	if err := q.splitPath(route); err != nil {
		return nil, err
	}
	if err := sesamsync.MayUseAPI(user.Access()); err != nil {
		return nil, err
	}
	if err := q.findDestination(); err != nil {
		return nil, err
	}

	s, ok := v.Servers.Get(q.node.ID)
	if !ok {
		return nil, fsm.Errorf(fsm.NotFound, "server %s is gone", q.node.Ref())
	}

	account, err := sesamsync.AccountOf(v.Tables, s, user.Access())
	if err != nil {
		return nil, err
	}

	q.account = &account
	return q, nil
}

// Send sends a prepared request to the server and answers the client. If the request may change something,
// record must first write it to the audit trail.
func (q *Request) Send(record func(fsm.Command) error) error {
	if err := q.admit(); err != nil {
		return err
	}
	defer q.transfer.end()

	if err := q.checkGroupAccount(); err != nil {
		return err
	}

	access := q.access
	password, err := pki.Open(q.Key, q.account.SealContext(access.ID), q.account.Password)
	if err != nil {
		return err
	}

	if MayChangeServer(q.r) {
		if err := record(&command.CallServer{ID: q.node.ID, Method: q.r.Method, Path: q.path}); err != nil {
			return err
		}
	}

	access.Account = q.account.Account
	access.Password = string(password)
	access.Said = q.account.PasswordIndex

	return q.send(q.Servers.Account(access), q.user.Name())
}

// checkGroupAccount refuses the limited account of a group on a server that demands no login. Once the
// account's session has expired, such a server would carry out its requests with all rights.
func (q *Request) checkGroupAccount() error {
	if q.account.Group == "" {
		return nil
	}

	check, err := q.Servers.AskWithoutLogin(q.r.Context(), q.access)
	if err != nil {
		return q.clientError(err)
	}

	return check.Refusal(q.node.Name)
}

// mutatingVerbs are in the paths of GET requests that change a server. The older API of SEP
// sesam deletes objects by GET, and a logout would end the session that all users of an
// account share. The verb can precede or follow the object, and can have parameters.
var mutatingVerbs = strings.Fields("create update delete remove forceRemove start stop cancel execute reset logout")

// MayChangeServer reports whether a request may change something on a server.
func MayChangeServer(r *http.Request) bool {
	for part := range strings.SplitSeq(r.URL.Path, "/") {
		for _, verb := range mutatingVerbs {
			rest, ok := strings.CutPrefix(part, verb)
			if ok && (rest == "" || rest[0] == ';' || 'A' <= rest[0] && rest[0] <= 'Z') {
				return true
			}
		}
	}

	return !isRead(r)
}

// isRead reports whether the method of a request is one that normally changes nothing. A
// protocol upgrade may do anything later.
func isRead(r *http.Request) bool {
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return r.Header.Get("Upgrade") == ""
	}
	return false
}
