package access

import (
	"cmp"
	"crypto/subtle"
	"slices"

	"bcm/internal/test/sesamsim/table"
)

// Directory is an LDAP or AD server. It belongs to the credential of the same
// name.
type Directory struct {
	Credential string          `json:"credential"`
	Users      []DirectoryUser `json:"users"`
}

// DirectoryUser is a user of a directory.
type DirectoryUser struct {
	Name     string   `json:"name"`
	Password string   `json:"password"`
	Groups   []string `json:"groups"` // matched with the externalId of external groups
}

// verifyInDirectories authenticates a user against the directories, ordered by rank. The user needs
// at least one enabled external group.
func (a *Accounts) verifyInDirectories(name, secret string) (found session, ok bool) {
	err := a.db.View(a.Now(), func(t *table.Tx) error {
		var sources []table.Row
		for _, c := range t.All("credentials") {
			kind := c.Text("type")
			isDirectory := kind == "LDAP" || kind == "AD"
			if isDirectory && c.Bool("enabled") {
				sources = append(sources, c)
			}
		}

		slices.SortStableFunc(sources, func(a, b table.Row) int { return cmp.Compare(a.Int("rank"), b.Int("rank")) })
		for _, c := range sources {
			if u := a.directoryUser(c.Text("name"), name, secret); u != nil {
				found = session{
					user:   -1,
					name:   name,
					groups: externalGroups(t, u.Groups),
				}

				ok = len(found.groups) > 0
				return nil
			}
		}

		return nil
	})

	return found, ok && err == nil
}

func (a *Accounts) directoryUser(credential, name, secret string) *DirectoryUser {
	for _, d := range a.Directories {
		if d.Credential != credential {
			continue
		}

		for i := range d.Users {
			u := &d.Users[i]
			if u.Name == name && subtle.ConstantTimeCompare([]byte(u.Password), []byte(secret)) == 1 {
				return u
			}
		}
	}

	return nil
}

// externalGroups maps directory groups to the server's groups.
func externalGroups(t *table.Tx, names []string) []int64 {
	var out []int64
	for _, e := range t.All("externalgroups") {
		if !e.Bool("enabled") || !slices.Contains(names, e.Text("externalId")) {
			continue
		}

		for _, rel := range t.All("externalGroupRelations") {
			id := rel.Int("groupId")
			if rel.Int("externalGroupId") == e.Int("id") && !slices.Contains(out, id) {
				out = append(out, id)
			}
		}
	}

	return out
}
