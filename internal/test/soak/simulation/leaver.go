package simulation

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"time"

	"bcm/api/client"
	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// leaverTime is how long a leaver may keep their access.
const leaverTime = 5 * time.Minute

// leave lets somebody log in through a provider, create an API token, and leave the company.
func leave(s *Simulation, r *choice.Source) error {
	name, console := fmt.Sprint("leaver", time.Now().Unix()), "https://"+choice.Nth(r, "manager", s.managers())
	if err := s.addProvider(console); err != nil {
		return err
	}

	session, err := s.logInAtProvider(console, name)
	if err != nil {
		return err
	}

	var made struct{ Token string }
	limit := object{"rights": []string{"backups:read"}}
	if err = s.askAs(session, http.MethodPost, "/v1/api-tokens", limit, &made); err != nil {
		return err
	}

	s.provider.Dismiss(name)
	s.leavers = append(s.leavers, session, made.Token)

	healthy := len(s.faults) == 0 && s.checkNodes() == nil
	if !healthy {
		return nil // the next healing judges it
	}

	if err = await(leaverTime, s.checkLeavers); err != nil {
		return Healed.broken("after %v: %v", leaverTime, err)
	}

	return nil
}

// addProvider starts the provider when a step first needs it, and tells the cluster about it.
func (s *Simulation) addProvider(console string) (err error) {
	if s.provider == nil {
		if s.provider, err = world.StartProvider(); err != nil {
			return err
		}
	}

	known, err := list[named](s, "providers")
	if err == nil && len(known) == 0 {
		err = s.post("providers",
			object{"name": "corp", "issuer": s.provider.URL, "client_id": "bcm", "ca": s.provider.CA})
	}

	return errors.Join(err, s.patch("groups/Auditors", object{"claims": []string{"corp=staff"}}),
		s.patch("settings", object{"console": object{"urls": []string{console}}}))
}

// logInAtProvider does what a browser does, and returns the session.
func (s *Simulation) logInAtProvider(console, name string) (string, error) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.roots))

	cookies, _ := cookiejar.New(nil)
	browser := http.Client{
		Jar:           cookies,
		Timeout:       time.Minute,
		Transport:     &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	visit := func(address string) (*http.Response, error) {
		request, err := http.NewRequestWithContext(context.Background(), http.MethodGet, address, nil)
		if err != nil {
			return nil, err
		}
		return browser.Do(request)
	}

	begun, err := visit(console + "/v1/login/oidc/corp")
	if err != nil {
		return "", err
	}
	defer begun.Body.Close()

	to, err := begun.Location()
	if err != nil {
		return "", fmt.Errorf("the login begins with %s", begun.Status)
	}

	answer := url.Values{"state": to.Query()["state"], "code": {name + "." + to.Query().Get("nonce")}}
	ended, err := visit(console + "/v1/login/callback?" + answer.Encode())
	if err != nil {
		return "", err
	}
	defer ended.Body.Close()

	left := cookies.Cookies(ended.Request.URL)
	if len(left) == 1 && ended.StatusCode < http.StatusBadRequest {
		return left[0].Value, nil
	}

	return "", fmt.Errorf("the login ends with %s", ended.Status)
}

func (s *Simulation) askAs(token, method, path string, in, out any) error {
	api, err := client.New(client.Config{Addresses: s.managers(), Token: token, CA: []byte(s.roots)})
	if err != nil {
		return err
	}

	return api.Ask(context.Background(), method, path, in, out)
}

// checkLeavers returns an error unless the sessions and tokens of all leavers are refused.
func (s *Simulation) checkLeavers() error {
	for _, token := range s.leavers {
		err := s.askAs(token, http.MethodGet, "/v1/me", nil, nil)
		refusal, ok := errors.AsType[*client.Refusal](err)
		if !ok || refusal.Status != http.StatusUnauthorized {
			return errors.Join(errors.New("a leaver is not refused"), err)
		}
	}

	return nil
}
