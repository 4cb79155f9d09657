package api

import (
	"net/http"
	"strings"

	"bcm/api/hiding"
	"bcm/api/listing"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
)

// filter returns what access lists hide from the user in the view of the call.
func (c *call) filter() *hiding.Filter {
	if !c.hides.Is(c.view, c.user) {
		c.hides = hiding.For(c.view, c.user)
	}

	return c.hides
}

// sees reports whether the access lists let the user see a row.
func (c *call) sees(row any) bool { return c.filter().Sees(row) }

// barrable reports whether an access list could hide anything from the user.
func (c *call) barrable() bool { return c.view.ACLs.Len() > 0 && c.access.Rank < access.Unbarred }

// mustSee returns an error if an access list of one of the objects doesn't include the user.
func (c *call) mustSee(guards []audit.Object) error { return c.mustSeeRow(hiding.Guards(guards)) }

// mustSeeRow returns an error if an access list hides a row from the user. If that happens later,
// while the call is still open, the call ends.
func (c *call) mustSeeRow(row any) error {
	c.whileSeen(row)

	return c.filter().Check(row)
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

// checkPath refuses a request whose path names a hidden object, whatever its handler does. It
// leaves changes to the state where that can refuse them, because the audit trail then records them.
func (c *call) checkPath() error {
	for _, p := range c.gin.Params {
		if c.route.Method != http.MethodGet && p.Key != "node" && p.Key != "certificate" {
			continue
		}

		row := hiding.Find(c.view, pathNouns[p.Key], p.Value)
		if row == nil {
			continue
		}
		if err := c.mustSeeRow(row); err != nil {
			return err
		}
	}

	return nil
}

// redacted removes the names of hidden objects from an error, except those in the request.
func (c *call) redacted(err error) error {
	if c == nil || c.user == nil || c.view == nil {
		return err
	}

	return c.filter().RedactError(err, c.requestText())
}

// requestText returns the parts of the request in which the user can name objects.
func (c *call) requestText() string {
	parts := []string{string(c.body)}
	for _, p := range c.gin.Params {
		parts = append(parts, p.Value)
	}
	for _, values := range c.query {
		parts = append(parts, values...)
	}

	return strings.Join(parts, "\n")
}

// seen returns the row that the request path names. It returns an error if an access list hides
// the row from the user.
func seen[T any](c *call, t fsm.Table[T], noun string) (*T, error) {
	row, err := find(t, noun, c.param(noun))
	if err != nil {
		return nil, err
	}

	return row, c.mustSeeRow(row)
}

// visible returns the rows with the given ids, except those that access lists hide from the
// user.
func visible[T any](c *call, t fsm.Table[T], ids []string) (rows []*T) {
	for _, id := range ids {
		if row, ok := t.Get(id); ok && c.sees(row) {
			rows = append(rows, row)
		}
	}

	return rows
}

// unhidden returns a filter that removes the rows that access lists hide from the user.
func unhidden[T any](c *call) []listing.Condition[T] {
	if !c.barrable() {
		return nil
	}

	passes := c.filter().Sees
	if c.query.Get("q") != "" {
		passes = c.filter().Finds
	}

	return listing.Only(listing.Filter[T]{Has: func(row *T, _ string) bool { return passes(row) }}, "")
}

// reportOf returns the job in the path, if the user may read its log.
func reportOf(c *call) (*catalog.Job, error) {
	j, err := jobOf(c, "")
	if err != nil {
		return nil, err
	}

	return j, c.mustSeeRow(hiding.ReportOf(c.view, j))
}
