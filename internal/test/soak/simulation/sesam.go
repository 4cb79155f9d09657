package simulation

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/world"
)

type shownUser struct {
	Name    string
	Enabled bool
}

// startServer starts a SEP sesam server when a step first needs it, and lets the cluster manage it.
func (s *Simulation) startServer() (err error) {
	if s.server == nil {
		if s.server, err = s.world.Add("sesam1", world.SesamServer, false); err != nil {
			return err
		}
		if s.fingerprint, err = s.server.GiveCertificate(); err != nil {
			return err
		}

		s.server.Start()
	}

	known, err := list[struct {
		Mode string `json:"cluster_mode"`
	}](s, "nodes", "q=sesam1")
	if err == nil && len(known) == 0 {
		err = await(20*time.Second, func() error {
			return s.post("nodes", object{
				"name":        s.server.Name,
				"roles":       []world.Role{world.SesamServer},
				"address":     s.serverURL(),
				"user":        "Administrator",
				"password":    "sesam",
				"fingerprint": fmt.Sprintf("%x", s.fingerprint),
			})
		})
	}
	if err != nil || len(known) > 0 && known[0].Mode == "managed" {
		return err
	}

	return await(20*time.Second, func() error { // the cluster must have read the server's users
		return s.patch("nodes/"+s.server.Name, object{"cluster_mode": "managed", "take_over": true})
	})
}

func (s *Simulation) serverURL() string { return "https://" + s.server.Address + ":11401" }

// changeUser adds, disables, enables or removes a user, or changes a password.
func changeUser(s *Simulation, r *rand.Rand) error {
	if err := s.startServer(); err != nil {
		return err
	}

	name := pick(r, []string{"ada", "bob"})
	switch users, err := list[shownUser](s, "users", "q="+name); {
	case err != nil:
		return err
	case len(users) == 0:
		user := object{"name": name, "password": password, "groups": []string{"Operators"}}
		return errors.Join(s.post("users", user), s.setPassword(name))
	}

	switch r.IntN(5) {
	case 0:
		return s.remove("users/" + name)
	case 1:
		return s.patch("users/"+name, object{"enabled": r.IntN(2) == 0})
	case 2: // the server must get in step again; the users' logins don't depend on this group
		return s.patch("groups/backup-users", object{"enabled": r.IntN(2) == 0})
	}

	return s.setPassword(name)
}

func (s *Simulation) setPassword(user string) error {
	delete(s.passwords, user) // a request that fails may have arrived

	next := fmt.Sprint("password of ", time.Now().UnixMilli())
	err := s.patch("users/"+user, object{"password": next})
	if err == nil {
		s.passwords[user] = next
	}

	return err
}

// resendPasswords sets the passwords of all users again.
func (s *Simulation) resendPasswords() error {
	users, err := list[shownUser](s, "users")
	for _, u := range users {
		if slices.Contains([]string{"admin", "ada", "bob"}, u.Name) {
			err = errors.Join(err, s.setPassword(u.Name))
		}
	}

	return err
}

// disturbServer takes the server away, or saves an image of it, or puts that back.
func disturbServer(s *Simulation, r *rand.Rand) (f fault, err error) {
	if err := changeUser(s, r); err != nil {
		return f, err
	}
	if s.hasFault(func(m *world.Machine) bool { return m == s.server }) {
		return f, errUnhealthy
	}

	if r.IntN(2) == 0 {
		f.machine = s.server
		f.repair, err = pick(r, []func(*world.Machine) (func() error, error){
			stopWith((*world.Machine).Kill), (*world.Machine).Unplug,
		})(s.server)

		return f, err
	}

	s.server.ShutDown()
	defer s.server.Start()

	if s.serverImage = !s.serverImage; s.serverImage {
		return f, s.server.SaveImage()
	}

	s.note("putting back the server")
	return f, s.server.PutBack(s.server.DataDir)
}

// judgeServer checks that a server that is in step accepts the logins that the cluster allows.
func (s *Simulation) judgeServer() error {
	if s.server == nil || s.hasFault(func(m *world.Machine) bool { return m == s.server }) {
		return nil
	}

	return awaitPromise(True, func() error {
		servers, _ := list[named](s, "sync") // without a leader, nothing is promised
		users, err := list[shownUser](s, "users")
		if err != nil || len(servers) == 0 || servers[0].Status != "in-step" {
			return nil //nolint:nilerr // as above
		}

		for name, password := range s.passwords {
			allowed := slices.Contains(users, shownUser{name, true})
			if err := s.logInAtServer(name, password); allowed != (err == nil) {
				return fmt.Errorf("the server is in step; %s may log in: %v, but gets %w", name, allowed, err)
			}
		}

		return nil
	})
}

func (s *Simulation) logInAtServer(user, password string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	body := strings.NewReader(fmt.Sprintf(`{"username": %q, "secret": %q}`, user, password))
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.serverURL()+"/sep/api/v2/auth/login", body)
	if err != nil {
		return err
	}

	request.Header.Set("Content-Type", "application/json")
	response, err := s.serverTransport().RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}

	return nil
}

// serverTransport trusts the server by its fingerprint, as the cluster does.
func (s *Simulation) serverTransport() *http.Transport {
	return &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
		InsecureSkipVerify: true,
		VerifyConnection: func(c tls.ConnectionState) error {
			if sha256.Sum256(c.PeerCertificates[0].Raw) != s.fingerprint {
				return errors.New("the server has another certificate")
			}
			return nil
		},
	}}
}
