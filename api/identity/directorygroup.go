package identity

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// groupsOf returns the groups of somebody, with those that contain these.
func (d *Directory) groupsOf(p *Person) ([]Group, error) {
	if d.isAD() {
		return d.tokenGroups(p)
	}

	var all []Group
	seen := map[string]bool{}
	conditions := []string{
		equals("member", p.dn), equals("uniqueMember", p.dn), equals("memberUid", cmp.Or(p.uid, p.Name)),
	}

	for len(conditions) > 0 {
		found, err := d.findGroups(conditions)
		if err != nil {
			return nil, err
		}

		conditions = nil
		for _, g := range found {
			if !seen[g.DN] { // groups may contain each other
				seen[g.DN], all = true, append(all, g)
				conditions = append(conditions, equals("member", g.DN), equals("uniqueMember", g.DN))
			}
		}
	}

	return all, nil
}

// tokenGroups asks AD, which alone knows the primary group and those above it.
func (d *Directory) tokenGroups(p *Person) ([]Group, error) {
	entries, err := d.search(p.dn, ldap.ScopeBaseObject, "(objectClass=*)", "tokenGroups")
	if err != nil {
		return nil, err
	}

	var conditions []string
	for _, e := range entries {
		for _, sid := range e.GetEqualFoldRawAttributeValues("tokenGroups") {
			conditions = append(conditions, equalsBytes("objectSid", sid))
		}
	}

	if len(conditions) == 0 { // each user has a primary group
		return nil, fmt.Errorf("the account %q may not read tokenGroups of %s; add it to the group "+
			"Windows Authorization Access Group", d.Manager, p.dn)
	}

	return d.findGroups(conditions)
}

// findGroups returns the groups that meet any of the conditions.
func (d *Directory) findGroups(conditions []string) (all []Group, err error) {
	const perSearch = 50

	for some := range slices.Chunk(conditions, perSearch) {
		filter := "(|" + strings.Join(some, "") + ")"
		entries, err := d.search(d.root(), ldap.ScopeWholeSubtree, filter, "cn", "sAMAccountName", "groupType")
		if err != nil {
			return nil, err
		}

		for _, e := range entries {
			name := cmp.Or(e.GetEqualFoldAttributeValue("sAMAccountName"), e.GetEqualFoldAttributeValue("cn"))
			kind, _ := strconv.ParseInt(e.GetEqualFoldAttributeValue("groupType"), 10, 64) // negative for security
			all = append(all, Group{Name: name, DN: e.DN, onlyForMail: kind > 0 && d.isAD()})
		}
	}

	return all, nil
}
