package sesamsim

import (
	"net/http"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// schema describes the accounts in the server's own database. Their calls aren't documented: these
// follow the uniform pattern, and --users=false removes them. Passwords are never returned.
func (u users) schema() *table.Schema {
	return &table.Schema{
		Name:   "users",
		Key:    "id",
		Label:  "name",
		Unique: []string{"name"},
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 255,
			},
			{
				Name:    "enabled",
				Kind:    table.Boolean,
				Default: true,
			},
			{
				Name:     "groups",
				Kind:     table.IDs,
				RefersTo: "groups",
				Default:  []int64{},
			},
			{Name: "usercomment"},
			{Name: "password", Hidden: true},
			{
				Name:     "hash",
				Hidden:   true,
				ReadOnly: true,
			},
			{
				Name:     "locked",
				Kind:     table.Boolean,
				Hidden:   true,
				ReadOnly: true,
			},
			{
				Name:     "made",
				Kind:     table.Integer,
				Hidden:   true,
				ReadOnly: true,
			},
		},
		CheckPredefined: func(before, after table.Row) error {
			usable := after["name"] == before["name"] && after.Bool("enabled")
			if before.Text("name") == u.Admin && !usable {
				return apierror.NotEditable("users", before.Text("name"))
			}
			return nil
		},
		Check: u.check,
	}
}

// check replaces the password by its hash.
func (u users) check(t *table.Tx, before, r table.Row) error {
	if before == nil {
		r["made"] = t.Now.UnixNano()
	}
	if r["groups"] == nil {
		r["groups"] = []int64{}
	}
	if r["enabled"] == nil {
		r["enabled"] = false
	}

	password := r.Text("password")
	r["password"] = nil
	if password == "" {
		return nil
	}

	if u.ComplexPasswords && !access.IsComplex(password) {
		return &apierror.Error{
			Status:  http.StatusBadRequest,
			Key:     "password.policy",
			Kind:    "PASSWORD_POLICY",
			Message: "the password needs at least 8 characters with lower case, upper case and a digit",
		}
	}

	hash, err := access.HashPassword(password)
	if err != nil {
		return err
	}

	r["hash"] = hash
	return nil
}

func (u users) routes(d *table.Schema, accounts *access.Accounts) []api.Route {
	reset := func(c *api.Call) (any, error) { return resetPassword(c, d, accounts) }

	return append(
		api.StandardRoutes(d, access.Monitor, access.ManageAccess),
		api.Post(api.V2+"users/{id}/resetPassword", access.ManageAccess, reset),
	)
}

// resetPassword sets a random password for a user, given by id or name, returns it, and unlocks
// the account.
func resetPassword(c *api.Call, d *table.Schema, accounts *access.Accounts) (any, error) {
	password := access.RandomPassword()
	return c.Change(func(t *table.Tx) (any, error) {
		var r table.Row
		if id, ok := table.AsInt(c.Params[0]); ok {
			r = t.ByID(d.Name, id)
		}
		if r == nil {
			r = t.Named(d.Name, c.Params[0])
		}
		if r == nil {
			return nil, apierror.NotFound(d.Name, c.Params[0])
		}

		after := r.Clone()
		after["password"], after["locked"] = password, nil
		accounts.ResetFailures(r.Text("name"))

		return password, t.Store(d, r, after)
	})
}
