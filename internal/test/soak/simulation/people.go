package simulation

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/rights"
	"bcm/internal/test/soak/choice"
)

// account is made by the administrator of a server. Another server has a namesake with other rights.
type account struct {
	server         *server
	name, password string
	mayNot         []string // abilities that no person has given it
	isUsers        bool     // it was imported or paired, so the user's passwords may open it
}

const (
	namesakePrefix = "mueller"
	deniedClient   = "client1" // the grid has one of that name, whose access list reaches the servers
	deniedClientID = "900"
	syncTime       = 12 * time.Second // for two reads of a server
)

// changePeople adds namesakes now and then, and does some things with one of their accounts.
func changePeople(s *Simulation, r *choice.Source) error {
	err := s.startServers()
	if err == nil && (r.OneIn(1+len(s.accounts), "namesakes") || len(s.accounts) == 0) {
		err = s.addNamesakes(r)
	}
	if err != nil {
		return err
	}

	changes := map[string]func(*account) error{
		"take-over":    s.takeOverFor,
		"link":         s.pairAccount,
		"leave":        s.leaveAccount,
		"disable":      s.disableOnServer,
		"rename-group": s.renameGroupOf,
		"restrict":     s.restrictClientTo,
		"password":     func(a *account) error { return s.setImportedPassword(a.name) },
	}

	a := choice.Nth(r, "account", s.accounts)
	for range 4 {
		name := choice.Of(r, "do", slices.Sorted(maps.Keys(changes))...)
		err := changes[name](a)
		delete(changes, name)

		if err != nil {
			s.note("not possible: %v", err)
		}

		time.Sleep(syncTime)
		if f := findingOf(errors.Join(err, s.judgeRights())); f != nil {
			return f
		}
	}

	return nil
}

// addNamesakes gives the managed servers accounts of one name. Only one of them is an administrator.
func (s *Simulation) addNamesakes(r *choice.Source) error {
	name := fmt.Sprintf("%s%03d", namesakePrefix, s.result.Steps)
	for _, i := range r.Noise.Perm(len(s.servers)) {
		one := s.servers[i]
		if !one.managed {
			continue
		}

		a := &account{server: one, name: name, password: "of " + name + " on " + one.Name}
		a.mayNot = []string{rights.Manage, rights.See(deniedClient)}

		role := "All"
		if i > 0 {
			role, a.mayNot = "ReadOnly", append(a.mayNot, rights.Edit, rights.Start)
		}

		if err := a.create(role); err != nil {
			return err
		}

		s.accounts = append(s.accounts, a)
		if err := s.takeOverFor(a); err != nil {
			return err
		}
		time.Sleep(syncTime)
	}

	return nil
}

func (a *account) group() string { return a.server.Name + "-" + a.name }

// create makes the account with a group that a list denies.
func (a *account) create(role string) error {
	post := func(path string, in object, out any) error {
		return a.server.control(http.MethodPost, "api/"+path, in, out)
	}

	var group struct{ ID int64 }
	var lists []object
	err := errors.Join(post("groups/create", object{"name": a.group(), "rolesList": []string{role}}, &group),
		post("acls/find", object{"object": deniedClientID}, &lists))
	if err != nil {
		return err
	}

	denial := fmt.Sprintf(`[{"id":%d,"type":"GROUP","permissions":{"deny":"f---"}}`, group.ID)
	if len(lists) == 0 { // the list comes first, or the cluster could create it meanwhile
		err = errors.Join(
			post("acls/create", object{"object": deniedClientID, "origin": "Clients", "value": denial + "]"}, nil),
			post("clients/create", object{"id": deniedClientID, "name": deniedClient}, nil))
	} else {
		value := strings.Replace(fmt.Sprint(lists[0]["value"]), "[", denial+",", 1)
		err = post("acls/update", object{"id": lists[0]["id"], "value": value}, nil)
	}

	return errors.Join(err,
		post("users/create", object{"name": a.name, "password": a.password, "groups": []int64{group.ID}}, nil))
}

func (s *Simulation) takeOverFor(a *account) error {
	return s.command("node", "mode", a.server.Name, "managed", "--take-over")
}

