package sesamsim

import (
	"encoding/json"
	"regexp"

	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// acls returns the schema of access lists. The object "-1" stands for all objects of an origin.
// Only superusers may edit access lists.
func acls() *table.Schema {
	// Only the letter f is known, as the permission for everything.
	permission := regexp.MustCompile(`^[A-Za-z-]{1,8}$`)
	return &table.Schema{
		Name:   "acls",
		Key:    "id",
		Unique: []string{"object", "origin"},
		Fields: []table.Field{
			{Name: "object", Required: true},
			{
				Name:      "origin",
				Required:  true,
				MaxLength: 255,
			},
			{
				Name:    "value",
				Kind:    table.Anything,
				Default: "[]",
			},
		},
		Check: func(_ *table.Tx, before, r table.Row) error {
			if before != nil && before["value"] == r["value"] {
				return nil
			}
			return checkACL(r, permission)
		},
	}
}

// checkACL validates the value: a JSON list of entries in a string. A plain list is converted
// to a string. Unknown members of entries are kept.
func checkACL(r table.Row, permission *regexp.Regexp) error {
	if l, ok := r["value"].([]any); ok {
		b, err := api.JSON(l)
		if err != nil {
			return apierror.BadRequest("acls: value: %v", err)
		}
		r["value"] = string(b)
	}

	s, ok := r["value"].(string)
	if !ok {
		return apierror.BadRequest("acls: value must be a list of entries, as a string")
	}

	var l []struct {
		ID          json.Number    `json:"id"`
		Permissions map[string]any `json:"permissions"`
	}

	err := json.Unmarshal([]byte(s), &l)
	if err != nil || l == nil {
		return apierror.BadRequest("acls: value is not a list of entries")
	}

	for _, e := range l {
		if _, err := e.ID.Int64(); err != nil {
			return apierror.BadRequest("acls: an entry has no id")
		}

		for _, side := range []string{"allow", "deny"} {
			p, isString := e.Permissions[side].(string)
			valid := isString && permission.MatchString(p)
			if e.Permissions[side] != nil && !valid {
				return apierror.BadRequest("acls: %s is not a permission", table.Abbreviate(e.Permissions[side]))
			}
		}
	}

	return nil
}
