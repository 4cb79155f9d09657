package identity

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"bcm/fsm"
	"bcm/pki"
)

const (
	connectTimeout = 3 * time.Second // for each server, until bcm has logged in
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
	for _, address := range append([]string{c.Directory.URL}, p.URLs...) {
		d := &Directory{Server: address, provider: p, Directory: c.Directory}
		err := d.connect(ctx, string(secret))

		switch {
		case err == nil:
			return d, nil
		case ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials): // more tries could lock the account
			return nil, fmt.Errorf("%s refuses the account %q or its secret; correct them with "+
				"bcm credential update %s", address, d.Manager, c.Name)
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

	dialing, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()

	secure := u.Scheme == "ldaps"
	port := cmp.Or(u.Port(), map[bool]string{true: ldap.DefaultLdapsPort, false: ldap.DefaultLdapPort}[secure])
	raw, err := new(net.Dialer).DialContext(dialing, "tcp", net.JoinHostPort(u.Hostname(), port))
	if err != nil {
		return err
	}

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

// ByName finds somebody by the name with which they log in.
func (d *Directory) ByName(name string) (*Person, error) {
	_, attribute := d.userBase()
	if !d.isAD() {
		return d.find(equals(attribute, name))
	}

	name = name[strings.LastIndex(name, `\`)+1:] // DOMAIN\name

	return d.find("(|" + equals(attribute, name) + equals("userPrincipalName", name) + ")")
}

// BySubject finds somebody by their lasting id.
func (d *Directory) BySubject(subject string) (*Person, error) {
	filter := equals("entryUUID", subject)
	guid, err := hex.DecodeString(subject)
	if err == nil && d.isAD() {
		filter = equalsBytes("objectGUID", guid)
	}

	p, err := d.find(filter)
	if err == nil {
		p.Subject = subject
	}

	return p, err
}

func equals(attribute, value string) string {
	return "(" + attribute + "=" + ldap.EscapeFilter(value) + ")"
}

func equalsBytes(attribute string, value []byte) string {
	var escaped strings.Builder
	for _, b := range value {
		fmt.Fprintf(&escaped, `\%02x`, b)
	}

	return "(" + attribute + "=" + escaped.String() + ")"
}

func (d *Directory) find(filter string) (*Person, error) {
	base, nameAttribute := d.userBase()
	if d.isAD() {
		filter = "(&(objectCategory=person)(objectClass=user)" + filter + ")"
	}

	entries, err := d.search(base, ldap.ScopeWholeSubtree, filter, nameAttribute, "entryUUID", "objectGUID",
		"displayName", "cn", "mail", "userAccountControl", "accountExpires",
		"pwdAccountLockedTime", "nsAccountLock", "shadowExpire")

	switch {
	case err != nil:
		return nil, err
	case len(entries) == 0:
		return &Person{Left: "the directory no longer has them", Absent: true}, nil
	case len(entries) > 1:
		return nil, fmt.Errorf("%d entries match %s; narrow the base of the users", len(entries), filter)
	}

	e := entries[0]
	p := &Person{
		Subject: cmp.Or(hex.EncodeToString(e.GetEqualFoldRawAttributeValue("objectGUID")),
			e.GetEqualFoldAttributeValue("entryUUID")),
		Name:     e.GetEqualFoldAttributeValue(nameAttribute),
		FullName: cmp.Or(e.GetEqualFoldAttributeValue("displayName"), e.GetEqualFoldAttributeValue("cn")),
		Email:    e.GetEqualFoldAttributeValue("mail"),
		Left:     whyLocked(e, time.Now()),
		dn:       e.DN,
	}
	if p.Subject == "" || p.Name == "" {
		return nil, fmt.Errorf("the account %q may not read %s, and entryUUID or objectGUID, of %s",
			d.Manager, nameAttribute, e.DN)
	}

	p.Groups, err = d.groupsOf(p)

	return p, err
}

// whyLocked returns why an account may not be used, or "". A lock after wrong passwords doesn't count, because
// anybody can cause it.
func whyLocked(e *ldap.Entry, now time.Time) string {
	const (
		accountDisabled = 2               // a bit of userAccountControl
		lockedForGood   = "000001010000Z" // in pwdAccountLockedTime
		windowsEpoch    = -11644473600    // 1601, in seconds since 1970
		ticksPerSecond  = 10_000_000
		secondsPerDay   = 86400
	)

	text := e.GetEqualFoldAttributeValue
	number := func(attribute string) int64 {
		n, _ := strconv.ParseInt(text(attribute), 10, 64) // 0 if the directory has no such attribute
		return n
	}

	switch ticks, days := number("accountExpires"), number("shadowExpire"); {
	case number("userAccountControl")&accountDisabled != 0, text("pwdAccountLockedTime") == lockedForGood,
		strings.EqualFold(text("nsAccountLock"), "true"):
		return "the directory has disabled the account"
	case ticks > 0 && ticks/ticksPerSecond+windowsEpoch <= now.Unix(), days > 0 && days <= now.Unix()/secondsPerDay:
		return "the account has expired in the directory"
	}

	return ""
}

// CheckPassword tries a password once. The connection is that of the person afterwards, so only close it.
func (d *Directory) CheckPassword(p *Person, password string) error {
	if password == "" { // many servers take that as an anonymous login, and succeed
		return ErrWrongPassword
	}

	err := d.conn.Bind(p.dn, password)
	if ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials) {
		return ErrWrongPassword
	}

	return err
}
