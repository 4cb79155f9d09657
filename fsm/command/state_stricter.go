package command

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"bcm/fsm"
)

// These functions return the stricter result of a snapshot's value and the present one. They change neither.

func both(saved, now bool) bool             { return saved && now }
func either(saved, now bool) bool           { return saved || now }
func lesser(saved, now int) int             { return min(saved, now) }
func greater[T cmp.Ordered](saved, now T) T { return max(saved, now) }

func presentIfSet[T comparable](saved, now T) T { return cmp.Or(now, saved) }

func presentIfBoth[T comparable](saved, now T) (none T) {
	if saved == none {
		return none
	}
	return now
}

// moreOften and lessOften are for intervals where 0 means never.
func moreOften(saved, now time.Duration) time.Duration { return cmp.Or(min(saved, now), saved, now) }

func lessOften(saved, now time.Duration) time.Duration {
	if saved == 0 || now == 0 {
		return 0
	}
	return max(saved, now)
}

func inBoth[T comparable](a, b []T) []T {
	return onlyThose(a, func(item T) bool { return slices.Contains(b, item) })
}

func onlyThose[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// commonOrPresent is for lists that must not be empty.
func commonOrPresent(saved, now []string) []string {
	if common := inBoth(saved, now); len(common) > 0 {
		return common
	}
	return now
}

func commonServers(saved, now []string) []string {
	switch {
	case slices.Contains(saved, fsm.AllServers):
		return now
	case slices.Contains(now, fsm.AllServers):
		return saved
	}

	return inBoth(saved, now)
}

// commonAccounts keeps the present passwords.
func commonAccounts(saved, now []fsm.GroupAccount) []fsm.GroupAccount {
	return onlyThose(now, func(a fsm.GroupAccount) bool {
		return slices.ContainsFunc(saved, func(b fsm.GroupAccount) bool {
			return a.Group == b.Group && a.Account == b.Account
		})
	})
}

// commonSecrets keeps the present values.
func commonSecrets(saved, now []fsm.Secret) []fsm.Secret {
	return onlyThose(now, func(a fsm.Secret) bool {
		return slices.ContainsFunc(saved, func(b fsm.Secret) bool { return a.Name == b.Name })
	})
}

// commonClients selects the clients that both sets name, or that have the labels of both.
func commonClients(saved, now *fsm.ClientSet) *fsm.ClientSet {
	if saved == nil || now == nil {
		return cmp.Or(saved, now)
	}

	common := &fsm.ClientSet{IDs: inBoth(saved.IDs, now.IDs), OnServers: inBoth(saved.OnServers, now.OnServers)}
	for key, value := range saved.Labels {
		other, has := now.Labels[key]
		if has && other != value {
			return common
		}
	}

	if len(saved.Labels) > 0 && len(now.Labels) > 0 {
		common.Labels = maps.Clone(saved.Labels)
		maps.Copy(common.Labels, now.Labels)
	}

	return common
}

// anyConstraint prefers the snapshot's constraint. It doesn't combine the two, because no node might meet both.
func anyConstraint(saved, now fsm.Constraint) fsm.Constraint {
	if len(saved.Sites)+len(saved.Labels) == 0 {
		return now
	}
	return saved
}

// ownAgent keeps a backup manager from reading the paths of a machine from its own disks.
func ownAgent(saved, now string) string {
	if saved == "" && now != "" {
		return fsm.AwaitedAgent
	}
	return saved
}

func longerHold(saved, now *fsm.Hold) *fsm.Hold {
	if fsm.ValueOf(now).Until > fsm.ValueOf(saved).Until {
		return now
	}
	return saved
}

// longerRetention keeps all that either retention keeps, also by default.
func longerRetention(saved, now fsm.Retention) fsm.Retention {
	longer := greaterNumbers(saved, now)
	if longer.Last != 0 {
		longer.Last = max(saved.WithDefaults().Last, now.WithDefaults().Last)
	}
	return longer
}

func greaterNumbers(a, b fsm.Retention) fsm.Retention {
	var keepsAll fsm.Retention
	if a == keepsAll || b == keepsAll {
		return keepsAll
	}

	return fsm.Retention{
		Last:    max(a.Last, b.Last),
		Hourly:  max(a.Hourly, b.Hourly),
		Daily:   max(a.Daily, b.Daily),
		Weekly:  max(a.Weekly, b.Weekly),
		Monthly: max(a.Monthly, b.Monthly),
		Yearly:  max(a.Yearly, b.Yearly),

		LogHours: max(a.LogHours, b.LogHours),
	}
}
