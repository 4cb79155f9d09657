package providers

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"bcm/internal/test/testenv"
)

// Password is that of all accounts.
const Password = "Correct-horse-42"

// The places in the directory of OpenLDAP.
const (
	People = "ou=people,dc=example,dc=org"
	Groups = "ou=groups,dc=example,dc=org"
	Reader = "cn=reader,dc=example,dc=org" // may read everything, but at most five entries at once

	owner = "cn=owner,dc=example,dc=org"
)

// OpenLDAP is a running slapd. Like many real ones, it takes an empty password for an anonymous login.
type OpenLDAP struct {
	*Server
	PlainURL string // for StartTLS

	Owner *ldap.Conn // may change everything
}

// StartOpenLDAP starts a directory without users and groups. Three wrong passwords lock an account.
func StartOpenLDAP(t testing.TB) *OpenLDAP {
	t.Helper()

	s := newServer(t, "127.0.0.1")
	address := testenv.ReserveAddress(t)
	plain := testenv.ReserveAddress(t)
	check(t, os.Mkdir(s.path("db"), 0o700))
	s.write("slapd.conf", fmt.Sprintf(`
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
TLSCertificateFile %[1]s/cert.pem
TLSCertificateKeyFile %[1]s/key.pem
allow bind_anon_dn
sizelimit 5
database mdb
dbnosync
suffix dc=example,dc=org
rootdn %[2]s
rootpw %[3]s
directory %[1]s/db
overlay ppolicy
ppolicy_default cn=policy,dc=example,dc=org
`, s.dir, owner, Password))

	s.URL = "ldaps://" + address
	s.start(address, "slapd", "-d0", "-f", s.path("slapd.conf"), "-h", s.URL+" ldap://"+plain)

	conn, err := ldap.DialURL(s.URL, ldap.DialWithTLSConfig(s.TLS()))
	check(t, err)
	t.Cleanup(func() { _ = conn.Close() }) // the server may have stopped
	check(t, conn.Bind(owner, Password))

	d := &OpenLDAP{Server: s, PlainURL: "ldap://" + plain, Owner: conn}
	d.Add("dc=example,dc=org", "objectClass", "dcObject", "objectClass", "organization", "o", "Example")
	d.Add(People, "objectClass", "organizationalUnit")
	d.Add(Groups, "objectClass", "organizationalUnit")
	d.Add(Reader, "objectClass", "person", "sn", "reader", "userPassword", Password)
	d.Add("cn=policy,dc=example,dc=org", "objectClass", "device", "objectClass", "pwdPolicy",
		"pwdAttribute", "userPassword", "pwdLockout", "TRUE", "pwdMaxFailure", "3")

	return d
}

// Add adds an entry with pairs of attribute and value.
func (d *OpenLDAP) Add(dn string, pairs ...string) {
	d.t.Helper()

	values := map[string][]string{}
	for i := 0; i < len(pairs); i += 2 {
		values[pairs[i]] = append(values[pairs[i]], pairs[i+1])
	}

	request := ldap.NewAddRequest(dn, nil)
	for attribute, all := range values {
		request.Attribute(attribute, all)
	}

	check(d.t, d.Owner.Add(request))
}

// UserDN returns the DN of a user.
func UserDN(name string) string { return "uid=" + name + "," + People }

// GroupDN returns the DN of a group.
func GroupDN(name string) string { return "cn=" + name + "," + Groups }

// AddUsers adds users.
func (d *OpenLDAP) AddUsers(names ...string) {
	d.t.Helper()
	for _, name := range names {
		d.Add(UserDN(name), "objectClass", "inetOrgPerson", "cn", "Dr "+name, "sn", name, "userPassword", Password)
	}
}

// AddGroup adds a group with members, given by their DNs.
func (d *OpenLDAP) AddGroup(name string, members ...string) {
	d.t.Helper()
	d.Add(GroupDN(name), "objectClass", "groupOfNames", "member", owner)
	d.Set(GroupDN(name), "member", append(members, owner)...)
}

// Set replaces the values of an attribute.
func (d *OpenLDAP) Set(dn, attribute string, values ...string) {
	d.t.Helper()
	request := ldap.NewModifyRequest(dn, nil)
	request.Replace(attribute, values)
	check(d.t, d.Owner.Modify(request))
}

// Remove removes an entry.
func (d *OpenLDAP) Remove(dn string) {
	d.t.Helper()
	check(d.t, d.Owner.Del(ldap.NewDelRequest(dn, nil)))
}

// DomainController is a running Samba with the domain ad.test.
type DomainController struct{ *Server }

// StartDomainController provisions and starts a domain. Its ports are fixed, so it gets an address of its own.
func StartDomainController(t testing.TB) *DomainController {
	t.Helper()
	_, err := os.Stat("/usr/share/samba/setup")
	if err != nil || os.Geteuid() != 0 {
		t.Skip("a domain controller needs root and samba-ad-provision; see docs/contributing/testing.md")
	}

	host := fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), 1+rand.IntN(254), 1+rand.IntN(254))
	s := newServer(t, host)
	check(t, os.Mkdir(s.path("run"), 0o755))
	s.write("empty.conf", "")

	s.run("samba-tool", "domain", "provision", "-s", s.path("empty.conf"), "--targetdir="+s.dir, "--realm=AD.TEST",
		"--domain=AD", "--host-name=dc1", "--host-ip="+host, "--server-role=dc", "--dns-backend=NONE",
		"--adminpass="+Password, "--option=interfaces="+host+"/8", "--option=bind interfaces only=yes",
		"--option=server services=ldap", "--option=pid directory="+s.path("run"),
		"--option=ncalrpc dir="+s.path("run/ncalrpc"), "--option=log file="+s.path("log"))

	s.URL = "ldaps://" + host
	s.start(host+":636", "samba", "-i", "-M", "single", "-s", s.path("etc/smb.conf"),
		"--option=tls keyfile="+s.path("key.pem"), "--option=tls certfile="+s.path("cert.pem"),
		"--option=tls cafile="+s.path("ca.pem"))

	return &DomainController{s}
}

// Tool runs samba-tool on the domain.
func (d *DomainController) Tool(args ...string) {
	d.t.Helper()
	d.run("samba-tool", append(args, "-s", d.path("etc/smb.conf"))...)
}
