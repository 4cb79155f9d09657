package access

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"sync"
	"time"
)

// session is the result of a login. It expires when it is idle and doesn't survive a restart.
type session struct {
	id          string
	user        int64 // -1 for a user of a directory
	userCreated int64 // when that user was created, because ids are reused
	name        string
	groups      []int64 // groups of a directory user
	lastUsed    time.Time
}

// sessionStore manages sessions and counts failed logins. It also caches verified passwords,
// because with Basic authentication every request has one.
type sessionStore struct {
	mu       sync.Mutex
	ttl      time.Duration
	sessions map[string]*session
	failures map[string]int
	verified map[[sha256.Size]byte]string // HMAC of name and password → the matching hash
	key      []byte
}

func newSessionStore(ttl time.Duration) *sessionStore {
	g := &sessionStore{
		ttl:      ttl,
		sessions: map[string]*session{},
		failures: map[string]int{},
		verified: map[[sha256.Size]byte]string{},
		key:      make([]byte, 32),
	}

	rand.Read(g.key) //nolint:errcheck // it never returns an error
	return g
}

func (g *sessionStore) open(s session, now time.Time) string {
	b := make([]byte, 16)
	rand.Read(b) //nolint:errcheck // it never returns an error
	s.id, s.lastUsed = hex.EncodeToString(b), now
	g.mu.Lock()
	defer g.mu.Unlock()

	for id, old := range g.sessions {
		if g.isExpired(old, now) {
			delete(g.sessions, id)
		}
	}

	g.sessions[s.id] = &s
	return s.id
}

func (g *sessionStore) isExpired(s *session, now time.Time) bool { return now.Sub(s.lastUsed) > g.ttl }

// use returns a live session and extends it.
func (g *sessionStore) use(id string, now time.Time) (session, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	s := g.sessions[id]
	if s == nil {
		return session{}, false
	}

	if g.isExpired(s, now) {
		delete(g.sessions, id)
		return session{}, false
	}

	s.lastUsed = now
	return *s, true
}

func (g *sessionStore) close(id string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.sessions, id)
}

// expire ends the sessions of one user, or all if name is empty, and returns their number.
func (g *sessionStore) expire(name string) int {
	g.mu.Lock()
	defer g.mu.Unlock()

	n := 0
	for id, s := range g.sessions {
		if name == "" || s.name == name {
			delete(g.sessions, id)
			n++
		}
	}

	return n
}

func (g *sessionStore) countLive(now time.Time) int {
	g.mu.Lock()
	defer g.mu.Unlock()

	n := 0
	for _, s := range g.sessions {
		if !g.isExpired(s, now) {
			n++
		}
	}

	return n
}

// countFailure counts a failed login and returns the number of consecutive ones.
func (g *sessionStore) countFailure(name string) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.failures[name]++
	return g.failures[name]
}

func (g *sessionStore) resetFailures(name string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.failures, name)
}

// checkPassword verifies a password. Only the first check is slow.
func (g *sessionStore) checkPassword(name, password, hash string) bool {
	m := hmac.New(sha256.New, g.key)
	m.Write([]byte(name + "\x00" + password))
	var mac [sha256.Size]byte
	copy(mac[:], m.Sum(nil))
	g.mu.Lock()
	known := hash != "" && g.verified[mac] == hash
	g.mu.Unlock()

	if known {
		return true
	}
	if !verifyPassword(hash, password) {
		return false
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if len(g.verified) > 10_000 {
		clear(g.verified)
	}

	g.verified[mac] = hash
	return true
}
