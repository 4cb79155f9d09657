package accessapi

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"bcm/api/model"
	"bcm/fsm"
)

// matchUsers finds users by the name of a group, and by a text with wildcards or without its accents.
func matchUsers(v *fsm.View, q string) func(u *fsm.User) bool {
	groups := model.IDsMatching(v.Groups, q, groupID, func(g *fsm.Group) string { return g.Name })
	parts := strings.Split(withoutAccents(q), "*")

	return func(u *fsm.User) bool {
		return slices.ContainsFunc(u.Groups, func(g string) bool { return groups[g] }) ||
			hasInOrder(u.Name, parts) || hasInOrder(u.FullName, parts) || hasInOrder(u.Email, parts)
	}
}

func hasInOrder(text string, parts []string) bool {
	rest, found := withoutAccents(text), true
	for _, part := range parts {
		if _, rest, found = strings.Cut(rest, part); !found {
			break
		}
	}

	return found
}

// withoutAccents also returns lower case.
func withoutAccents(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFD.String(text))
}

// isMember reports whether a user is in a group. Users of SEP sesam servers name groups as their server does.
func isMember(v *fsm.View, u *fsm.User, group string) bool {
	g, ours := v.Groups.Get(group)
	if !ours || isClusterUser(v, u.ID) {
		return slices.Contains(u.Groups, group)
	}

	return slices.Contains(u.Groups, g.Name) || slices.Contains(u.Groups, fsm.PredefinedServerGroups[g.ID])
}

// countMembers returns the number of members of a group, also of one that only servers have.
func countMembers(v *fsm.View, g *fsm.Group) int {
	if v.Groups.Has(g.ID) {
		return v.Users.Count("group", g.ID)
	}

	names := map[string]bool{}
	for m := range v.RemoteObjects.By("kind", string(fsm.ServerUser)) {
		if slices.Contains(m.Facts.Groups, g.Name) && model.IsListed(v, m) {
			names[m.Name] = true
		}
	}

	return len(names)
}
