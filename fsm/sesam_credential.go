package fsm

import (
	"slices"
	"time"

	"bcm/fsm/check"
	"bcm/fsm/table"
)

// Credential is an account with which SEP sesam servers query a directory, so that the
// people in it can log in there. Only the servers that it names get it.
type Credential struct {
	Meta
	Name      string    `cbor:"name"`
	Enabled   bool      `cbor:"enabled"`
	Directory Directory `cbor:"directory"`
	Servers   []string  `cbor:"servers,omitempty"` // ids of the servers that should have it, sorted, or [AllServers] alone
	Sealed    []byte    `cbor:"sealed,omitempty"`  // the secret, sealed under "credential/ID"
	Version   uint64    `cbor:"version,omitempty"` // of the secret: the applied index at which it was set
}

// AllServers stands for all managed servers.
const AllServers = "*"

var credentials = table.Define(table.Schema[Credential]{
	Name:  "credentials",
	Meta:  func(c *Credential) *Meta { return &c.Meta },
	Label: func(c *Credential) *string { return &c.Name },
	Texts: func(c *Credential, emit func(string)) {
		emit(c.Directory.URL)
		emit(c.Directory.Domain)
	},
})

func (*Credential) define() (schema table.AnySchema, commands []kind) {
	return credentials, []kind{
		command[CreateCredential]("credential.create", 1, UsersWrite, ""),
		command[UpdateCredential]("credential.update", 1, UsersWrite, ""),
		command[RemoveCredential]("credential.remove", 1, UsersWrite, ""),
	}
}

// wantedOn reports whether a server should have the credential.
func (c *Credential) wantedOn(s *SesamServer) bool {
	return slices.Contains(c.Servers, AllServers) || slices.Contains(c.Servers, s.ID)
}

// Owed reports whether a server that should have the credential lacks its newest secret.
func (c *Credential) Owed(s *SesamServer) bool {
	return s.Mode == Managed && c.wantedOn(s) && len(c.Sealed) > 0 && s.Secrets[c.ID] != c.Version
}

// checkDirectoryRights returns an error when the author has fewer rights than external
// groups give: the chosen directory decides which users are in these groups.
func (tx *Tx) checkDirectoryRights() error {
	for g := range tx.Groups.All() {
		if len(g.External) > 0 && tx.checkGroupRank(g) != nil {
			return Errorf(Denied, "user %s may not change credentials of directories: the external group %q gives group %s, which has more rights than %[1]s",
				tx.user().Name, g.External[0], g.Name)
		}
	}
	return nil
}

// checkCredential validates a credential and resolves its servers.
func (tx *Tx) checkCredential(c *Credential, servers []string) error {
	if err := check.Name(c.Name); err != nil {
		return err
	}
	if err := checkNameFree(tx.Credentials, "credential", c.ID, c.Name); err != nil {
		return err
	}
	if err := c.Directory.Check(); err != nil {
		return err
	}
	c.Servers = nil
	for _, ref := range servers {
		if ref == AllServers {
			c.Servers = []string{AllServers}
			return nil
		}
		n, ok := tx.Nodes.Find(ref)
		if ok {
			_, ok = tx.Servers.Get(n.ID)
		}
		if !ok {
			return invalidField("servers", "%q is neither a SEP sesam server of the grid nor * for all managed ones", ref)
		}
		c.Servers = append(c.Servers, n.ID)
	}
	c.Servers = sorted(c.Servers)
	return nil
}

// CreateCredential creates a credential.
type CreateCredential struct {
	ID        string    `cbor:"id"`
	Name      string    `cbor:"name"`
	Disabled  bool      `cbor:"disabled,omitempty"`
	Directory Directory `cbor:"directory"`
	Servers   []string  `cbor:"servers,omitempty"` // ids or names
	Sealed    []byte    `cbor:"sealed,omitempty"`
}

func (c *CreateCredential) newName() string { return c.Name }

func (c *CreateCredential) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Credentials, "credential", c.ID); err != nil {
		return "", err
	}
	if err := tx.checkDirectoryRights(); err != nil {
		return "", err
	}
	row := &Credential{Meta: Meta{ID: c.ID}, Name: c.Name, Enabled: !c.Disabled, Directory: c.Directory, Sealed: c.Sealed, Version: tx.Index}
	if err := tx.checkCredential(row, c.Servers); err != nil {
		return "", err
	}
	put(tx, tx.Credentials, row)
	return row.ID, nil
}

// UpdateCredential changes a credential. Absent fields stay as they are.
type UpdateCredential struct {
	ID       string             `cbor:"id"`
	IfIndex  uint64             `cbor:"if_index,omitempty"`
	Name     Opt[string]        `cbor:"name,omitempty"`
	Enabled  Opt[bool]          `cbor:"enabled,omitempty"`
	Type     Opt[DirectoryType] `cbor:"type,omitempty"`
	URL      Opt[string]        `cbor:"url,omitempty"`
	Domain   Opt[string]        `cbor:"domain,omitempty"`
	UserBase Opt[string]        `cbor:"user_base,omitempty"`
	Base     Opt[string]        `cbor:"base,omitempty"`
	Manager  Opt[string]        `cbor:"manager,omitempty"`
	Rank     Opt[int]           `cbor:"rank,omitempty"`
	Servers  Opt[[]string]      `cbor:"servers,omitempty"` // ids or names
	Sealed   []byte             `cbor:"sealed,omitempty"`  // a new secret
}

func (c *UpdateCredential) newName() string { return valueOf(c.Name) }

