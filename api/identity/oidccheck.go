package identity

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"github.com/coreos/go-oidc/v3/oidc"
)

// CheckClient returns an error if the provider refuses the id or the secret of bcm.
func (o *OIDC) CheckClient(ctx context.Context) error {
	_, err := o.redeem(ctx, "test-of-the-client")
	if err == nil || isAboutToken(errorCode(err)) {
		return nil
	}

	return o.explain(err)
}

// CheckOfflineAccess returns an error unless logins ask for a refresh token that ends with its user.
func (o *OIDC) CheckOfflineAccess() error {
	if slices.Contains(o.Scopes(), oidc.ScopeOfflineAccess) || o.provider.Issuer == "https://accounts.google.com" {
		return nil
	}

	return fmt.Errorf("logins don't ask for offline_access, so leavers may keep their access; allow it at the "+
		"provider, and run: bcm provider update %s --scope %s,offline_access",
		advice.Quote(o.provider.Name), advice.Quote(strings.Join(o.Scopes(), ",")))
}

var errSharedKey = errors.New("it signs tokens with the client's secret (HS256 or the like); " +
	"give the client a signing key there, such as RS256")

// CheckSignatures returns an error if the provider offers no signature that bcm accepts.
func (o *OIDC) CheckSignatures() error {
	usable := func(name string) bool { return !strings.HasPrefix(name, "HS") && name != "none" }
	if len(o.algorithms) > 0 && !slices.ContainsFunc(o.algorithms, usable) {
		return errSharedKey
	}

	return nil
}

func isSignedWithSecret(token string) bool {
	var header struct{ Alg string }
	encoded, _, _ := strings.Cut(token, ".")
	data, err := base64.RawURLEncoding.DecodeString(encoded)

	return err == nil && json.Unmarshal(data, &header) == nil && strings.HasPrefix(header.Alg, "HS")
}
