package rest

import (
	"net/http"
	"slices"
	"strings"

	"bcm/api/hiding"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Filter returns what access lists hide from the user in the view of the call.
func (c *Call) Filter() *hiding.Filter {
	if !c.filter.IsFor(c.View, c.User) {
		c.filter = hiding.For(c.View, c.User)
	}

	return c.filter
}

// Sees reports whether the access lists let the user see a row.
func (c *Call) Sees(row any) bool { return c.Filter().Sees(row) }

// IsSubjectToACLs reports whether an access list, a denial or a limit could hide anything from the user.
func (c *Call) IsSubjectToACLs() bool { return !c.Filter().IsExempt() || c.Access.Scope() != nil }

// MustSee returns an error if an access list of one of the objects doesn't include the user.
func (c *Call) MustSee(guards []fsm.ObjectRef) error { return c.MustSeeRow(hiding.Guards(guards)) }

// MustSeeRow returns an error if an access list hides a row from the user. If that happens later,
// while the call is still open, the call ends.
func (c *Call) MustSeeRow(row any) error {
	c.EndWhenHidden(row)

	return c.Filter().Check(row)
}

// pathNouns are the tables of the path parameters that may name a hidden object.
var pathNouns = map[string]string{
	"approval":    "approvals",
	"backup":      "backups",
	"certificate": "certificates",
	"client":      "clients",
	"job":         "jobs",
	"node":        "nodes",
	"repository":  "repositories",
	"schedule":    "schedules",
	"task":        "tasks",
	"token":       "tokens",
}

// checkPathVisible refuses a request whose path names a hidden object, whatever its handler does.
// It lets changes pass that the state machine refuses itself, so that the audit trail records the
// refusal.
func (c *Call) checkPathVisible() error {
	for _, p := range c.gin.Params {
		if c.Route.Method != http.MethodGet && p.Key != "node" && p.Key != "certificate" {
			continue
		}

		row := hiding.Find(c.View, pathNouns[p.Key], p.Value)
		if row == nil {
			continue
		}
		if err := c.MustSeeRow(row); err != nil {
			return err
		}
	}

	return c.checkNamesInScope()
}

// checkNamesInScope refuses the names of other clients and unknown names alike, before anything else can tell
// a limited user which of them exist.
func (c *Call) checkNamesInScope() error {
	if c.Access.Scope() == nil {
		return nil
	}

	for _, noun := range []string{"client", "task", "schedule", "repository", "node"} {
		refs := c.Query[noun]
		if noun == "node" || c.Route.Method == http.MethodGet {
			refs = append(slices.Clip(refs), c.PathParam(noun))
		}

		if slices.ContainsFunc(refs, func(ref string) bool { return ref != "" && !c.SeesNamed(noun, ref) }) {
			return fsm.OutOfScope(c.User)
		}
	}

	return nil
}

// SeesNamed reports whether the user sees an object of the cluster or of a server with an id or a name.
func (c *Call) SeesNamed(noun, ref string) bool {
	if row := hiding.Find(c.View, pathNouns[noun], ref); row != nil {
		return c.Sees(row)
	}

	if m := model.FindQualified(c.View, fsm.RemoteKind(noun), ref); m != nil {
		return c.Sees(m)
	}

	for m := range sesamsync.RemoteObjectsNamed(c.View.Tables, fsm.RemoteKind(noun), ref) {
		if c.Sees(m) {
			return true
		}
	}

	return false
}

// redacted removes the names of hidden objects from an error, except those in the request.
func (c *Call) redacted(err error) error {
	if c.User == nil || c.View == nil {
		return err
	}

	return c.Filter().RedactError(err, c.RequestText())
}

// RequestText returns the parts of the request in which the user can name objects.
func (c *Call) RequestText() string {
	parts := []string{string(c.body)}
	for _, p := range c.gin.Params {
		parts = append(parts, p.Value)
	}

	for _, values := range c.Query {
		parts = append(parts, values...)
	}

	return strings.Join(parts, "\n")
}

// FindVisible returns the row that the request path names. It returns an error if an access list
// hides the row from the user.
func FindVisible[T any](c *Call, t table.Table[T], noun string) (*T, error) {
	row, err := Find(t, noun, c.PathParam(noun))
	if err != nil {
		return nil, err
	}

	return row, c.MustSeeRow(row)
}

// Visible returns the rows with the given ids, except those that access lists hide from the
// user.
func Visible[T any](c *Call, t table.Table[T], ids []string) (rows []*T) {
	for _, id := range ids {
		row, ok := t.Get(id)
		if ok && c.Sees(row) {
			rows = append(rows, row)
		}
	}

	return rows
}

// VisibleOnly returns a filter that removes the rows that access lists hide from the user.
func VisibleOnly[T any](c *Call) []listing.Condition[T] {
	if !c.IsSubjectToACLs() {
		return nil
	}

	passes := c.Filter().Sees
	if listing.SearchText(c.Query) != "" {
		passes = c.Filter().SeesInSearch
	}

	return listing.FixedCondition(listing.Filter[T]{Has: func(row *T, _ string) bool { return passes(row) }}, "")
}

// visibleMatches returns a filter that keeps a search from matching a hidden command or its output, which would reveal
// it letter by letter.
func (n Noun[T, D]) visibleMatches(c *Call) []listing.Condition[T] {
	q := listing.SearchText(c.Query)
	if q == "" || n.HideCommands == nil || c.Filter().SeesCommands() {
		return nil
	}

	matches := listing.Bool("visible", "", func(row *T) bool {
		shown := *row
		return !n.HideCommands(c.Filter(), &shown) || n.Table(c.View).Matches(&shown, q)
	})

	return listing.FixedCondition(matches, "true")
}