func (c *UpdateCredential) apply(tx *Tx) (string, error) {
	old, err := tx.credential(c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	row, servers := *old, old.Servers
	set(&row.Name, c.Name)
	set(&row.Enabled, c.Enabled)
	set(&row.Directory.Type, c.Type)
	set(&row.Directory.URL, c.URL)
	set(&row.Directory.Domain, c.Domain)
	set(&row.Directory.UserBase, c.UserBase)
	set(&row.Directory.Base, c.Base)
	set(&row.Directory.Manager, c.Manager)
	set(&row.Directory.Rank, c.Rank)
	set(&servers, c.Servers)
	if len(c.Sealed) > 0 {
		row.Sealed, row.Version = c.Sealed, tx.Index
		tx.detail = "secret"
	}
	if err := tx.checkCredential(&row, servers); err != nil {
		return "", err
	}
	put(tx, tx.Credentials, &row)
	return row.ID, nil
}

// RemoveCredential removes a credential from the cluster and from the servers that got it.
type RemoveCredential struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *RemoveCredential) apply(tx *Tx) (string, error) {
	row, err := tx.credential(c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	drop(tx, tx.Credentials, row.ID)
	return row.ID, nil
}

// credential finds a credential and checks that the author may change it.
func (tx *Tx) credential(id string, ifIndex uint64) (*Credential, error) {
	c, ok := tx.Credentials.Get(id)
	if !ok {
		return nil, notFound("credential", id)
	}
	if err := checkUnchanged(&c.Meta, ifIndex); err != nil {
		return nil, err
	}
	return c, tx.checkDirectoryRights()
}

// removeFromCredentials takes a removed server out of all credentials.
func (tx *Tx) removeFromCredentials(server string) {
	for _, old := range slices.Collect(tx.Credentials.All()) {
		if slices.Contains(old.Servers, server) {
			c := *old
			c.Servers = slices.DeleteFunc(slices.Clone(c.Servers), func(id string) bool { return id == server })
			put(tx, tx.Credentials, &c)
		}
	}
}

// Password is a new password of a user that some servers have not got yet. The cluster
// itself only keeps the hash, which is of no use to a server. The row is dropped when all
// servers have the password.
type Password struct {
	Meta             // ID is that of the user
	Sealed  []byte   `cbor:"sealed"`  // under "secret/ID"; empty after it has expired, when the user has to set the password again
	Waiting []string `cbor:"waiting"` // ids of servers, sorted
	Expires Time     `cbor:"expires"`
}

// KeepPasswords is how long a password is kept for servers that are offline. A server that
// comes back later has an older one, until the user sets a password again.
const KeepPasswords = 24 * time.Hour

var passwords = table.Define(table.Schema[Password]{
	Name: "passwords",
	Meta: func(p *Password) *Meta { return &p.Meta },
	Indexes: []table.Index[Password]{
		table.ByNumber("expires", func(p *Password) *Time { return &p.Expires }, func(p *Password) bool { return len(p.Sealed) > 0 }),
		// the passwords that each server still has to get
		table.ByEach("waiting", func(p *Password, emit func(string)) {
			for _, server := range p.Waiting {
				emit(server)
			}
		}),
	},
})

func (*Password) define() (schema table.AnySchema, commands []kind) {
	return passwords, []kind{
		command[ExpirePassword]("password.expire", 1, "", "plan"),
	}
}

// queuePassword keeps a user's new password for all servers that can have the user.
// Standalone servers get it when they are managed again. Without a sealed password, servers
// that still wait for an older one get none.
func (tx *Tx) queuePassword(user string, sealed []byte) {
	u, _ := tx.Users.Get(user)
	p := &Password{Meta: Meta{ID: user}, Sealed: sealed, Expires: tx.At.Add(KeepPasswords)}
	for s := range tx.Servers.All() {
		if s.Lacks[CanUsers] == "" && !s.Untouched(ServerUser, u.Name) {
			p.Waiting = append(p.Waiting, s.ID)
		}
	}
	if len(sealed) == 0 || len(p.Waiting) == 0 {
		drop(tx, tx.Passwords, user)
		return
	}
	put(tx, tx.Passwords, p)
}

// delivered records that a server has got the password with that ciphertext.
func (tx *Tx) delivered(user, server string, sealed []byte) {
	if p, ok := tx.Passwords.Get(user); ok && slices.Equal(p.Sealed, sealed) { // otherwise it has been changed again since
		tx.stopWaiting(p, server)
	}
}

// stopWaiting records that a server no longer waits for a password.
func (tx *Tx) stopWaiting(old *Password, server string) {
	p := *old
	p.Waiting = slices.DeleteFunc(slices.Clone(p.Waiting), func(id string) bool { return id == server })
	if len(p.Waiting) == 0 {
		drop(tx, tx.Passwords, p.ID)
		return
	}
	put(tx, tx.Passwords, &p)
}

// Outdated returns the ids of the managed servers that lack a user's newest password, and
// until when it is kept for them. The time is 0 when the user has to set the password
// again.
func (t *tables) Outdated(user string) (servers []string, until Time) {
	p, ok := t.Passwords.Get(user)
	if !ok {
		return nil, 0
	}
	for _, id := range p.Waiting {
		if s, ok := t.Servers.Get(id); ok && s.Mode == Managed {
			servers = append(servers, id)
		}
	}
	if len(p.Sealed) == 0 {
		return servers, 0
	}
	return servers, p.Expires
}

// ExpirePassword deletes a password that some servers did not get in time.
type ExpirePassword struct {
	ID string `cbor:"id"` // of the user
}

func (c *ExpirePassword) apply(tx *Tx) (string, error) {
	p, ok := tx.Passwords.Get(c.ID)
	if !ok {
		return "", notFound("password", c.ID)
	}
	if p.Expires > tx.At {
		return "", Errorf(Conflict, "the password is kept until %s", p.Expires)
	}
	old := *p
	old.Sealed = nil
	put(tx, tx.Passwords, &old)
	return c.ID, nil
}
