package identity

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"bcm/fsm"
)

// ByName finds somebody by the name with which they log in. It may begin with a domain and a backslash.
func (d *Directory) ByName(name string) (*Person, error) {
	if domain, account, ok := strings.Cut(name, `\`); ok {
		if name = account; !d.hasDomain(domain) {
			return &Person{Absent: true}, nil
		}
	}

	_, attribute := d.userBase()
	if !d.isAD() {
		return d.find(equals(attribute, name))
	}

	return d.find("(|" + equals(attribute, name) + equals("userPrincipalName", name) + ")")
}

// IsCalled reports whether a name is that of a directory's provider, of its domain, or the first part of the latter.
func IsCalled(p *fsm.Provider, d fsm.Directory, name string) bool {
	short, _, _ := strings.Cut(d.Domain, ".")
	return strings.EqualFold(name, p.Name) || strings.EqualFold(name, d.Domain) || strings.EqualFold(name, short)
}

// hasDomain also accepts the NetBIOS names of an Active Directory, or any name if the account can't read those.
func (d *Directory) hasDomain(name string) bool {
	known := IsCalled(d.provider, d.Directory, name)
	if known || !d.isAD() {
		return known
	}

	const attribute = "configurationNamingContext"
	top, err := d.search("", ldap.ScopeBaseObject, "(objectClass=*)", attribute)
	if err != nil || len(top) == 0 {
		return true
	}

	base := "CN=Partitions," + top[0].GetEqualFoldAttributeValue(attribute)
	domains, _ := d.search(base, ldap.ScopeSingleLevel, "(nETBIOSName=*)", "nETBIOSName")

	return len(domains) == 0 || slices.ContainsFunc(domains, func(e *ldap.Entry) bool {
		return strings.EqualFold(e.GetEqualFoldAttributeValue("nETBIOSName"), name)
	})
}

// BySubject finds somebody by their lasting id.
func (d *Directory) BySubject(subject string) (*Person, error) {
	filter := equals("entryUUID", subject)
	if id, err := hex.DecodeString(subject); err == nil { // a UUID has hyphens
		filter = equalsBytes(d.idAttribute(), id)
	}

	p, err := d.find(filter)
	if err == nil {
		p.Subject = subject
	}

	return p, err
}

// idAttribute returns the attribute whose bytes identify a user. Without it, entryUUID does.
func (d *Directory) idAttribute() string { return cmp.Or(d.provider.IDField, "objectGUID") }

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

	entries, err := d.search(base, ldap.ScopeWholeSubtree, filter, nameAttribute, "entryUUID", d.idAttribute(),
		"displayName", "cn", "mail", "uid", "userAccountControl", "accountExpires",
		"pwdAccountLockedTime", "nsAccountLock", "shadowExpire", "pwdEndTime", "krbPrincipalExpiration")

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
		Subject: cmp.Or(hex.EncodeToString(e.GetEqualFoldRawAttributeValue(d.idAttribute())),
			e.GetEqualFoldAttributeValue("entryUUID")),
		Name:     e.GetEqualFoldAttributeValue(nameAttribute),
		FullName: cmp.Or(e.GetEqualFoldAttributeValue("displayName"), e.GetEqualFoldAttributeValue("cn")),
		Email:    e.GetEqualFoldAttributeValue("mail"),
		Left:     whyLocked(e, time.Now()),
		dn:       e.DN,
		uid:      e.GetEqualFoldAttributeValue("uid"),
	}
	if p.Subject == "" || p.Name == "" {
		return nil, fmt.Errorf("the account %q may not read %s, and entryUUID or %s, of %s; "+
			"allow that, or choose others with --name-field and --id-field",
			d.Manager, nameAttribute, d.idAttribute(), e.DN)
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

	hasPassed := func(attribute string) bool {
		at, err := ber.ParseGeneralizedTime([]byte(text(attribute)))
		return err == nil && !at.After(now)
	}

	switch ticks, days := number("accountExpires"), number("shadowExpire"); {
	case number("userAccountControl")&accountDisabled != 0, text("pwdAccountLockedTime") == lockedForGood,
		strings.EqualFold(text("nsAccountLock"), "true"):
		return "the directory has disabled the account"
	case ticks > 0 && ticks/ticksPerSecond+windowsEpoch <= now.Unix(), days > 0 && days <= now.Unix()/secondsPerDay,
		hasPassed("pwdEndTime"), hasPassed("krbPrincipalExpiration"):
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
