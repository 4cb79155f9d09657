package fsm

import (
	"slices"

	"bcm/fsm/access"
)

// Access returns what u may do in this state. A disabled user has no rights.
func (t *Tables) Access(u *access.User) access.Access {
	a := access.Access{User: u.Name, Groups: u.Groups}
	if !u.Enabled {
		return a
	}

	a.Rights = []access.Right{access.Self}
	for _, name := range u.Groups {
		g, ok := t.Groups.Find(name)
		if !ok {
			continue
		}

		a.Rank = max(a.Rank, g.Rank)
		for _, r := range g.Rights {
			if !slices.Contains(a.Rights, r) {
				a.Rights = append(a.Rights, r)
			}
		}
	}

	return a
}
