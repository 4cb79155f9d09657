package command

import "errors"

// ErrNoLocalManager says that this user can't log in at a manager on this machine.
var ErrNoLocalManager = errors.New("no manager of this version runs on this machine")

// LocalLogin is root's access to the manager on this machine.
type LocalLogin struct {
	Address string // host and port of its API
	CA      []byte // PEM
	Token   string
}

// orLocalSession returns root's access to the manager on this machine if there is no stored session, or if that is an
// expired one of the same grid. An expired session of another grid must not lead a command to this one.
func (a *App) orLocalSession(stored session) session {
	hasExpired := !stored.ExpiresAt.IsZero() && !a.Now().Before(stored.ExpiresAt)
	isLoggedIn := stored.Token != "" && !hasExpired
	if a.LocalLogin == nil || isLoggedIn {
		return stored
	}

	a.localOnce.Do(func() {
		var err error
		a.local, err = a.LocalLogin(a.Env("BCM_DATA_DIR"))
		if err != nil && !errors.Is(err, ErrNoLocalManager) {
			a.Warn("root is not logged in: " + err.Error())
		}
	})

	isSameGrid := stored.Token == "" || stored.CA == string(a.local.CA)
	if a.local.Token == "" || !isSameGrid {
		return stored
	}

	return session{Addr: []string{"https://" + a.local.Address}, Token: a.local.Token, CA: string(a.local.CA)}
}
