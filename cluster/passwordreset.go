package cluster

import (
	"context"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// Root on the host of a manager can give a user a new password.
//
// The caller connects to the manager's members' port with that manager's own identity. Nobody has
// to be logged in: a caller who can read the manager's key can read all secrets of the cluster
// anyway.

// passwordResetPath is the path of the call on the members' port.
const passwordResetPath = "/v1/password"

// PasswordReset asks for a new password.
type PasswordReset struct {
	User     string `cbor:"user"` // name or id
	Password string `cbor:"password"`

	ClearFactors bool `cbor:"clear_factors,omitempty"`
}

// ResetResult describes the user whose password was reset.
type ResetResult struct {
	User        string `cbor:"user"` // name
	WasDisabled bool   `cbor:"was_disabled"`
	APITokens   int    `cbor:"api_tokens"`        // the number of the user's API tokens, which are not revoked
	Factors     int    `cbor:"factors,omitempty"` // the number of second factors that the user still has
}

// RequestPasswordReset sends a request to the manager whose identity is self, at the address of its members' port.
// The error is an [*fsm.Error], or an [*rpc.LeaderError] if the manager did not answer.
func RequestPasswordReset(
	ctx context.Context,
	self *pki.Holder,
	address string,
	in PasswordReset,
) (ResetResult, error) {
	client := rpc.NewLocalClient(self, address)
	defer client.Close()

	var done ResetResult
	err := client.Post(ctx, self.Identity().ID, passwordResetPath, in, &done)

	return done, err
}

// passwordResetCluster reads and changes the state.
type passwordResetCluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// applyPasswordReset sets the password, enables the user and ends their sessions. The audit trail names the
// manager. key encrypts the password for managed SEP sesam servers.
func applyPasswordReset(
	ctx context.Context,
	cluster passwordResetCluster,
	key pki.Key,
	manager string,
	in PasswordReset,
) (ResetResult, error) {
	v, err := cluster.View(ctx, fsm.Linearizable())
	if err != nil {
		return ResetResult{}, err
	}

	user, ok := v.Users.Find(in.User)
	if !ok {
		return ResetResult{}, fsm.Errorf(
			fsm.NotFound,
			"there is no user %q; the superusers are %q",
			in.User,
			superusers(v),
		)
	}

	if err := pki.CheckPasswordPolicy(in.Password, user.Name); err != nil {
		return ResetResult{}, fsm.Errorf(fsm.Invalid, "%v", err)
	}

	update := &command.UpdateUser{
		ID:       user.ID,
		Enabled:  new(true),
		Password: new(pki.HashPassword(in.Password)),
	}
	if v.Servers.Len() > 0 {
		update.Secret = pki.Seal(key, "secret/"+user.ID, []byte(in.Password))
	}

	author, factors := "system:reset-password@"+manager, len(v.LoginOf(user.ID).Factors)
	if _, err := cluster.Apply(ctx, author, update); err != nil {
		return ResetResult{}, err
	}

	if in.ClearFactors && factors > 0 {
		if _, err := cluster.Apply(ctx, author, &command.ResetFactors{ID: user.ID}); err != nil {
			return ResetResult{}, err
		}
		factors = 0
	}

	return ResetResult{
		User:        user.Name,
		WasDisabled: !user.Enabled,
		Factors:     factors,
		APITokens:   countAPITokens(v, user.ID),
	}, nil
}

// superusers returns the names of all superusers.
func superusers(v *fsm.View) (names []string) {
	if group, ok := v.Groups.Find(fsm.Superusers); ok {
		for user := range v.Users.By("group", group.ID) {
			names = append(names, user.Name)
		}
	}

	return names
}

func countAPITokens(v *fsm.View, user string) (count int) {
	for token := range v.Tokens.By("user", user) {
		if token.Kind == fsm.APIToken && !token.Revoked {
			count++
		}
	}

	return count
}
