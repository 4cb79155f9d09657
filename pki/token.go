package pki

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
)

// TokenPrefix begins each join token. No address begins with it, so it tells the two apart where
// either is accepted.
const TokenPrefix = "bcm1-"

const (
	// BearerAPI begins the tokens of API clients.
	BearerAPI = "bcmt_"
	// BearerSession begins the tokens of sessions.
	BearerSession = "bcms_"
)

// ErrToken is wrapped when a text is not a valid join token.
var ErrToken = errors.New("not a join token")

// Token is a join token. It entitles a node to one certificate, and contains the digest by
// which the node recognises the cluster before it sends the token.
type Token struct {
	Manager bool   // for a manager; otherwise for an agent
	ID      string // public; id of the row in the state
	Secret  string // 256 bits; the state only stores [Token.Hash]
	Pin     string // digest of the authority's bundle; see [Pin]
	Lasting bool   // valid until it is revoked; Pin is the public half of its proof key
}

// NewToken returns a token with a new id and secret.
func NewToken(manager bool, pin string) Token {
	secret := NewSecret()
	return Token{
		Manager: manager,
		ID:      NewID(),
		Secret:  base32Lower.EncodeToString(secret[:]),
		Pin:     pin,
	}
}

// ParseToken reads the text of a token, and ignores space around it. Each token has exactly one
// valid text. The error wraps [ErrToken] and says what is wrong. It never contains the text,
// which may include most of the secret.
func ParseToken(s string) (Token, error) {
	rest, ok := strings.CutPrefix(strings.TrimSpace(s), TokenPrefix)
	if !ok {
		return Token{}, fmt.Errorf("%w: it does not begin with %q", ErrToken, TokenPrefix)
	}

	parts := strings.Split(rest, "-")
	if len(parts) != 4 {
		return Token{}, fmt.Errorf("%w: it has %d parts instead of 5; was it copied whole?", ErrToken, 1+len(parts))
	}

	kind, lasting := strings.CutSuffix(parts[0], "s")
	t := Token{
		Manager: kind == "m",
		Lasting: lasting,
		ID:      parts[1],
		Secret:  parts[2],
		Pin:     parts[3],
	}

	if kind != "m" && kind != "a" {
		return Token{}, fmt.Errorf("%w: its second part is neither a (agent) nor m (manager)", ErrToken)
	}
	if !isBase32(t.ID, idBytes) {
		return Token{}, fmt.Errorf("%w: its id is damaged; was it copied whole, in lower case?", ErrToken)
	}
	if !isBase32(t.Secret, secretBytes) {
		return Token{}, fmt.Errorf("%w: its secret is damaged; was it copied whole, in lower case?", ErrToken)
	}

	digest, err := hex.DecodeString(t.Pin)
	if err != nil || len(digest) != sha256.Size || strings.ToLower(t.Pin) != t.Pin {
		return Token{}, fmt.Errorf("%w: its pin is damaged; was it copied whole, in lower case?", ErrToken)
	}

	if t.Lasting && t.Manager && t != t.WithProofKey(t.ProofKey()) {
		return Token{}, fmt.Errorf("%w: its parts don't fit together; copy the managers' secret again", ErrToken)
	}

	return t, nil
}

// isBase32 reports whether s is the exact encoding of n bytes.
func isBase32(s string, n int) bool {
	b, err := base32Lower.DecodeString(s)
	return err == nil && len(b) == n && base32Lower.EncodeToString(b) == s
}

// String returns the text of the token, including its secret.
func (t Token) String() string {
	kind := "a"
	if t.Manager {
		kind = "m"
	}
	if t.Lasting {
		kind += "s"
	}

	return TokenPrefix + strings.Join([]string{kind, t.ID, t.Secret, t.Pin}, "-")
}

// Hash returns the hash that the state stores instead of the secret.
func (t Token) Hash() []byte { return HashSecret(t.Secret) }

// NewBearer returns a random token of 256 bits. The prefix, [BearerAPI] or [BearerSession],
// lets people and secret scanners recognise it.
func NewBearer(prefix string) string {
	secret := NewSecret()
	return prefix + base32Lower.EncodeToString(secret[:])
}

// HashSecret returns the SHA-256 that the state stores instead of a token's secret. This is
// only secure for random secrets, which nobody can guess. Use [HashPassword] for passwords.
func HashSecret(secret string) []byte {
	sum := sha256.Sum256([]byte(secret))
	return sum[:]
}

// EqualHash compares two hashes in constant time. An empty hash equals nothing, not even
// another empty one.
func EqualHash(a, b []byte) bool {
	return len(a) > 0 && subtle.ConstantTimeCompare(a, b) == 1
}
