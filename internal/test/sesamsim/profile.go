package sesamsim

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"bcm/internal/test/sesamsim/access"
)

// Release has the differences between the simulated releases.
type Release struct {
	Version            string // such as 5.2.0.3
	LoginReturnsString bool   // instead of an object with the session
}

// Releases returns the releases that can be simulated.
func Releases() map[string]Release {
	return map[string]Release{
		"5.1": {Version: "5.1.0.7", LoginReturnsString: true},
		"5.2": {Version: "5.2.0.3"},
	}
}

// Profile replaces assumptions about unknown details, so that the real values can be used once
// they are known.
type Profile struct {
	// Roles are all roles of the server. Only the names All and ReadOnly are documented.
	Roles []Role `json:"roles"`
	// Directories are the LDAP and AD servers behind the credentials.
	Directories []access.Directory `json:"directories"`
	// ResultFields renames members of results: {"savesetId": "saveset"}.
	ResultFields map[string]string `json:"result_fields"`
}

// Role is a role of groups.
type Role struct {
	ID   int64  `json:"id"`
	Name string `json:"name"`
}

// ReadProfile reads a profile and refuses unknown members. Without a path it returns the
// assumed values.
func ReadProfile(path string, usualIDs bool) (Profile, error) {
	p := Profile{Roles: []Role{{1, "ReadOnly"}, {2, "All"}}}
	if !usualIDs {
		p.Roles = []Role{{1, "SuperUser"}, {2, "All"}, {3, "Restore"}, {4, "ReadOnly"}}
	}
	if path == "" {
		return p, nil
	}

	b, err := os.ReadFile(path)
	if err != nil {
		return p, fmt.Errorf("--profile: %w", err)
	}

	d := json.NewDecoder(strings.NewReader(string(b)))
	d.DisallowUnknownFields()
	if err := d.Decode(&p); err != nil {
		return p, fmt.Errorf("--profile %s: %w", path, err)
	}

	return p, nil
}
