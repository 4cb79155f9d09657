package identity

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/go-ldap/ldap/v3"
)

// CheckGroup returns an error unless a name that an administrator has given means exactly one group that counts.
func (d *Directory) CheckGroup(name string) error {
	conditions := []string{equals("cn", name), equals("sAMAccountName", name)}
	dn, err := ldap.ParseDN(name)
	if err == nil && len(dn.RDNs) > 0 {
		first := dn.RDNs[0].Attributes[0]
		conditions = []string{equals(ldap.EscapeFilter(first.Type), first.Value)}
	}

	found, err := d.findGroups(conditions)
	switch found = slices.DeleteFunc(found, func(g Group) bool { return !g.is(name) }); {
	case err != nil:
		return err
	case len(found) == 0:
		return fmt.Errorf("the directory shows no group %q; check the name, the base of the credential, "+
			"and what its account may read", name)
	case len(found) > 1:
		return fmt.Errorf("%d groups are called %q, and all give rights; name the right one, such as %q or %q",
			len(found), name, found[0].DN, found[1].DN)
	case found[0].onlyForMail:
		return fmt.Errorf("%q is a distribution group, whose members get nothing; use a security group", name)
	}

	return nil
}

// CheckUsers returns an error unless the directory shows any user, and the check for leavers finds that one.
func (d *Directory) CheckUsers() error {
	base, attribute := d.userBase()
	if _, err := d.search(base, ldap.ScopeBaseObject, "(objectClass=*)", "1.1"); err != nil {
		return err
	}

	filter := "(" + attribute + "=*)"
	if d.isAD() {
		filter = "(&(objectCategory=person)(objectClass=user)" + filter + ")"
	}

	result, err := d.conn.Search(ldap.NewSearchRequest(base, ldap.ScopeWholeSubtree, ldap.NeverDerefAliases,
		1, 0, false, filter, []string{attribute}, nil))
	switch {
	case err != nil && !ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded):
		return err
	case len(result.Entries) == 0:
		return fmt.Errorf("no entry below %q has the attribute %s, or the account %q may not read it; "+
			"the credential of an Active Directory needs --type AD and --domain", base, attribute, d.Manager)
	}

	_, err = d.CheckUser(result.Entries[0].GetEqualFoldAttributeValue(attribute))
	return err
}

// CheckUser finds a user by name, as a login does, and then by id, as the check for leavers does.
func (d *Directory) CheckUser(name string) (*Person, error) {
	person, err := d.ByName(name)
	if err != nil || person.Absent {
		return nil, cmp.Or(err, fmt.Errorf("the directory shows no user %q", name))
	}

	again, err := d.BySubject(person.Subject)
	if err == nil && again.Absent {
		err = fmt.Errorf("a search for the id of %s finds nothing, so all users would seem to have left; "+
			"let the account search it, or choose another with --id-field", name)
	}

	return person, err
}
