package command

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/textfile"
)

// target is the grid to connect to, and the credentials.
type target struct {
	addrs          []string // URLs of managers
	others         []string // tried after addrs: the managers that a login has named
	manager        string   // name of the one that must answer; "" for any
	isDefault      bool     // no address was given, so addrs is localAddr
	token          string
	ca             []byte // PEM; nil for the system's certificate authorities
	trustSystemCAs bool   // trust the system's certificate authorities as well
	certFile       string // files with a client certificate and its key
	keyFile        string
	timeout        time.Duration // until an answer begins; 0 for the default

	warn    func(text string) // gets the notices of managers; may be nil
	noteOld func(http.Header) // gets the answers of managers without a leader; may be nil
}

// localAddr is the default address of a manager on this machine.
const localAddr = "https://127.0.0.1:7443"

// localCA identifies the manager that is installed on this host.
const localCA = "/var/lib/bcm/identity/ca.pem"

// target selects the grid by flags, environment variables or the session of bcm login,
// in this order. The token and the CA of a session are only used for its own grid.
func (a *App) target() (target, error) {
	stored, err := a.storedSession()
	if err != nil {
		return target{}, err
	}

	t := target{certFile: a.Env("BCM_CLIENT_CERT"), keyFile: a.Env("BCM_CLIENT_KEY")}
	if (t.certFile == "") != (t.keyFile == "") {
		return target{}, usage.Errorf("BCM_CLIENT_CERT and BCM_CLIENT_KEY are needed together, but only one is set")
	}
	if t.addrs, err = parseAddresses(cmp.Or(a.addr, a.Env("BCM_ADDR"))); err != nil {
		return target{}, err
	}

	t.token = cmp.Or(a.token, a.Env("BCM_TOKEN"))
	if len(t.addrs) == 0 && t.token == "" {
		stored = a.orLocalSession(stored)
	}
	if len(t.addrs) == 0 {
		t.addrs, t.others = stored.Addr, stored.Others
	}

	if isSubset(t.addrs, slices.Concat(stored.Addr, stored.Others)) {
		t.token = cmp.Or(t.token, stored.Token)
		// since login, a manager may have got a certificate of a public authority
		t.ca, t.trustSystemCAs = []byte(stored.CA), true
	}

	if len(t.addrs) == 0 {
		t.addrs, t.isDefault = []string{localAddr}, true
		t.ca, _ = os.ReadFile(localCA) // only root on a manager's host has it
	}

	if file := cmp.Or(a.cacert, a.Env("BCM_CACERT")); file != "" {
		if t.ca, err = textfile.ReadPEM(file); err != nil {
			return target{}, fmt.Errorf("reading the certificate authority: %w", err)
		}
		t.trustSystemCAs = false // an explicit CA is the only one to trust
	}

	return t, nil
}

// storedSession returns the stored access to a grid: that of bcm dev if BCM_DATA_DIR has one,
// otherwise that of the last login.
func (a *App) storedSession() (session, error) {
	if dir := a.Env("BCM_DATA_DIR"); dir != "" {
		path := filepath.Join(dir, "dev.json")
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			return devSession(path)
		}
	}

	return a.loadSession()
}

// devSession reads the access to a development grid from the file that bcm dev writes.
func devSession(path string) (session, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return session{}, fmt.Errorf("reading the grid of bcm dev: %w", err)
	}

	var dev struct {
		Managers []struct{ URL string }
		Admin    struct{ Name, Token string }
		CA       string
	}
	if err := json.Unmarshal(data, &dev); err != nil {
		return session{}, fmt.Errorf("%s is damaged: %w", path, err)
	}

	ca, err := os.ReadFile(dev.CA)
	if err != nil {
		return session{}, fmt.Errorf("reading the certificate authority of bcm dev: %w", err)
	}

	s := session{
		User:  dev.Admin.Name,
		Token: dev.Admin.Token,
		CA:    string(ca),
	}

	for _, m := range dev.Managers {
		s.Addr = append(s.Addr, m.URL)
	}

	return s, nil
}

// parseAddresses parses a comma-separated list of manager addresses.
func parseAddresses(list string) ([]string, error) {
	var addrs []string
	for addr := range strings.SplitSeq(list, ",") {
		if addr = strings.TrimRight(strings.TrimSpace(addr), "/"); addr == "" {
			continue
		}

		full, err := parseAddress(addr)
		if err != nil {
			return nil, err
		}

		addrs = append(addrs, full)
	}

	return addrs, nil
}

// isSubset reports whether all addresses are among the stored ones.
func isSubset(addrs, stored []string) bool {
	for _, addr := range addrs {
		if !slices.Contains(stored, addr) {
			return false
		}
	}

	return true
}

// validPath accepts the path of a reverse proxy in a full URL, but no path of the API.
func validPath(path string, bare bool) bool {
	return path == "" || !bare && !strings.Contains(path+"/", "/v1/")
}

// parseAddress returns the URL of a manager. It accepts a URL, host and port, or just a host,
// for which it adds the API's default port.
func parseAddress(addr string) (string, error) {
	bare := !strings.Contains(addr, "://")
	if bare {
		addr = "https://" + addr
	}

	u, err := url.Parse(addr)
	switch {
	case err != nil:
		return "", usage.Errorf("manager %q is not an address: %v", addr, err)
	case u.Scheme != "https":
		return "", usage.Errorf("manager %q: only https is supported", addr)
	case u.Hostname() == "" || !validPath(u.Path, bare) || u.RawQuery != "" || u.User != nil:
		return "", usage.Errorf("manager %q is not an address; write it as https://host:7443", addr)
	}

	if bare && u.Port() == "" {
		u.Host = net.JoinHostPort(u.Hostname(), "7443")
	}

	return u.String(), nil
}
