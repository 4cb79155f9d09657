package simulation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/rights"
	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

type shownUser struct {
	Name    string
	Enabled bool
}

// server is a SEP sesam server, whose tasks run each night.
type server struct {
	*world.Machine
	tasks   int
	managed bool
	flags   string

	fingerprint [sha256.Size]byte
	hasImage    bool

	savesets   []saveset // at the last look
	lacksTasks bool      // it has lost data, and the operator has not yet brought all tasks back
}

var serverKinds = []server{
	{tasks: 2, managed: true, flags: "--nights 3 --timezone Europe/Berlin"},
	{tasks: 5, flags: "--nights 1 --timezone America/Chicago --strict"},
	{tasks: 1, managed: true, flags: "--nights 9 --timezone Asia/Kolkata --release 5.1 --cluster-mode=false"},
}

// startServers starts the SEP sesam servers when a step first needs them, and adds them to the grid.
func (s *Simulation) startServers() (err error) {
	for _, one := range serverKinds[len(s.servers):] {
		if one.Machine, err = s.world.Add(fmt.Sprint("sesam", len(s.servers)+1), world.SesamServer, false); err != nil {
			return err
		}
		if one.fingerprint, err = one.GiveCertificate(); err != nil {
			return err
		}

		const common = " --control --catch-up --keep-savesets=false"
		one.Flags = strings.Fields(fmt.Sprint(one.flags, common, " --tasks ", one.tasks))
		one.Start()
		s.servers = append(s.servers, &one)
	}

	for _, one := range s.servers {
		err = errors.Join(err, s.addServer(one))
	}

	return err
}

// addServer adds a server in its mode, unless the grid has it so.
func (s *Simulation) addServer(one *server) error {
	known, err := list[struct {
		Mode string `json:"cluster_mode"`
	}](s, "nodes", "q="+one.Name)
	if err == nil && len(known) == 0 {
		err = await(20*time.Second, func() error {
			return s.post("nodes", object{
				"name":        one.Name,
				"roles":       []world.Role{world.SesamServer},
				"address":     one.url(),
				"user":        "Administrator",
				"password":    "sesam",
				"fingerprint": fmt.Sprintf("%x", one.fingerprint),
			})
		})
	}
	if err != nil || !one.managed || len(known) > 0 && known[0].Mode == "managed" {
		return err
	}

	return await(20*time.Second, func() error { // the cluster must have read the server's users
		return s.patch("nodes/"+one.Name, object{"cluster_mode": "managed", "take_over": true})
	})
}

func (one *server) url() string { return "https://" + one.Address + ":11401" }

// changeUser adds, disables, enables or removes a user, or changes a password.
func changeUser(s *Simulation, r *choice.Source) error {
	if err := s.startServers(); err != nil {
		return err
	}

	name := choice.Of(r, "user", "ada", "bob")
	switch users, err := list[shownUser](s, "users", "q="+name); {
	case err != nil:
		return err
	case !slices.ContainsFunc(users, func(u shownUser) bool { return u.Name == name }): // an id may have the name in it
		user := object{"name": name, "password": password, "groups": []string{"Operators"}}
		return errors.Join(s.post("users", user), s.setPassword(name))
	}

	switch choice.Of(r, "change", "remove", "user", "group", "password", "password") {
	case "remove":
		return s.remove("users/" + name)
	case "user":
		return s.patch("users/"+name, object{"enabled": r.OneIn(2, "enabled")})
	case "group": // the server must get in step again; the users' logins don't depend on this group
		return s.patch("groups/backup-users", object{"enabled": r.OneIn(2, "enabled")})
	}

	return s.setPassword(name)
}

func (s *Simulation) setPassword(user string) error {
	delete(s.passwords, user) // a request that fails may have arrived

	next := fmt.Sprint("password of ", time.Now().UnixMilli())
	all := []object{{"server": "*"}} // after an older state, the user may have been imported from one server
	err := s.patch("users/"+user, object{"password": next, "servers": all})
	if err == nil {
		s.passwords[user] = next
	}

	return err
}

// gridUsers are made in the grid, and belong to all servers.
const gridUsers = "admin ada bob"

// resendPasswords sets the passwords of all users again.
func (s *Simulation) resendPasswords() error {
	users, err := list[shownUser](s, "users")
	for _, u := range users {
		if hasWord(gridUsers, u.Name) {
			err = errors.Join(err, s.setPassword(u.Name))
		} else if strings.HasPrefix(u.Name, namesakePrefix) {
			err = errors.Join(err, s.setImportedPassword(u.Name))
		}
	}

	return err
}

// judgeServers checks what the grid says about the logins and the clients of each server.
func (s *Simulation) judgeServers() error {
	return awaitPromise(True, func() (err error) {
		for _, one := range s.servers {
			err = errors.Join(err, s.checkLogins(one), s.checkProtected(one))
		}
		return err
	})
}

// checkLogins checks that a server that is in step accepts the logins that the cluster allows.
func (s *Simulation) checkLogins(one *server) error {
	status, _ := list[named](s, "sync", "q="+one.Name) // without a leader, nothing is promised
	users, err := list[shownUser](s, "users")
	if err != nil || len(status) == 0 || status[0].Status != "in-step" {
		return nil //nolint:nilerr // as above
	}

	for name, password := range s.passwords {
		allowed := slices.Contains(users, shownUser{name, true})
		err := one.call(http.MethodPost, "/sep/api/v2/auth/login", object{"username": name, "secret": password}, nil)
		if allowed != (err == nil) {
			return fmt.Errorf("%s is in step; %s may log in: %v, but gets %w", one.Name, name, allowed, err)
		}
	}

	return nil
}

const controlPath = "/sesamsim/v1/"

// control sends a request to the simulator itself, which may still be starting.
func (one *server) control(method, path string, in, out any) error {
	return await(20*time.Second, func() error { return one.call(method, controlPath+path, in, out) })
}

func (one *server) call(method, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}

	status, answer, err := one.as("Administrator", "sesam")(method, path, string(body))
	if status != http.StatusOK {
		return cmp.Or(err, fmt.Errorf("status %d: %s", status, answer))
	}

	return errors.Join(err, json.Unmarshal(answer, &out))
}

// as returns a caller with a person's name and password.
func (one *server) as(name, secret string) rights.Caller {
	return func(method, path, body string) (int, []byte, error) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()

		request, err := http.NewRequestWithContext(ctx, method, one.url()+path, strings.NewReader(body))
		if err != nil {
			return 0, nil, err
		}

		request.Header.Set("Content-Type", "application/json")
		request.SetBasicAuth(name, secret)

		response, err := one.transport().RoundTrip(request)
		if err != nil {
			return 0, nil, err
		}
		defer response.Body.Close()

		answer, err := io.ReadAll(response.Body)
		return response.StatusCode, answer, err
	}
}

// transport trusts the server by its fingerprint, as the cluster does.
func (one *server) transport() *http.Transport {
	return &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
		InsecureSkipVerify: true,
		VerifyConnection: func(c tls.ConnectionState) error {
			if sha256.Sum256(c.PeerCertificates[0].Raw) != one.fingerprint {
				return errors.New("the server has another certificate")
			}
			return nil
		},
	}}
}
