package setup

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
	"bcm/internal/jsonfile"
	"bcm/pki"
	"bcm/pki/kit"
)

// secret is a password or a passphrase.
type secret struct {
	Text        string `json:"text,omitempty"`
	IsGenerated bool   `json:"generated,omitempty"` // so the user doesn't know it yet
}

// secrets are those of a new grid. They stay in the manager's directory, which backups leave out, until the user has
// seen them.
type secrets struct {
	Password   secret `json:"password"`
	Passphrase secret `json:"passphrase"`
}

func secretsFile(dir string) jsonfile.File[secrets] {
	return jsonfile.File[secrets]{Path: filepath.Join(dir, "setup-secrets.json"), Mode: 0o600, Format: 1}
}

func forgetSecrets(dir string) error {
	err := os.Remove(secretsFile(dir).Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	return err
}

// chooseSecrets reads the secrets that the flags name, and generates the others. A recovery has its passphrase.
func (s *setup) chooseSecrets() (chosen secrets, err error) {
	if s.passwordFile == "-" && s.passphraseFile == "-" {
		return chosen, usage.Errorf("only one of the password and the passphrase can come from standard input")
	}

	checkPassword := func(text string) error { return pki.CheckPasswordPolicy(text, datadir.FirstAdmin) }
	chosen.Password, err = s.chooseSecret(s.passwordFile, checkPassword)
	if err != nil || s.recover {
		return chosen, err
	}

	chosen.Passphrase, err = s.chooseSecret(s.passphraseFile, kit.CheckPassphrase)
	return chosen, err
}

func (s *setup) chooseSecret(file string, check func(string) error) (secret, error) {
	if file == "" {
		return secret{Text: generateSecret(), IsGenerated: true}, nil
	}

	text, err := s.app.Password(s.cmd, file, "", true)
	if err == nil {
		err = check(text)
	}
	if err != nil {
		return secret{}, usage.Errorf("%s: %v", file, err)
	}

	return secret{Text: text}, nil
}

// secretFilePatterns returns the excludes that keep the files with the chosen password and passphrase out of this
// machine's backups, which Restore users can read. Their content doesn't show what they are.
func (f *flags) secretFilePatterns() (patterns []string) {
	for _, file := range []string{f.passwordFile, f.passphraseFile} {
		stored, err := realPath(file)
		if err != nil || file == "" || file == "-" {
			continue // such as a pipe, which no backup contains
		}

		if len(f.paths) == 0 {
			patterns = append(patterns, globCharacters.Replace(stored))
		}

		for _, source := range f.paths { // a pattern names the source path as it was typed
			folder, err := realPath(source)
			rest, _ := filepath.Rel(folder, stored)
			if err == nil && filepath.IsLocal(rest) {
				patterns = append(patterns, globCharacters.Replace(filepath.Join(source, rest)))
			}
		}
	}

	return slices.Compact(patterns)
}

// realPath returns the absolute path of an existing file, without symlinks.
func realPath(file string) (string, error) {
	absolute, err := filepath.Abs(file)
	if err != nil {
		return "", err
	}

	return filepath.EvalSymlinks(absolute)
}

var groupsOfFour = regexp.MustCompile(`....`)

// generateSecret returns 120 random bits in a form that people can copy by hand.
func generateSecret() string {
	return strings.Join(groupsOfFour.FindAllString(strings.ToLower(rand.Text()), 6), "-")
}

// String returns what the user needs to know about the secret.
func (s secret) String() string {
	if s.IsGenerated {
		return s.Text
	}

	return "(the one that you chose)"
}
