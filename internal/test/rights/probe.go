package rights

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
)

// Caller sends a request to a server with one person's name and password.
type Caller func(method, path, body string) (status int, answer []byte, err error)

// The abilities, apart from those of [See].
const (
	LogIn  = "log in"
	Watch  = "watch"
	Start  = "start backups"
	Edit   = "edit"
	Manage = "manage access"
)

// See returns the ability to see a client.
func See(client string) string { return "see " + client }

// attempts change nothing: the server checks the right first, and then finds no object in the request.
var attempts = []struct{ ability, method, path, body string }{
	{Watch, http.MethodGet, "/sep/api/roles/1", ""},
	{Start, http.MethodPost, "/sep/api/v2/backups/start", "[]"},
	{Edit, http.MethodPost, "/sep/api/v2/clients/update", "{}"},
	{Manage, http.MethodPost, "/sep/api/v2/groups/update", "{}"},
}

// Probe returns the sorted abilities of a person.
func Probe(call Caller) ([]string, error) {
	status, answer, err := call(http.MethodGet, "/sep/api/v2/clients", "")
	if err != nil || status == http.StatusUnauthorized {
		return nil, err
	}

	can := []string{LogIn}
	if status == http.StatusForbidden {
		return can, nil
	}

	var clients []struct{ Name string }
	if err := json.Unmarshal(answer, &clients); err != nil {
		return nil, fmt.Errorf("listing the clients: status %d: %w", status, err)
	}

	for _, c := range clients {
		can = append(can, See(c.Name))
	}

	for _, a := range attempts {
		switch status, _, err := call(a.method, a.path, a.body); {
		case err != nil:
			return nil, err
		case status == http.StatusOK || status == http.StatusBadRequest:
			can = append(can, a.ability)
		case status != http.StatusForbidden:
			return nil, fmt.Errorf("trying to %s: status %d", a.ability, status)
		}
	}

	slices.Sort(can)
	return can, nil
}
