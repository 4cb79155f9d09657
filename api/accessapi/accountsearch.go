package accessapi

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// accountSearch has the parameters q, enabled, group and origin of a list. A row matches if the cluster's object
// matches all of them, or a single account does. An empty field matches everything.
type accountSearch struct {
	view    *fsm.View
	text    string
	parts   []string // of the text, between its wildcards
	enabled []string
	groups  []string // folded names
	origins []string // ids of servers, or [fsm.OriginCluster]
	rows    groupRows
}

// newAccountSearch ignores invalid values, which the filters refuse.
func newAccountSearch(c *rest.Call) *accountSearch {
	s := &accountSearch{view: c.View, enabled: c.Query["enabled"], rows: groupRows{}}
	s.text = listing.SearchText(c.Query)
	s.parts = strings.Split(withoutAccents(s.text), "*")

	for _, ref := range c.Query["group"] {
		if g, ok := c.View.Groups.Find(ref); ok {
			ref = g.Name
		} else if m, ok := c.View.RemoteObjects.Get(ref); ok {
			ref = m.Name
		}
		s.groups = append(s.groups, fsm.FoldName(ref))
	}

	for _, ref := range c.Query[listing.OriginFilter] {
		n, ok := c.View.Nodes.Find(ref)
		if ok && ref != fsm.OriginCluster {
			ref = n.ID
		}
		s.origins = append(s.origins, ref)
	}

	return s
}

// perAccount returns a filter that only checks its values, and leaves the rows to [accountSearch].
func perAccount[T any](f listing.Filter[T]) listing.Filter[T] {
	f.Has = func(*T, string) bool { return true }
	return f
}

// searchPerAccount is [perAccount] for the parameter q.
func searchPerAccount[T any](*fsm.View, string) func(*T) bool { return func(*T) bool { return true } }

// checkGroupExists accepts the groups of the cluster and of servers, in any case.
func checkGroupExists(v *fsm.View, ref string) (string, error) {
	m, _ := v.RemoteObjects.Get(ref)
	if fsm.ValueOf(m).Kind == fsm.ServerGroup || sesamsync.ObjectNamedLike(v.Tables, fsm.ServerGroup, ref) != "" {
		return ref, nil
	}
	for range model.Namesakes(v, fsm.ServerGroup, ref) {
		return ref, nil
	}

	return "", rest.Unknown("group", "group", ref)
}

// differsFilter selects rows by whether one of their accounts differs.
func differsFilter[T any](holderOf func(*fsm.View, *T) *holder) listing.Filter[T] {
	f := listing.Bool[T]("differs", "Only those that differ on a SEP sesam server, or only the others", nil)
	f.HasInView = func(v *fsm.View, row *T, key string) bool {
		return strconv.FormatBool(anyDiffers(holderOf(v, row).accounts())) == key
	}

	return f
}

func searchUsers(c *rest.Call) ([]listing.Condition[fsm.User], error) {
	s, v := newAccountSearch(c), c.View
	if len(s.text)+len(s.enabled)+len(s.groups)+len(s.origins) == 0 {
		return nil, nil
	}

	return listing.FixedCondition(listing.Filter[fsm.User]{Has: func(u *fsm.User, _ string) bool {
		h := userHolder(v, u)
		if h.id == "" {
			return s.matches(h, s.finds(u.ID), nil)
		}

		return s.matches(h, s.finds(u.Name, u.FullName, u.Email) || v.Users.Matches(u, s.text),
			model.GroupNames(v, u.Groups))
	}}, ""), nil
}

func searchGroups(c *rest.Call) ([]listing.Condition[fsm.Group], error) {
	s, v := newAccountSearch(c), c.View

	return listing.FixedCondition(listing.Filter[fsm.Group]{Has: func(g *fsm.Group, _ string) bool {
		return s.matches(groupHolder(v, g), s.finds(g.Name) || v.Groups.Matches(g, s.text), nil)
	}}, ""), nil
}

func isCounterpart(g *fsm.Group) bool {
	return model.ServerOf(g.ID) != "" && fsm.IsBuiltInServerGroup(g.Name)
}

// matches judges a row. hasText says that the row itself has the text, and groups are its groups in the cluster.
func (s *accountSearch) matches(h *holder, hasText bool, groups []string) bool {
	if h.id != "" && s.admits(fsm.OriginCluster, h.enabled) && s.hasGroup(groups) && (hasText || s.finds(groups...)) {
		return true
	}

	return slices.ContainsFunc(h.objects(), func(m *fsm.RemoteObject) bool {
		if !s.admits(m.Server, m.Facts.Enabled) {
			return false
		}

		groups = append(groups[:0], m.Facts.Groups...)
		for _, name := range m.Facts.Groups {
			groups = append(groups, s.rows.of(s.view, m.Server, name))
		}

		return s.hasGroup(groups) &&
			(hasText || s.finds(m.Name, m.Facts.Comment) || s.finds(groups...) || s.finds(m.Facts.Roles...)) &&
			model.IsListed(s.view, m)
	})
}

func (s *accountSearch) admits(origin string, enabled bool) bool {
	return (s.origins == nil || slices.Contains(s.origins, origin)) &&
		(s.enabled == nil || slices.Contains(s.enabled, strconv.FormatBool(enabled)))
}

func (s *accountSearch) hasGroup(names []string) bool {
	isWanted := func(name string) bool { return slices.Contains(s.groups, fsm.FoldName(name)) }
	return s.groups == nil || slices.ContainsFunc(names, isWanted)
}

// finds reports whether one of the texts matches, regardless of case and accents.
func (s *accountSearch) finds(texts ...string) bool {
	return s.text == "" || slices.ContainsFunc(texts, func(text string) bool { return hasInOrder(text, s.parts) })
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
