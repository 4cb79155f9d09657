package pki

import (
	"bytes"
	"encoding/hex"
	"errors"
	"slices"
	"testing"
)

func TestSeal(t *testing.T) {
	key := Key(NewSecret())
	for _, plain := range []string{"", "x", "repository password"} {
		sealed := Seal(key, "repository/r1", []byte(plain))
		got, err := Open(key, "repository/r1", sealed)
		if err != nil || string(got) != plain {
			t.Errorf("opened %q, %v, want %q", got, err, plain)
		}
		if len(plain) > 1 && bytes.Contains(sealed, []byte(plain)) {
			t.Error("the sealed value contains the plain text")
		}
		if again := Seal(key, "repository/r1", []byte(plain)); bytes.Equal(sealed, again) {
			t.Error("the same nonce twice")
		}
	}
}

func TestSealRepeatably(t *testing.T) {
	key := Key(NewSecret())
	sealed := SealRepeatably(key, "a", []byte("text"))
	got, err := Open(key, "a", sealed)
	if err != nil || string(got) != "text" {
		t.Errorf("opened %q, %v", got, err)
	}
	if !bytes.Equal(sealed, SealRepeatably(key, "a", []byte("text"))) {
		t.Error("the same arguments give another value")
	}

	for _, other := range [][]byte{SealRepeatably(key, "b", []byte("text")), SealRepeatably(key, "a", []byte("next"))} {
		if bytes.Equal(other[:1+nonceSize], sealed[:1+nonceSize]) {
			t.Error("the same nonce for other arguments")
		}
	}
}

func TestOpenRefuses(t *testing.T) {
	key := Key(NewSecret())
	sealed := Seal(key, "repository/r1", []byte("hidden"))
	for name, c := range map[string]struct {
		key    Key
		aad    string
		sealed []byte
	}{
		"wrong key":     {Key(NewSecret()), "repository/r1", sealed},
		"wrong context": {key, "repository/r2", sealed},
		"no context":    {key, "", sealed},
		"empty":         {key, "repository/r1", nil},
		"only a byte":   {key, "repository/r1", sealed[:1]},
		"longer":        {key, "repository/r1", append(slices.Clone(sealed), 0)},
		"zero key":      {Key{}, "repository/r1", sealed},
	} {
		got, err := Open(c.key, c.aad, c.sealed)
		if !errors.Is(err, ErrSealed) || got != nil {
			t.Errorf("%s: got %q, %v, want %v and nil", name, got, err, ErrSealed)
		}
	}

	for i := range sealed {
		got, err := Open(key, "repository/r1", sealed[:i])
		if !errors.Is(err, ErrSealed) || got != nil {
			t.Errorf("cut to %d bytes: got %q, %v, want %v and nil", i, got, err, ErrSealed)
		}

		for bit := range 8 {
			changed := slices.Clone(sealed)
			changed[i] ^= 1 << bit
			got, err := Open(key, "repository/r1", changed)
			if !errors.Is(err, ErrSealed) || got != nil {
				t.Errorf("byte %d changed: got %q, %v, want %v and nil", i, got, err, ErrSealed)
			}
		}
	}
}

// TestOpenOld checks that values from earlier versions can still be decrypted.
func TestOpenOld(t *testing.T) {
	var key Key
	for i := range key {
		key[i] = byte(i)
	}

	old := must[[]byte](t)(hex.DecodeString("01d43d0afd99a2d308e8db3c16b895d364158720cdbbef2e07c31b82dbbdd37fe47b0e"))
	got, err := Open(key, "repository/r1", old)
	if err != nil || string(got) != "hidden" {
		t.Errorf("opened %q, %v", got, err)
	}
}
