package loginapi

import (
	"context"
	"slices"
	"strings"
	"time"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// offerTimeout is the longest that an offer delays a login.
const offerTimeout = 2 * time.Second

// passwordOffer returns the command that brings the password of a login to the managed servers that lack it, or nil.
// An account that may be another person's gets no password from a login.
func passwordOffer(c *rest.Call, user *fsm.User, in *Login) *command.OfferPassword {
	v := c.View
	lacking, keptUntil := sesamsync.ServersLackingPassword(v.Tables, user.ID)
	for _, l := range v.PairingsOf(fsm.ServerUser, user.ID) {
		if l.Edited && !l.OwnPassword && !slices.Contains(lacking, l.Server) {
			lacking, keptUntil = append(lacking, l.Server), 0
		}
	}

	isCertain := func(server string) bool { return !v.PairingOn(server, fsm.ServerUser, user.ID).DoubtPassword }
	if user.Provider != "" || keptUntil != 0 || !slices.ContainsFunc(lacking, isCertain) {
		return nil
	}

	password, trimmed := in.Password, strings.TrimSpace(in.Password)
	if in.MayTrim && trimmed != password {
		switch matched, err := checkLocalPassword(c, user, password); {
		case err != nil:
			return nil // the next login tries again
		case matched == nil:
			password = trimmed
		}
	}

	return &command.OfferPassword{ID: user.ID, Password: user.Password, Secret: c.SealUserPassword(user.ID, password)}
}

// beginPasswordSession is [beginSession], followed by the offer if there is one. A failed offer doesn't fail the login.
func beginPasswordSession(
	c *rest.Call, user *fsm.User, cmd *command.CreateSession, offer *command.OfferPassword,
) (LoggedIn, error) {
	cmd.Method = fsm.ByPassword
	out, err := beginSession(c, user, cmd)
	if err != nil || offer == nil {
		return out, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), offerTimeout)
	defer cancel()

	view := c.View
	if _, err := c.ApplyBy(ctx, "system:login", offer); err != nil {
		c.View = view // a failed call may leave none
		c.Logger.Warn("password not passed on to servers", "user", user.Name, "error", err)
	}

	return out, nil
}
