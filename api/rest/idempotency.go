package rest

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/crypto/argon2"

	"bcm/api/problem"
)

// requestID returns the id that the client sent, or else the one that the manager made.
func (c *Call) requestID() string { return c.Request.Header.Get(problem.RequestHeader) }

// HasClientRequestID reports whether the client chose the request id, and so may retry with it.
func (c *Call) HasClientRequestID() bool { return c.hasClientRequestID }

// IsRepeated reports whether the state has the answer to this request already. A handler must then
// not refuse the request because of its own effect: [Call.Apply] returns the stored answer.
func (c *Call) IsRepeated() bool {
	return c.HasClientRequestID() && c.View.Requests.Has(c.answerKey(c.requestID()))
}

// answerKey returns the key under which the state stores the answer to a request of this user.
func (c *Call) answerKey(requestID string) string { return "user:" + c.User.Name + "/" + requestID }

const fingerprintBytes = 16

// fingerprint returns a hash by which the cluster tells a retry from another request with the same id, such as a
// change to another password.
func (c *Call) fingerprint() ([]byte, error) {
	body, secrets := splitSecrets(c.body)
	public := c.hashRequest(body)
	if len(secrets) == 0 {
		return public, nil
	}

	// Managers of format 16 ignore the secrets. A retry must match what they compute, and what they have stored.
	stored, isRetry := c.View.Requests.Get(c.answerKey(c.attemptID()))
	if c.View.AwaitsFormat(17) || (isRetry && bytes.Equal(stored.Sum, public)) {
		return public, nil
	}

	return c.hashSecrets(public, secrets)
}

// hashRequest returns a hash of the request with that body.
func (c *Call) hashRequest(body string) []byte {
	r := c.Request
	query := url.Values{}
	for name, values := range c.Query {
		if name != "redirect" {
			query[name] = values
		}
	}

	parts := []string{r.Method, r.URL.Path, query.Encode(), r.Header.Get("If-Match"), body}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))

	return sum[:fingerprintBytes]
}

// The cost of hashing secrets, which equals that of a stored password. Another cost changes the fingerprints, so
// it needs a new format.
const (
	secretHashPasses = 2
	secretHashKiB    = 19 * 1024
)

// hashSecrets extends the hash of a request by its secrets. The log and snapshots contain the result, so it must not
// help to guess a password. Nobody can test a guess without the cluster key, which is in neither of them. With the
// key, a guess costs as much as one against the password's stored hash.
func (c *Call) hashSecrets(public []byte, secrets []any) (sum []byte, err error) {
	text, err := json.Marshal(secrets)
	if err != nil {
		return nil, err
	}

	salt := hmac.New(sha256.New, c.Key[:])
	salt.Write([]byte("request/" + c.answerKey(c.attemptID()) + "/"))
	salt.Write(public)

	err = c.Limits.RunHash(c.Context(), func() {
		sum = argon2.IDKey(text, salt.Sum(nil), secretHashPasses, secretHashKiB, 1, fingerprintBytes)
	})

	return sum, err
}

// splitSecrets returns a JSON body in a normalised form with empty values for secrets, and those secrets. It
// returns nothing for invalid JSON, which the API refuses anyway.
func splitSecrets(body []byte) (public string, secrets []any) {
	var v any
	if json.Unmarshal(body, &v) != nil {
		return "", nil
	}

	secrets = removeSecrets(v)
	out, err := json.Marshal(v) // sorts the keys
	if err != nil {
		return "", nil
	}

	return string(out), secrets
}

// removeSecrets empties the secrets in a JSON value, and returns them in the order of their names.
func removeSecrets(v any) (secrets []any) {
	switch v := v.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if isSecretField(name) {
				secrets = append(secrets, v[name])
				v[name] = ""
				continue
			}
			secrets = append(secrets, removeSecrets(v[name])...)
		}
	case []any:
		for _, inner := range v {
			secrets = append(secrets, removeSecrets(inner)...)
		}
	}

	return secrets
}

// isSecretField reports whether a field with that name contains a secret.
func isSecretField(name string) bool {
	name = strings.ToLower(name)
	for _, word := range []string{"password", "secret", "token", "key"} {
		if strings.Contains(name, word) {
			return true
		}
	}

	return false
}
