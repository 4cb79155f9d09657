package kit

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"filippo.io/age"
	"golang.org/x/text/unicode/norm"

	"bcm/pki"
)

var (
	// ErrPassphrase is wrapped when a passphrase does not open a kit.
	ErrPassphrase = errors.New("the passphrase is wrong")
	// ErrKey is wrapped when a key pair is damaged or its parts do not belong together.
	ErrKey = errors.New("not a key pair of a recovery kit")
)

// Lock is the public part of a [Key]. Kits are encrypted with it, and opened with the passphrase.
type Lock struct {
	Recipient string `json:"recipient"` // public key in age's format
	Identity  []byte `json:"identity"`  // the private key, encrypted with the passphrase
}

// Key is a key pair for kits.
type Key struct {
	Lock
	identity *age.X25519Identity
}

// workFactor makes each attempt with a passphrase take about a second and 256 MiB of memory.
const workFactor = 18

// CheckPassphrase returns an error if a passphrase is short or easy to guess. Somebody who
// finds a kit can try passphrases for years.
func CheckPassphrase(passphrase string) error {
	if n := utf8.RuneCountInString(passphrase); n < pki.MinPasswordLength {
		return fmt.Errorf("the passphrase has %d characters, at least %d are needed; take several words",
			n, pki.MinPasswordLength)
	}
	if err := pki.CheckPasswordPolicy(passphrase, ""); err != nil {
		return fmt.Errorf("the passphrase is too easy to guess: %w", err)
	}

	return nil
}

// NewKey creates a key pair that the passphrase opens.
func NewKey(passphrase string) (*Key, error) { return newKey(passphrase, workFactor) }

// NewKeyForRandomPassphrase is like [NewKey] for a passphrase that nobody can guess, however fast the attempts are.
func NewKeyForRandomPassphrase(passphrase string) (*Key, error) { return newKey(passphrase, 10) }

func newKey(passphrase string, factor int) (*Key, error) {
	//lint:ignore SA1019 released kits and state copies have this kind of key
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, err
	}

	r, err := age.NewScryptRecipient(normalise(passphrase))
	if err != nil {
		return nil, err
	}

	r.SetWorkFactor(factor)
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, r)
	if err != nil {
		return nil, err
	}
	if _, err := io.WriteString(w, identity.String()); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}

	return &Key{Lock{Recipient: identity.Recipient().String(), Identity: sealed.Bytes()}, identity}, nil
}

// normalise returns a passphrase in Unicode normal form C, since some systems encode ü as one
// character and others as two.
func normalise(passphrase string) string { return norm.NFC.String(passphrase) }

// Check returns an error if kits cannot be encrypted with the lock. The error wraps [ErrKey].
func (l Lock) Check() error {
	//lint:ignore SA1019 released kits and state copies have this kind of key
	if _, err := age.ParseX25519Recipient(l.Recipient); err != nil {
		return fmt.Errorf("%w: the public key cannot be read: %w", ErrKey, err)
	}

	// Decrypting with headerProbe only reads the header, and skips the slow scrypt.
	none := &headerProbe{}
	_, err := age.Decrypt(bytes.NewReader(l.Identity), none)
	if err == nil || !none.scrypt {
		return fmt.Errorf("%w: the private key is not encrypted with a passphrase", ErrKey)
	}

	return nil
}

// headerProbe is an identity that decrypts nothing and records how a file is encrypted.
type headerProbe struct{ scrypt bool }

// Unwrap implements [age.Identity].
func (o *headerProbe) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	o.scrypt = len(stanzas) == 1 && stanzas[0].Type == "scrypt"
	return nil, age.ErrIncorrectIdentity
}

// Open returns the key pair if the passphrase is right. The error wraps [ErrPassphrase] or
// [ErrKey].
func (l Lock) Open(passphrase string) (*Key, error) {
	id, err := age.NewScryptIdentity(normalise(passphrase))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPassphrase, err)
	}

	id.SetMaxWorkFactor(workFactor + 2) // limits the memory that a foreign file can use
	r, err := age.Decrypt(bytes.NewReader(l.Identity), id)
	if _, wrong := errors.AsType[*age.NoIdentityMatchError](err); wrong {
		return nil, ErrPassphrase
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}

	secret, err := io.ReadAll(io.LimitReader(r, 1<<10))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}

	return l.WithSecret(string(secret))
}

// WithSecret returns the key pair for the lock's private key. The error wraps [ErrKey].
func (l Lock) WithSecret(secret string) (*Key, error) {
	identity, err := age.ParseX25519Identity(secret)
	if err != nil {
		return nil, fmt.Errorf("%w: the private key cannot be read", ErrKey) // the cause may contain the key
	}
	if identity.Recipient().String() != l.Recipient {
		return nil, fmt.Errorf("%w: the public key belongs to another private key", ErrKey)
	}

	return &Key{l, identity}, nil
}

// Secret returns the unencrypted private key, for [Lock.WithSecret].
func (k *Key) Secret() string { return k.identity.String() }

// Proof returns a value that only owners of the private key can compute. It shows readers that
// a kit is genuine.
func (k *Key) Proof() []byte {
	mac := hmac.New(sha256.New, []byte(k.identity.String()))
	mac.Write([]byte("bcm recovery kit"))
	return mac.Sum(nil)
}
