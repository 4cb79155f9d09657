package loginlimit

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"bcm/internal/backoff"
)

// Limiter limits how often passwords can be tried. It never locks a user out for good:
// delays expire by themselves, and attempts from elsewhere do not affect a network from which
// the user has logged in before.
type Limiter struct {
	mu        sync.Mutex
	networks  map[string]*rate.Limiter
	accounts  map[string]*rate.Limiter // by user name
	histories map[Login]*loginHistory
	refused   map[Login]*refusalCounts // since the last report
	unlisted  int                      // refused logins that did not fit into refused
}

// Login identifies an account and the network from which somebody tries to log in.
type Login struct {
	Account string `cbor:"account"`
	Network string `cbor:"from"`
}

type loginHistory struct {
	failures     int
	blockedUntil time.Time // attempts before this time are refused
	succeeded    bool      // a login has succeeded
	lastAttempt  time.Time
}

// refusalCounts counts logins that were refused.
type refusalCounts struct{ wrongPassword, rateLimited int }

// Limits of the login limiter.
const (
	failuresBeforeDelay = 5                // per account and network
	maxDelay            = time.Minute      // the delay doubles up to this
	forgetHistoryAfter  = 30 * time.Minute // after the last attempt
	maxTracked          = 20_000           // entries in each of the limiter's maps
	maxReportRows       = 50               // rows in a report of refused logins
)

// New returns a limiter that has seen no logins.
func New() *Limiter {
	return &Limiter{
		networks:  make(map[string]*rate.Limiter),
		accounts:  make(map[string]*rate.Limiter),
		histories: make(map[Login]*loginHistory),
		refused:   make(map[Login]*refusalCounts),
	}
}

// Try returns how long to wait before a login may be tried, or zero if it may be tried now.
func (l *Limiter) Try(login Login, now time.Time) (wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if wait = l.requiredDelay(login, now); wait > 0 {
		if r := l.refusalCounter(login); r != nil {
			r.rateLimited++
		}
	}

	return wait
}

func (l *Limiter) requiredDelay(login Login, now time.Time) time.Duration {
	if !bucket(l.networks, login.Network, 2, 30).AllowN(now, 1) {
		return time.Second
	}

	t := l.histories[login]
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

	l.dropOldHistories(now)
	t := l.histories[login]
	if t == nil {
		t = &loginHistory{}
		l.histories[login] = t
	}

	t.lastAttempt = now
	if ok {
		t.failures = 0
		t.blockedUntil = time.Time{}
		t.succeeded = true
		return
	}

	if r := l.refusalCounter(login); r != nil {
		r.wrongPassword++
	}

	t.failures++
	if t.failures >= failuresBeforeDelay {
		t.blockedUntil = now.Add(backoff.Delay(time.Second, maxDelay, t.failures-failuresBeforeDelay+1))
	}
}

// Unlock forgets the failed logins to an account, from all networks.
func (l *Limiter) Unlock(account string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	delete(l.accounts, account)

	for login, t := range l.histories {
		if login.Account == account {
			t.failures, t.blockedUntil = 0, time.Time{}
		}
	}
}

// refusalCounter returns the counter for refused logins. It returns nil if there is no room
// for another one, and then counts the login in unlisted.
func (l *Limiter) refusalCounter(login Login) *refusalCounts {
	r := l.refused[login]
	if r == nil {
		if len(l.refused) >= maxReportRows {
			l.unlisted++
			return nil
		}

		r = &refusalCounts{}
		l.refused[login] = r
	}

	return r
}

// takeRefused returns the refused logins since the last call.
func (l *Limiter) takeRefused() (all map[Login]*refusalCounts, more int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all, more = l.refused, l.unlisted
	l.refused, l.unlisted = make(map[Login]*refusalCounts), 0
	return all, more
}

// dropOldHistories deletes old entries, or all entries if there are too many.
func (l *Limiter) dropOldHistories(now time.Time) {
	n := len(l.histories)
	if n < maxTracked && n%256 != 0 {
		return
	}

	for login, t := range l.histories {
		if now.Sub(t.lastAttempt) > forgetHistoryAfter {
			delete(l.histories, login)
		}
	}

	if len(l.histories) >= maxTracked {
		clear(l.histories)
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
