package passwordreset

import (
	"context"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/accesscmd"
	"bcm/pki"
)

// Path is the path of the call on the members' port.
const Path = "/v1/password"

// Request asks for a new password.
type Request struct {
	User     string `cbor:"user"` // name or id
	Password string `cbor:"password"`
}

// Result describes the user whose password was reset.
type Result struct {
	User        string `cbor:"user"` // name
	WasDisabled bool   `cbor:"was_disabled"`
	APITokens   int    `cbor:"api_tokens"` // the number of the user's API tokens, which are not revoked
}

// Call sends a request to the manager whose identity is self, at the address of its members' port.
// The error is an [*fsm.Error], or an [*rpc.LeaderError] if the manager did not answer.
func Call(ctx context.Context, self *pki.Holder, address string, in Request) (Result, error) {
	client := rpc.NewLocalClient(self, address)
	defer client.Close()

	var done Result
	err := client.Post(ctx, self.Identity().ID, Path, in, &done)

	return done, err
}

// Cluster reads and changes the state.
type Cluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// Apply sets the password, enables the user and ends their sessions. The audit trail names the
// manager. key encrypts the password for managed SEP sesam servers.
func Apply(ctx context.Context, cluster Cluster, key pki.Key, manager string, in Request) (Result, error) {
	v, err := cluster.View(ctx, fsm.Linearizable())
	if err != nil {
		return Result{}, err
	}

	user, ok := v.Users.Find(in.User)
	if !ok {
		return Result{}, fsm.Errorf(fsm.NotFound, "there is no user %q; the superusers are %q", in.User, superusers(v))
	}

	if err := pki.CheckPasswordPolicy(in.Password, user.Name); err != nil {
		return Result{}, fsm.Errorf(fsm.Invalid, "%v", err)
	}

	update := &accesscmd.UpdateUser{
		ID:       user.ID,
		Enabled:  new(true),
		Password: new(pki.HashPassword(in.Password)),
	}
	if v.Servers.Len() > 0 {
		update.Secret = pki.Seal(key, "secret/"+user.ID, []byte(in.Password))
	}

	if _, err := cluster.Apply(ctx, "system:reset-password@"+manager, update); err != nil {
		return Result{}, err
	}

	return Result{
		User:        user.Name,
		WasDisabled: !user.Enabled,
		APITokens:   countAPITokens(v, user.ID),
	}, nil
}

// superusers returns the names of all superusers.
func superusers(v *fsm.View) (names []string) {
	if group, ok := v.Groups.Find(access.Superusers); ok {
		for user := range v.Users.By("group", group.ID) {
			names = append(names, user.Name)
		}
	}

	return names
}

func countAPITokens(v *fsm.View, user string) (count int) {
	for token := range v.Tokens.By("user", user) {
		if token.Kind == access.APIToken {
			count++
		}
	}

	return count
}
