package spec

import (
	"bcm/fsm"
	"bcm/fsm/table"
)

// User describes a user.
func User(t *fsm.Tables, u *fsm.User) Fields {
	return Fields{
		{"name", u.Name}, {"full_name", u.FullName}, {"email", u.Email},
		{"groups", namesOf(t, t.Groups, u.Groups)}, {"enabled", u.Enabled}, {"password", Secret(u.Password)},
		{"provider", nameOf(t, t.Providers, u.Provider)}, {"subject", u.Subject},
		{"servers", serversOf(t, u)},
	}
}

// serversOf writes a user's servers as the flag takes them.
func serversOf(t *fsm.Tables, u *fsm.User) (all []string) {
	if !u.SomeServers {
		all = append(all, fsm.AllServers)
	}

	for _, a := range u.Accounts {
		text := nameOf(t, t.Nodes, a.Server)
		if a.OwnGroups {
			text = ServerText(text, new(namesOf(t, t.Groups, a.Groups)))
		}
		if a.Disabled {
			text += " (disabled)"
		}

		all = append(all, text)
	}

	return table.SortedSet(all)
}

// Group describes a group.
func Group(t *fsm.Tables, g *fsm.Group) Fields {
	set := fsm.ValueOf(g.Limit.Clients)
	return Fields{
		{"name", g.Name}, {"description", g.Description}, {"rank", g.Rank},
		{"rights", each(g.Rights, func(r fsm.Right) string { return string(r) })},
		{"external", g.External}, {"claims", g.Claims}, {"enabled", !g.Disabled}, {"require_factor", g.RequireFactor},
		{"clients", t.NamesOfSet(&set)}, {"client_labels", set.Labels},
		{"all_clients", g.Limit.Clients == nil}, {"download", !g.Limit.NoDownload},
	}
}

// Token describes whom a token lets in.
func Token(t *fsm.Tables, token *fsm.Token) Fields {
	return Fields{{"user", nameOf(t, t.Users, token.User)}, {"roles", token.Roles}}
}

// AccessList describes an access list. Without one, all may use the object.
func AccessList(t *fsm.Tables, list *fsm.ACL) Fields {
	if list == nil {
		return Fields{{"users", "all"}, {"groups", "all"}}
	}
	return Fields{{"users", namesOf(t, t.Users, list.UserIDs)}, {"groups", namesOf(t, t.Groups, list.GroupIDs)}}
}

// Provider describes a provider of logins.
func Provider(t *fsm.Tables, p *fsm.Provider) Fields {
	return Fields{
		{"enabled", p.Enabled}, {"credential", nameOf(t, t.Credentials, p.Credential)}, {"urls", p.URLs},
		{"issuer", p.Issuer}, {"client_id", p.ClientID}, {"secret", Secret(p.Sealed)}, {"scopes", p.Scopes},
		{"name_field", p.NameField}, {"id_field", p.IDField}, {"groups_claim", p.GroupsClaim},
		{"factors", p.Factors}, {"ca", fingerprint(p.CA)},
	}
}

// Credential describes the account of a directory.
func Credential(t *fsm.Tables, c *fsm.Credential) Fields {
	d := &c.Directory
	return Fields{
		{"name", c.Name}, {"enabled", c.Enabled}, {"type", d.Type}, {"url", d.URL}, {"domain", d.Domain},
		{"user_base", d.UserBase}, {"base", d.Base}, {"manager", d.Manager}, {"secret", Secret(c.Sealed)},
		{"rank", d.Rank}, {"servers", namesOf(t, t.Nodes, c.Servers)},
	}
}
