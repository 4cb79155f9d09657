package rest

import (
	"crypto/sha256"
	"encoding/json"
	"net/url"
	"strings"

	"bcm/api/problem"
)

// requestID returns the id that the client sent, or else the one that the manager made.
func (c *Call) requestID() string { return c.Request.Header.Get(problem.RequestHeader) }

// HasClientRequestID reports whether the client chose the request id, and so may retry with it.
func (c *Call) HasClientRequestID() bool { return c.hasClientRequestID }

// IsRepeated reports whether the state has the answer to this request already. A handler must then
// not refuse the request because of its own effect: [Call.Apply] returns the stored answer.
func (c *Call) IsRepeated() bool {
	return c.HasClientRequestID() && c.View.Requests.Has("user:"+c.User.Name+"/"+c.requestID())
}

// fingerprint returns a hash of the request without its secrets.
func (c *Call) fingerprint() []byte {
	r := c.Request
	query := url.Values{}
	for name, values := range c.Query {
		if name != "redirect" {
			query[name] = values
		}
	}

	parts := []string{r.Method, r.URL.Path, query.Encode(), r.Header.Get("If-Match"), withoutSecrets(c.body)}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))

	return sum[:16]
}

// withoutSecrets returns a JSON body in a normalised form, with empty values for secrets. It
// returns an empty string for invalid JSON, which the API refuses anyway.
func withoutSecrets(body []byte) string {
	if len(body) == 0 {
		return ""
	}

	var v any
	if json.Unmarshal(body, &v) != nil {
		return ""
	}

	removeSecrets(v)
	out, err := json.Marshal(v) // sorts the keys
	if err != nil {
		return ""
	}

	return string(out)
}

func removeSecrets(v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, inner := range v {
			if isSecretField(name) {
				v[name] = ""
				continue
			}
			removeSecrets(inner)
		}
	case []any:
		for _, inner := range v {
			removeSecrets(inner)
		}
	}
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
