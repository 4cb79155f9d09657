package api

import (
	"net/http"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// Call is a request that is being handled.
type Call struct {
	Request *http.Request // its body has been read
	Params  []string      // of the path
	User    access.Identity
	body    []byte
	dates   table.DatePattern // date format requested by the client; empty for milliseconds
	handler *Handler
}

// ShowVisible returns those rows that the user may see, as in responses.
func (c *Call) ShowVisible(t *table.Tx, d *table.Schema, rows []table.Row) []any {
	out := make([]any, 0, len(rows))
	for _, r := range rows {
		if c.User.CanSee(t, d, r) {
			out = append(out, t.Show(d, r))
		}
	}

	return out
}

// List returns all rows that the user may see.
func (c *Call) List(d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) { return c.ShowVisible(t, d, t.All(d.Name)), nil })
}

// Find returns the rows that match the filter in the body.
func (c *Call) Find(d *table.Schema) (any, error) {
	filter, err := c.BodyObject()
	if err != nil {
		return nil, err
	}

	return c.View(func(t *table.Tx) (any, error) {
		rows, err := t.Find(d, filter)
		if err != nil {
			return nil, err
		}
		return c.ShowVisible(t, d, rows), nil
	})
}

// Get returns one row. If it doesn't exist or the user may not see it, the response is usually null.
func (c *Call) Get(d *table.Schema, key string) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		r, err := t.ResolveClientKey(d, key)
		switch {
		case err != nil:
			return nil, err
		case r != nil && c.User.CanSee(t, d, r):
			return t.Show(d, r), nil
		case c.handler.GeneralErrors && d.Name != "locations": // null is proven only for these
			return nil, apierror.NotFound(d.Name, key)
		}

		return nil, nil
	})
}

// RowFromPath returns the row whose key is the first parameter of the path, and an error if there
// is none.
func (c *Call) RowFromPath(t *table.Tx, d *table.Schema) (table.Row, error) {
	r, err := t.ResolveClientKey(d, c.Params[0])
	if err == nil && r == nil {
		err = apierror.NotFound(d.Name, c.Params[0])
	}
	return r, err
}

// Create stores the object in the body.
func (c *Call) Create(d *table.Schema) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}
	return c.CreateFrom(d, body)
}

// CreateFrom stores a new object.
func (c *Call) CreateFrom(d *table.Schema, body map[string]any) (any, error) {
	return c.Change(func(t *table.Tx) (any, error) {
		r, err := t.Create(d, body)
		if err != nil {
			return nil, err
		}
		return t.Show(d, r), nil
	})
}

// Update changes an object by the members in the body.
func (c *Call) Update(d *table.Schema) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}
	return c.UpdateFrom(d, body)
}

// UpdateFrom changes an object if the user may see it.
func (c *Call) UpdateFrom(d *table.Schema, body map[string]any) (any, error) {
	return c.Change(func(t *table.Tx) (any, error) {
		r, err := t.Update(d, body)
		if err != nil {
			return nil, err
		}
		if !c.User.CanSee(t, d, r) {
			return nil, apierror.Forbidden("an access list forbids this")
		}

		return t.Show(d, r), nil
	})
}

// Remove deletes the row that the body identifies, by its key or as an object, and
// returns the key.
func (c *Call) Remove(d *table.Schema) (any, error) {
	object, err := c.BodyObject()
	if err == nil && len(object) > 0 {
		return c.remove(d, func(t *table.Tx) (table.Row, error) { return t.Identify(d, d.Unwrap(object)) })
	}

	key, err := c.BareKey(d.Key, d.Key == "id")
	if err != nil {
		return nil, err
	}

	return c.RemoveKey(d, key)
}

// RemoveKey deletes the row with a key, and returns the key.
func (c *Call) RemoveKey(d *table.Schema, key string) (any, error) {
	return c.remove(d, func(t *table.Tx) (table.Row, error) {
		r, err := t.ResolveClientKey(d, key)
		if err == nil && r == nil {
			err = apierror.NotFound(d.Name, key)
		}
		return r, err
	})
}

// remove deletes the row that find returns if the user may see it, and returns its key.
func (c *Call) remove(d *table.Schema, find func(*table.Tx) (table.Row, error)) (any, error) {
	return c.Change(func(t *table.Tx) (any, error) {
		r, err := find(t)
		if err != nil {
			return nil, err
		}
		if !c.User.CanSee(t, d, r) {
			return nil, apierror.Forbidden("an access list forbids this")
		}

		return r[d.Key], t.Remove(d, r)
	})
}

// View reads the data and returns the result of fn.
func (c *Call) View(fn func(*table.Tx) (any, error)) (out any, err error) {
	err = c.handler.DB.View(c.handler.Now(), func(t *table.Tx) (err error) {
		t.Dates, t.Zone = c.dates, c.handler.Zone
		t.Remote = c.handler.Remote
		out, err = fn(t)
		return err
	})

	return out, err
}

// Change changes the data and returns the result of fn. If fn fails, nothing changes.
func (c *Call) Change(fn func(*table.Tx) (any, error)) (out any, err error) {
	err = c.handler.DB.Change(c.handler.Now(), func(t *table.Tx) (err error) {
		t.Dates, t.Zone = c.dates, c.handler.Zone
		t.Remote = c.handler.Remote
		out, err = fn(t)
		return err
	})

	return out, err
}
