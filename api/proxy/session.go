package proxy

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"bcm/fsm"
	"bcm/fsm/placement"
)

// A SEP sesam client can be configured with the cluster's address instead of a server's. Its
// requests go to the server that is responsible for it. But a session is valid only at the
// server that opened it, so its requests go there, even if another server has become
// responsible in the meantime.

// Bounds on the remembered sessions. Without an entry, for example after a change of leader, the
// request goes to the responsible server; if that doesn't know the session, the client logs in
// again.
const (
	maxSessions      = 1 << 16
	sessionExpiry    = 24 * time.Hour // after the last use
	maxLoginResponse = 8 << 10        // bytes of the answer to a login
)

// sessionHeader has the id of a session at a SEP sesam server.
const sessionHeader = "X-SEP-Session"

// sessions remembers which server opened the sessions of clients. It stores only hashes.
type sessions struct {
	now   func() time.Time
	cache *lru.Cache[[sha256.Size]byte, session]
}

type session struct {
	server  string // id of the node
	expires time.Time
}

func newSessions(now func() time.Time) (*sessions, error) {
	cache, err := lru.New[[sha256.Size]byte, session](maxSessions)
	return &sessions{now, cache}, err
}

func sessionKey(client, id string) [sha256.Size]byte {
	return sha256.Sum256([]byte(client + "\x00" + id))
}

// server returns the server that opened a session, or "" if it is unknown.
func (s *sessions) server(client, id string) string {
	if id == "" {
		return ""
	}

	known, ok := s.cache.Get(sessionKey(client, id))
	if !ok || s.now().After(known.expires) {
		return ""
	}

	return known.server
}

// remember notes that a session is valid at a server.
func (s *sessions) remember(client, id, server string) {
	if id != "" {
		s.cache.Add(sessionKey(client, id), session{server, s.now().Add(sessionExpiry)})
	}
}

// responsibleServer returns the server for a client's request: the one that opened its session, or
// else the one that is responsible for the client. Only servers with passthrough count, since
// the client is not authenticated yet and must not learn about others.
func (q *Request) responsibleServer() (*fsm.SesamServer, error) {
	client := q.name
	if id := q.sessions.server(client, q.r.Header.Get(sessionHeader)); id != "" {
		s, ok := q.view.Servers.Get(id)
		if ok && admitsClients(s) {
			return s, nil
		}
	}

	all := placement.ResponsibleServers(q.view, client)
	switch len(all) {
	case 0:
		return nil, fsm.Errorf(fsm.NotFound, "no SEP sesam server with pass-through is responsible for client %q",
			client)
	case 1:
		return all[0], nil
	}

	var names []string
	for _, s := range all {
		if n, ok := q.view.Nodes.Get(s.ID); ok {
			names = append(names, n.Name)
		}
	}

	slices.Sort(names)
	return nil, fsm.Errorf(fsm.Conflict,
		"several SEP sesam servers know a client %q: %s; choose one with bcm client assign",
		client, strings.Join(names, ", "))
}

// rememberSession notes the session that the server has just opened or accepted.
func (q *Request) rememberSession(resp *http.Response) {
	if q.kind != KindClient || resp.StatusCode >= http.StatusBadRequest {
		return
	}
	q.sessions.remember(q.name, q.r.Header.Get(sessionHeader), q.node.ID)
	q.sessions.remember(q.name, q.openedSession(resp), q.node.ID)
}

// isLogin reports whether the request opens a session.
func (q *Request) isLogin() bool {
	return strings.HasSuffix(strings.TrimSuffix(q.path, "/"), "/login")
}

// openedSession returns the session id in the answer to a login, or "" if there is none. The
// body of the answer can still be read from its beginning.
func (q *Request) openedSession(resp *http.Response) string {
	if !q.isLogin() || resp.Header.Get("Content-Encoding") != "" {
		return ""
	}

	head, err := io.ReadAll(io.LimitReader(resp.Body, maxLoginResponse))
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(head), resp.Body), resp.Body}

	if err != nil {
		return "" // reading the rest of the body reports the error
	}

	var id string // releases before 5.2 answer with a string
	if json.Unmarshal(head, &id) == nil {
		return id
	}

	var object struct {
		Session string `json:"sessionId"`
	}
	if json.Unmarshal(head, &object) != nil {
		return ""
	}

	return object.Session
}