func (s *Simulation) pairAccount(a *account) error {
	a.isUsers = true // a request that fails may have arrived
	return s.command("server", "sync", "resolve", "user", a.name, "--link", a.server.Name)
}

func (s *Simulation) leaveAccount(a *account) error {
	return s.command("server", "sync", "resolve", "user", a.name, "--local", a.server.Name)
}

// disableOnServer leaves an account alone that the cluster has disabled, because a take-over may undo that.
func (s *Simulation) disableOnServer(a *account) error {
	var shown shownUser
	if err := a.server.control(http.MethodGet, "api/users/"+a.name, nil, &shown); !shown.Enabled {
		return errors.Join(err, errNothing)
	}

	s.note("disabling %s on %s", a.name, a.server.Name)
	err := a.server.control(http.MethodPost, "api/users/update", object{"name": a.name, "enabled": false}, nil)
	if err == nil {
		a.mayNot = append(a.mayNot, rights.LogIn)
	}

	return err
}

func (s *Simulation) renameGroupOf(a *account) error {
	groups, err := list[named](s, "groups", "q="+a.group())
	if len(groups) == 0 {
		return errors.Join(err, errNothing)
	}

	return s.patch("groups/"+groups[0].ID, object{"name": fmt.Sprint(a.group(), "-", s.result.Steps)})
}

// restrictClientTo gives no access, because the denials win on these servers.
func (s *Simulation) restrictClientTo(a *account) error {
	return s.command("acl", "set", "clients/"+deniedClient, "--user", a.name, "--user", "admin")
}

// setImportedPassword lets a user open the account from which she was imported.
func (s *Simulation) setImportedPassword(name string) error {
	var user struct {
		Origin string
		Groups []string
	}
	if err := s.get("users/"+name+"?consistent=true", &user); err != nil {
		return err
	}

	for _, a := range s.accounts {
		a.isUsers = a.isUsers || a.name == name && a.server.Name == user.Origin
	}

	err := s.patch("users/"+name, object{"password": password})
	if err == nil && len(user.Groups) > 0 {
		return Given.broken("the imported user %s has the groups %v in the grid", name, user.Groups)
	}

	return err
}

// judgeRights tries both passwords on each account: its own, and that of the user with its name.
func (s *Simulation) judgeRights() error {
	for _, a := range s.accounts {
		if s.isDisturbed(a.server) {
			continue
		}

		for _, secret := range []string{a.password, password} {
			can, err := rights.Probe(a.server.as(a.name, secret))
			if err != nil {
				s.note("trying %s on %s: %v", a.name, a.server.Name, err)
			}

			for _, ability := range can {
				if slices.Contains(a.mayNot, ability) || secret == password && !a.isUsers {
					return Given.broken("%s can %s on %s with the password %q", a.name, ability, a.server.Name, secret)
				}
			}
		}
	}

	return nil
}

// resolveConflicts keeps the users of the grid on all servers, and leaves other objects to their servers.
func (s *Simulation) resolveConflicts() error {
	var page struct {
		Items []struct {
			Kind, Name string
			Sides      []struct {
				Origin, Held string
				Decisions    []string
			}
		}
	}

	err := s.get("sync/conflicts?consistent=true", &page)
	for _, c := range page.Items {
		for _, side := range c.Sides {
			switch isOurs := hasWord(gridUsers, c.Name); {
			case side.Origin == "cluster":
			case isOurs && side.Held == "unlinked": // an older state doesn't know the account
				s.show("server", "sync", "resolve", c.Kind, c.Name, "--link", side.Origin)
				enabled := []object{{"server": side.Origin, "enabled": true}}
				err = errors.Join(err, s.patch("users/"+c.Name, object{"accounts": enabled}))
			case isOurs:
				s.show("server", "sync", "resolve", c.Kind, c.Name, "--take", "cluster")
			case slices.Contains(side.Decisions, "local"):
				s.show("server", "sync", "resolve", c.Kind, c.Name, "--local", side.Origin)
			default:
				s.show("server", "sync", "resolve", c.Kind, c.Name, "--take", side.Origin)
			}
		}
	}

	return err
}
