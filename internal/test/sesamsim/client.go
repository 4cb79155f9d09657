package sesamsim

import (
	"strings"

	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// clients returns the schema of the machines that are backed up; client 0 is the server itself.
func clients() *table.Schema {
	return &table.Schema{
		Name:      "clients",
		Key:       "id",
		Label:     "name",
		ACLOrigin: "Clients",
		Unique:    []string{"name"},
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 255,
			},
			{
				Name:     "location",
				Aliases:  []string{"locationId"},
				Kind:     table.Ref,
				RefersTo: "locations",
				Default:  int64(0),
			},
			{Name: "accessMode", Default: "SMSSH"},
			{
				Name:    "accessState",
				Kind:    table.Integer,
				Default: int64(0),
			},
			{
				Name:    "permit",
				Kind:    table.Boolean,
				Default: true,
			},
			{
				Name:      "operSystem",
				Kind:      table.Object,
				Shorthand: "name",
			},
			{Name: "vmServerType"},
			{Name: "vmName"},
			{Name: "accessOptions"},
			{Name: "macAddress"},
			{Name: "usercomment"},
			{
				Name:     "refusesServer",
				Kind:     table.Boolean,
				Hidden:   true,
				ReadOnly: true,
			},
		},
		IgnoredFilters: []string{"queryMode"},
		CheckPredefined: func(before, after table.Row) error {
			keepsName := after != nil && after["name"] == before["name"]
			if before.Int("id") == 0 && !keepsName {
				return apierror.NotEditable("clients", before.Text("name"))
			}
			return nil
		},
		Check: func(_ *table.Tx, _, r table.Row) error {
			if r["location"] == nil {
				r["location"] = int64(0)
			}
			return nil
		},
		Match: clientMatch,
	}
}

// clientMatch handles the filter that selects the client of a saveset.
func clientMatch(t *table.Tx, r table.Row, name string, want any) (known, ok bool, err error) {
	if !strings.EqualFold(name, "matchWithSavesetID") {
		return false, false, nil
	}

	id, isText := table.AsText(want)
	if !isText {
		return true, false, apierror.BadRequest("%s: %s has the wrong type", name, table.Abbreviate(want))
	}

	b := t.Get("backups", id)
	if id == "*" || id == "" {
		return true, true, nil
	}

	c, _ := b["client"].(map[string]any)
	n, hasID := table.AsInt(c["id"])
	return true, b != nil && hasID && n == r.Int("id"), nil
}

// SetHostRefusal makes the host of a client refuse or admit the server. Admitting has the effect
// of "sm_setup set_client" on a real host.
func (s *Server) SetHostRefusal(client string, refuses bool) error {
	return s.DB.Change(s.Now(), func(t *table.Tx) error { return setHostRefusal(t, client, refuses) })
}

func setHostRefusal(t *table.Tx, client string, refuses bool) error {
	r := t.Named("clients", client).Clone()
	if r == nil {
		return apierror.NotFound("clients", client)
	}

	r["refusesServer"] = refuses
	t.Put(t.Schema("clients"), r)
	return nil
}
