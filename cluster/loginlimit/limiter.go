package loginlimit

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"bcm/backoff"
)

// Limiter limits how often passwords can be tried. It never locks a user out for good:
// delays expire by themselves, and attempts from elsewhere do not affect a network from which
// the user has logged in before.
type Limiter struct {
	mu       sync.Mutex
	networks map[string]*rate.Limiter
	accounts map[string]*rate.Limiter // by user name
	tries    map[Login]*loginTries
	refused  map[Login]*refused // since the last report
	unlisted int                // refused logins that did not fit into refused
}

// Login identifies an account and the network from which somebody tries to log in.
type Login struct {
	Account string `cbor:"account"`
	From    string `cbor:"from"`
}

type loginTries struct {
	failures     int
	blockedUntil time.Time // attempts before this time are refused
	succeeded    bool      // a login has succeeded
	last         time.Time
}

// refused counts logins that were refused.
type refused struct{ wrong, limited int }

// Limits of the login limiter.
const (
	freeFailures = 5                // before delays begin
	maxDelay     = time.Minute      // the delay doubles up to this
	forgetTries  = 30 * time.Minute // after the last attempt
	maxTracked   = 20_000           // for networks, accounts and tries each
	maxRefused   = 50               // rows in a report of refused logins
)

// New returns a limiter that has seen no logins.
func New() *Limiter {
	return &Limiter{
		networks: make(map[string]*rate.Limiter),
		accounts: make(map[string]*rate.Limiter),
		tries:    make(map[Login]*loginTries),
		refused:  make(map[Login]*refused),
	}
}

// Try returns how long to wait before a login may be tried, or zero if it may be tried now.
func (l *Limiter) Try(login Login, now time.Time) (wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if wait = l.wait(login, now); wait > 0 {
		if r := l.refusalCounter(login); r != nil {
			r.limited++
		}
	}

	return wait
}

func (l *Limiter) wait(login Login, now time.Time) time.Duration {
	if !bucket(l.networks, login.From, 2, 30).AllowN(now, 1) {
		return time.Second
	}

	t := l.tries[login]
	if t != nil && now.Before(t.blockedUntil) {
		return t.blockedUntil.Sub(now)
	}

	knownNetwork := t != nil && t.succeeded
	if knownNetwork || bucket(l.accounts, login.Account, 5, 50).AllowN(now, 1) {
		return 0
	}

	return time.Second
}

// Record records the result of a login. Each further failure from the same network doubles
// the delay.
func (l *Limiter) Record(login Login, ok bool, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.dropOldTries(now)
	t := l.tries[login]
	if t == nil {
		t = &loginTries{}
		l.tries[login] = t
	}

	t.last = now
	if ok {
		t.failures = 0
		t.blockedUntil = time.Time{}
		t.succeeded = true
		return
	}

	if r := l.refusalCounter(login); r != nil {
		r.wrong++
	}

	t.failures++
	if t.failures >= freeFailures {
		t.blockedUntil = now.Add(backoff.Delay(time.Second, maxDelay, t.failures-freeFailures+1))
	}
}

// Unlock forgets the failed logins to an account, from all networks.
func (l *Limiter) Unlock(account string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	delete(l.accounts, account)

	for login, t := range l.tries {
		if login.Account == account {
			t.failures, t.blockedUntil = 0, time.Time{}
		}
	}
}

// refusalCounter returns the counter for refused logins. It returns nil if there is no room
// for another one, and then counts the login in unlisted.
func (l *Limiter) refusalCounter(login Login) *refused {
	r := l.refused[login]
	if r == nil {
		if len(l.refused) >= maxRefused {
			l.unlisted++
			return nil
		}

		r = &refused{}
		l.refused[login] = r
	}

	return r
}

// takeRefused returns the refused logins since the last call.
func (l *Limiter) takeRefused() (all map[Login]*refused, more int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all, more = l.refused, l.unlisted
	l.refused, l.unlisted = make(map[Login]*refused), 0
	return all, more
}

// dropOldTries deletes old entries, or all entries if there are too many.
func (l *Limiter) dropOldTries(now time.Time) {
	n := len(l.tries)
	if n < maxTracked && n%256 != 0 {
		return
	}

	for login, t := range l.tries {
		if now.Sub(t.last) > forgetTries {
			delete(l.tries, login)
		}
	}

	if len(l.tries) >= maxTracked {
		clear(l.tries)
	}
}

// bucket returns the limiter of a key. If there are too many, it discards all others first.
func bucket(all map[string]*rate.Limiter, key string, each rate.Limit, burst int) *rate.Limiter {
	b, ok := all[key]
	if !ok {
		if len(all) >= maxTracked {
			clear(all)
		}
		b = rate.NewLimiter(each, burst)
		all[key] = b
	}

	return b
}
