package sesam

import (
	"context"
	"slices"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// readCredentials reads the credentials for directories (LDAP, Active Directory). Credentials for
// storage aren't managed by the cluster. Secrets are never read.
func readCredentials(ctx context.Context, c *rest.Client, _ *serverState) ([]fsm.Observed, error) {
	all, err := observeList(ctx, c, "credentials", nil, func(o rest.Object) fsm.Observed {
		d := fsm.Directory{
			Type:     fsm.DirectoryType(o.Text("type")),
			URL:      o.Text("path"),
			Domain:   o.Text("hostName"),
			UserBase: o.Text("accessName"),
			Base:     o.Text("publicKey"),
			Manager:  o.Text("osAccessName"),
			Rank:     int(o.Number("rank")),
		}

		return fsm.Observed{
			Name:   o.Text("name"),
			Remote: o.Text("id"),
			Facts:  fsm.Facts{Enabled: o.Bool("enabled", true), Directory: &d},
		}
	})

	return slices.DeleteFunc(all, func(o fsm.Observed) bool {
		return o.Facts.Directory.Type != fsm.LDAP && o.Facts.Directory.Type != fsm.ActiveDirectory
	}), err
}

// setCredentialMembers sets the members of a credential. The secret is included only if there is a
// new one, because sending none might delete the old one.
func setCredentialMembers(b map[string]any, s *fsm.Step) {
	d := s.Facts.Directory
	b["type"] = d.Type
	b["enabled"] = s.Facts.Enabled
	b["rank"] = d.Rank
	b["path"] = d.URL
	b["hostName"] = d.Domain
	b["accessName"] = d.UserBase
	b["publicKey"] = d.Base

	b["osAccessName"] = d.Manager
	if s.Secret != "" {
		b["secret"] = s.Secret
	}
}
