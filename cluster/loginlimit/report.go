package loginlimit

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Report returns the refused logins since the last call for the audit trail, the highest counts
// first, or nil if there are none. It leaves out account names that do not exist.
func (l *Limiter) Report(v *fsm.View) *command.RefuseLogins {
	all, more := l.takeRefused()
	if len(all) == 0 {
		return nil
	}

	sums := make(map[Login]refusalCounts)
	for login, r := range all {
		key := Login{Network: login.Network}
		for u := range v.Users.By(table.NameIndex, login.Account) {
			key.Account = u.ID
		}

		s := sums[key]
		sums[key] = refusalCounts{s.wrongPassword + r.wrongPassword, s.rateLimited + r.rateLimited}
	}

	cmd := &command.RefuseLogins{Omitted: more}
	for key, s := range sums {
		cmd.Tries = append(cmd.Tries, fsm.RefusedLogins{
			User:           key.Account,
			From:           key.Network,
			WrongPasswords: s.wrongPassword,
			RateLimited:    s.rateLimited,
		})
	}

	slices.SortFunc(cmd.Tries, func(a, b fsm.RefusedLogins) int {
		return cmp.Or(
			cmp.Compare(b.WrongPasswords+b.RateLimited, a.WrongPasswords+a.RateLimited),
			cmp.Compare(a.User, b.User),
			cmp.Compare(a.From, b.From),
		)
	})

	return cmd
}
