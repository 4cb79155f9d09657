package credential

import (
	"bytes"
	"path"
	"regexp"
)

// maxLength is more than the bytes of the longest match in UTF-16.
const maxLength = 512

// pattern matches a token or a secret for joining, an API token, a session, a passphrase of bcm secrets create, and
// the cluster's key in the files of a manager.
var pattern = regexp.MustCompile(`^(bcm1-[am]s?-[a-z2-7]{26}-[a-z2-7]{52}|bcm[tsp]_[a-z2-7]{52}|` +
	`cluster_key":\s{0,8}"[A-Za-z0-9+/]{43}=")`)

// marks are how a credential begins, in ASCII and in UTF-16. Searching for them is much faster than the pattern.
var marks = [][]byte{[]byte("bcm"), []byte("b\x00c\x00m\x00"), []byte("cluster_key")}

// isIn reports whether data contains a whole credential.
func isIn(data []byte) bool {
	for _, mark := range marks {
		for rest := data; ; rest = rest[1:] {
			at := bytes.Index(rest, mark)
			if at < 0 {
				break
			}

			rest = rest[at:]
			candidate := rest[:min(len(rest), maxLength)]
			if mark[1] == 0 {
				candidate = bytes.ReplaceAll(candidate, []byte{0}, nil)
			}
			if pattern.Match(candidate) {
				return true
			}
		}
	}

	return false
}

var firstPassword = regexp.MustCompile(`^[a-z2-7]{26}\s*$`)

// isFirstPassword recognises the file admin-password of bcm secrets create. It needs the name, because an ID has the
// same form.
func isFirstPassword(name string, data []byte) bool {
	return path.Base(name) == "admin-password" && firstPassword.Match(data)
}
