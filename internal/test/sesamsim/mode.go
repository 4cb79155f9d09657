package sesamsim

import (
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// The cluster mode isn't part of SEP sesam. It stands for an add-on on the customer's server
// and is therefore outside of /sep/api.

// settings returns the schema of the server's settings.
func settings() *table.Schema {
	return &table.Schema{
		Name:   "settings",
		Key:    "name",
		Fields: []table.Field{{Name: "name"}, {Name: "value"}},
	}
}

func modeRoutes() []api.Route {
	const path = "/bcm-ext/v1/cluster-mode"
	return []api.Route{
		api.Get(path, access.Monitor, getMode),
		api.Post(path, access.ManageAccess, setMode),
	}
}

func getMode(c *api.Call) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		return map[string]any{"mode": t.Get("settings", "cluster-mode")["value"]}, nil
	})
}

func setMode(c *api.Call) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}

	m := body["mode"]
	if m != "standalone" && m != "managed" {
		return nil, apierror.BadRequest("mode must be standalone or managed")
	}

	return c.Change(func(t *table.Tx) (any, error) {
		d := t.Schema("settings")
		r := t.Get(d.Name, "cluster-mode").Clone()
		r["value"] = body["mode"]
		t.Put(d, r)
		return map[string]any{"mode": r["value"]}, nil
	})
}
