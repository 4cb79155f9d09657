package simulation

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
)

// reuseClientName gives a list to a server's client, and then gives its name to machines that must not inherit it.
func reuseClientName(s *Simulation, r *choice.Source) error {
	if len(s.faults) > 0 {
		return errUnhealthy
	}
	if err := s.startServers(); err != nil {
		return err
	}

	home := pickServer(r, s.managedServers())
	other := s.otherServer(home)
	name := fmt.Sprintf("twin%03d", s.result.Steps)
	renamed := name + "-old"

	id, err := home.addClient(name)
	time.Sleep(syncTime)
	if err = errors.Join(err, s.command("acl", "set", "clients/"+home.Name+"/"+name, "--user", "admin")); err != nil {
		return errors.Join(err, home.deleteClient(id))
	}

	err = home.control(http.MethodPost, "api/clients/update", object{"id": id, "name": renamed}, nil)
	if r.OneIn(2, "waits") {
		time.Sleep(syncTime)
	}

	atHome, homeErr := home.addClient(name)
	elsewhere, otherErr := other.addClient(name)
	if err = errors.Join(err, homeErr, otherErr); err == nil {
		time.Sleep(syncTime)
		err = awaitPromise(Given, func() error { return s.checkOnlyList(name, home.Name+"/"+renamed) })
	}

	s.show("acl", "remove", "clients/"+home.Name+"/"+renamed)
	time.Sleep(syncTime)
	err = errors.Join(err, home.deleteClient(atHome), home.deleteClient(id), other.deleteClient(elsewhere))
	time.Sleep(syncTime)

	return err
}

func (one *server) addClient(name string) (id int64, err error) {
	var client struct{ ID int64 }
	err = one.control(http.MethodPost, "api/clients/create", object{"name": name}, &client)
	return client.ID, err
}

func (one *server) deleteClient(id int64) error {
	return one.control(http.MethodPost, "api/clients/delete", id, nil)
}

// checkOnlyList returns an error unless one client has a list among those whose names have a text.
func (s *Simulation) checkOnlyList(text, client string) error {
	lists, err := list[struct{ Object string }](s, "acls", "kind=clients")

	var covered []string
	for _, l := range lists {
		if strings.Contains(l.Object, text) {
			var shown struct{ Covers []string }
			err = errors.Join(err, s.get("acls/clients/"+url.PathEscape(l.Object), &shown))
			covered = append(covered, shown.Covers...)
		}
	}

	if !slices.Equal(covered, []string{client}) {
		return errors.Join(err, fmt.Errorf("lists cover %v, but only %s has got one", covered, client))
	}

	return err
}
