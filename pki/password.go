package pki

import (
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/crypto/argon2"
	"golang.org/x/text/unicode/norm"
)

// ErrHash is wrapped when a stored password hash is invalid or uses unacceptable parameters.
var ErrHash = errors.New("unusable password hash")

// passwordHash is a password hash in the PHC string format:
// $argon2id$v=19$m=<KiB>,t=<passes>,p=<lanes>$<salt>$<key>.
type passwordHash struct {
	memory uint32 // KiB
	passes uint32
	lanes  uint8
	salt   []byte
	key    []byte
}

// Parameters of new hashes. Each hash takes 19 MiB and about 30 ms of processor time. With more
// memory, many simultaneous logins could exhaust a manager.
const (
	argonMemory    = 19 * 1024
	argonPasses    = 2
	argonLanes     = 1
	argonSaltBytes = 16
	argonKeyBytes  = 32
)

// Limits for the parameters of stored hashes. An imported hash must not be able to use up a
// manager's memory or time.
const (
	maxHashLength     = 256
	maxMemory         = 64 * 1024
	maxPasses         = 8
	maxLanes          = 4
	minSaltBytes      = 8
	minKeyBytes       = 16
	maxSaltOrKeyBytes = 64
)

// HashPassword returns the argon2id hash of a password with a new random salt. It takes 19 MiB
// and tens of milliseconds, so the caller must limit the number of concurrent calls.
func HashPassword(password string) string {
	h := passwordHash{
		memory: argonMemory,
		passes: argonPasses,
		lanes:  argonLanes,
		salt:   make([]byte, argonSaltBytes),
	}

	fillRandom(h.salt)
	h.key = h.derive(norm.NFC.String(password), argonKeyBytes)
	return h.String()
}

// CheckPassword reports whether a password matches a hash. Like [HashPassword], it is expensive
// on purpose. The error wraps [ErrHash] and never means that the password is wrong.
//
// Systems send "ü" as one character or as two. New hashes are of the first form, but a stored or
// imported hash may be of either, or of a mixture that only the typed password has.
func CheckPassword(hash, password string) (bool, error) {
	h, err := parsePHC(hash)
	if err != nil {
		return false, err
	}

	forms := []string{norm.NFC.String(password), password, norm.NFD.String(password)}

	return slices.ContainsFunc(slices.Compact(forms), func(form string) bool {
		return subtle.ConstantTimeCompare(h.derive(form, len(h.key)), h.key) == 1
	}), nil
}

func (h passwordHash) derive(password string, size int) []byte {
	return argon2.IDKey([]byte(password), h.salt, h.passes, h.memory, h.lanes, uint32(size))
}

// String returns the only text that parsePHC accepts for h.
func (h passwordHash) String() string {
	b64 := base64.RawStdEncoding
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2.Version,
		h.memory, h.passes, h.lanes, b64.EncodeToString(h.salt), b64.EncodeToString(h.key))
}

// parsePHC parses a hash. It refuses parameters beyond the limits before anything is computed.
func parsePHC(s string) (passwordHash, error) {
	if len(s) > maxHashLength {
		return passwordHash{}, fmt.Errorf("%w: it is longer than %d characters", ErrHash, maxHashLength)
	}

	parts := strings.Split(s, "$")
	if len(parts) != 6 || parts[0] != "" || parts[1] != "argon2id" {
		return passwordHash{}, fmt.Errorf("%w: it is not argon2id in PHC format", ErrHash)
	}
	if parts[2] != "v="+strconv.Itoa(argon2.Version) {
		return passwordHash{}, fmt.Errorf("%w: it does not use argon2 version %d", ErrHash, argon2.Version)
	}

	h, err := parseCost(parts[3])
	if err != nil {
		return passwordHash{}, err
	}
	if h.salt, err = parseBytes("salt", parts[4], minSaltBytes); err != nil {
		return passwordHash{}, err
	}
	if h.key, err = parseBytes("key", parts[5], minKeyBytes); err != nil {
		return passwordHash{}, err
	}
	if h.String() != s {
		return passwordHash{}, fmt.Errorf("%w: it is not in canonical form", ErrHash)
	}

	return h, nil
}

func parseCost(s string) (passwordHash, error) {
	fields := strings.Split(s, ",")
	if len(fields) != 3 {
		return passwordHash{}, fmt.Errorf("%w: its parameters must be m, t and p", ErrHash)
	}

	limits := [3]struct {
		name     string
		min, max uint64
	}{{"m=", 8, maxMemory}, {"t=", 1, maxPasses}, {"p=", 1, maxLanes}}

	var values [3]uint64
	for i, limit := range limits {
		digits, ok := strings.CutPrefix(fields[i], limit.name)
		n, err := strconv.ParseUint(digits, 10, 32)
		if !ok || err != nil || n < limit.min || n > limit.max {
			return passwordHash{}, fmt.Errorf("%w: parameter %d must be %s%d to %d",
				ErrHash, i+1, limit.name, limit.min, limit.max)
		}

		values[i] = n
	}

	h := passwordHash{
		memory: uint32(values[0]),
		passes: uint32(values[1]),
		lanes:  uint8(values[2]),
	}
	if h.memory < 8*uint32(h.lanes) {
		return passwordHash{}, fmt.Errorf("%w: %d KiB of memory are not enough for %d lanes",
			ErrHash, h.memory, h.lanes)
	}

	return h, nil
}

func parseBytes(what, s string, minBytes int) ([]byte, error) {
	b, err := base64.RawStdEncoding.Strict().DecodeString(s)
	if err != nil || len(b) < minBytes || len(b) > maxSaltOrKeyBytes {
		return nil, fmt.Errorf("%w: its %s must be %d to %d bytes in base64",
			ErrHash, what, minBytes, maxSaltOrKeyBytes)
	}

	return b, nil
}
