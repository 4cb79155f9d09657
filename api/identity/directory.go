package identity

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/go-ldap/ldap/v3"

	"bcm/fsm"
	"bcm/internal/dial"
	"bcm/pki"
)

const (
	connectTimeout = 3 * time.Second // for each server: to connect, and then to log in
	searchTimeout  = 10 * time.Second
)

// Directory is a connection to an LDAP or AD directory, with the account of its credential.
type Directory struct {
	Server string // URL of the one that has answered

	conn     *ldap.Conn
	stop     func() bool
	provider *fsm.Provider
	fsm.Directory
}

// OpenDirectory connects to the first server of a provider that works. The connection ends with ctx.
func OpenDirectory(ctx context.Context, v *fsm.View, key pki.Key, p *fsm.Provider) (*Directory, error) {
	return OpenServer(ctx, v, key, p, ServersOf(v, p)...)
}

// ServersOf returns the URLs of a directory's servers.
func ServersOf(v *fsm.View, p *fsm.Provider) []string {
	c, _ := v.Credentials.Get(p.Credential)
	return append([]string{fsm.ValueOf(c).Directory.URL}, p.URLs...)
}

// OpenServer is like [OpenDirectory], for some of the servers.
func OpenServer(ctx context.Context, v *fsm.View, key pki.Key, p *fsm.Provider, urls ...string) (*Directory, error) {
	c, ok := v.Credentials.Get(p.Credential)
	if !ok || !c.Enabled {
		return nil, errors.New("its credential is disabled")
	}

	var secret []byte
	if len(c.Sealed) > 0 {
		var err error
		if secret, err = pki.Open(key, "credential/"+c.ID, c.Sealed); err != nil {
			return nil, err
		}
	}

	var problems []string
	for _, address := range urls {
		d := &Directory{Server: address, provider: p, Directory: c.Directory}
		err := d.connect(ctx, string(secret))

		switch {
		case err == nil:
			return d, nil
		case ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials): // more tries could lock the account
			return nil, fmt.Errorf("%s refuses the account %q or its secret; correct them with "+
				"bcm credential update %s", address, d.Manager, advice.Quote(c.Name))
		}

		problems = append(problems, address+": "+explainTLS(err).Error())
	}

	return nil, errors.New(strings.Join(problems, "; "))
}

// connect never sends a password without TLS.
func (d *Directory) connect(ctx context.Context, secret string) error {
	u, err := url.Parse(d.Server)
	if err != nil {
		return err
	}

	secure := u.Scheme == "ldaps"
	port := cmp.Or(u.Port(), map[bool]string{true: ldap.DefaultLdapsPort, false: ldap.DefaultLdapPort}[secure])
	raw, err := dial.Dialer{Timeout: connectTimeout}.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), port))
	if err != nil {
		return err
	}

	dialing, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()

	hangUp := func() { _ = raw.Close() } // the waiting call reports it
	defer context.AfterFunc(dialing, hangUp)()

	if err = d.logIn(dialing, raw, u, secret); err != nil {
		hangUp()
		if dialing.Err() != nil {
			return fmt.Errorf("no answer within %v", connectTimeout)
		}

		return err
	}

	d.stop = context.AfterFunc(ctx, hangUp)

	return nil
}

func (d *Directory) logIn(ctx context.Context, conn net.Conn, u *url.URL, secret string) error {
	cfg, secure := tlsConfig(d.provider), u.Scheme == "ldaps"
	cfg.ServerName = u.Hostname()

	if secure {
		encrypted := tls.Client(conn, cfg)
		if err := encrypted.HandshakeContext(ctx); err != nil {
			return err
		}
		conn = encrypted
	}

	d.conn = ldap.NewConn(conn, secure)
	d.conn.Start()
	d.conn.SetTimeout(searchTimeout)

	if !secure {
		if err := d.conn.StartTLS(cfg); err != nil {
			return fmt.Errorf("bcm needs TLS, but StartTLS fails: %w", err)
		}
	}

	if d.Manager == "" {
		return nil // the directory may allow anonymous searches
	}

	return d.conn.Bind(d.Manager, secret)
}

// Close ends the connection.
func (d *Directory) Close() {
	d.stop()
	_ = d.conn.Close() // nothing was changed
}

func (d *Directory) isAD() bool { return d.Type == fsm.ActiveDirectory }

// root returns the DN below which groups are searched.
func (d *Directory) root() string {
	if d.Base == "" && d.isAD() {
		return "dc=" + strings.ReplaceAll(d.Domain, ".", ",dc=")
	}

	return d.Base
}

// userBase returns the DN below which users are searched, and the attribute with their names. SEP sesam also
// takes a pattern such as uid={0},ou=people,dc=example,dc=org.
func (d *Directory) userBase() (base, nameAttribute string) {
	if attribute, base, isPattern := strings.Cut(d.UserBase, "={0},"); isPattern {
		return base, cmp.Or(d.provider.NameField, attribute)
	}

	usual := "uid"
	if d.isAD() {
		usual = "sAMAccountName"
	}

	return cmp.Or(d.UserBase, d.root()), cmp.Or(d.provider.NameField, usual)
}

// search returns all entries or an error, never a part. It doesn't follow referrals.
func (d *Directory) search(base string, scope int, filter string, attributes ...string) ([]*ldap.Entry, error) {
	const pageSize = 200

	request := ldap.NewSearchRequest(base, scope, ldap.NeverDerefAliases, 0, 0, false, filter, attributes, nil)
	result, err := d.conn.SearchWithPaging(request, pageSize)

	switch {
	case ldap.IsErrorWithCode(err, ldap.LDAPResultNoSuchObject):
		return nil, fmt.Errorf("the directory has no entry %q, or the account %q may not read it", base, d.Manager)
	case ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded):
		return nil, fmt.Errorf("the search for %s has more results than the directory permits; "+
			"raise its size limit for the account %q", filter, d.Manager)
	case err != nil:
		return nil, fmt.Errorf("searching below %q: %w", base, err)
	}

	return result.Entries, nil
}
