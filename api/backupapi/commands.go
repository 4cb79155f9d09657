package backupapi

import (
	"maps"
	"slices"
	"strings"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/pki"
)

// CommandInput sets how the commands of a backup run: those before and after it, and the
// command whose output is backed up.
type CommandInput struct {
	// User on the backup manager that runs the commands; empty means the user of the agent
	CommandUser *string `json:"command_user,omitempty" example:"postgres"`

	// Secret environment variables of the commands, by name. Values are stored encrypted and cannot
	// be read. Omitted variables are kept; an empty value removes one
	Secrets map[string]string `json:"secrets,omitempty"`
}

// maxSecretLength is the maximum length of a secret's value.
const maxSecretLength = 4 << 10

// SealSecrets encrypts the secrets of commands, each under its own id. Empty values stay empty.
func SealSecrets(c *rest.Call, values map[string]string) (sealed []fsm.Secret, err error) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		value := values[name]
		if len(value) > maxSecretLength || strings.ContainsRune(value, 0) {
			return nil, rest.Invalid("secrets", "%s must have at most %d bytes and no zero bytes",
				name, maxSecretLength)
		}

		id := pki.NewID()
		sealed = append(sealed, fsm.Secret{
			Name:   name,
			ID:     id,
			Sealed: c.Seal("command/"+id, value),
		})
	}

	return sealed, nil
}

// commandOptions returns the command options of a backup without a task, or nil if there are none.
func (in *CommandInput) commandOptions(c *rest.Call) (*fsm.CommandOptions, error) {
	if in.CommandUser == nil && len(in.Secrets) == 0 {
		return nil, nil
	}

	secrets, err := SealSecrets(c, in.Secrets)
	out := &fsm.CommandOptions{Secrets: secrets}
	if in.CommandUser != nil {
		out.User = *in.CommandUser
	}

	return out, err
}
