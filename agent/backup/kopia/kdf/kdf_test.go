package kdf

import (
	"bytes"
	"encoding/hex"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kopia/kopia/repo/format"

	"bcm/agent/backup/kopia/kdf/kdftest"
)

// The keys of the real algorithms were computed with OpenSSL.
func TestKopiaGetsTheRightKeys(t *testing.T) {
	Register("echo", func(password string, _ []byte, _ int) ([]byte, error) { return []byte(password), nil })

	for algorithm, want := range map[string]string{
		PBKDF2: "e20f474e7603204ff79c8caddf5e22c8d4abb733a3f9383684fea2f5fdb52bf9",
		Scrypt: "fa98d46ec313983e92f7f4b9a2ca6845d7f92396da33ed839814497c4e480089",
		"echo": hex.EncodeToString([]byte("secret")),
	} {
		file := format.KopiaRepositoryJSON{UniqueID: []byte("0123456789abcdef"), KeyDerivationAlgorithm: algorithm}
		for range 2 {
			key, err := file.DeriveFormatEncryptionKeyFromPassword("secret")
			got := hex.EncodeToString(key)
			if got != want || err != nil {
				t.Errorf("%s: got %s and the error %v, want %s", algorithm, got, err, want)
			}

			clear(key) // must not reach the cache
		}
	}
}

func TestEachKeyIsDerivedOnce(t *testing.T) {
	inputs := []struct {
		password, salt string
		size           int
	}{{"a", "bc", 32}, {"ab", "c", 32}, {"b", "bc", 32}, {"a", "c", 32}, {"a", "bc", 16}}

	var calls atomic.Int32
	derive := cached(func(password string, salt []byte, size int) ([]byte, error) {
		calls.Add(1)
		return kdftest.Quick(password, salt, size)
	})

	var all sync.WaitGroup
	for _, in := range slices.Repeat(inputs, 8) {
		all.Go(func() {
			want, _ := kdftest.Quick(in.password, []byte(in.salt), in.size)
			if got, err := derive(in.password, []byte(in.salt), in.size); !bytes.Equal(got, want) {
				t.Errorf("%v: got %x and the error %v, want %x", in, got, err, want)
			}
		})
	}

	all.Wait()
	if got := int(calls.Load()); got != len(inputs) {
		t.Errorf("got %d derivations, want %d", got, len(inputs))
	}
}

func TestOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		derive := oneAtATime(func(string, []byte, int) ([]byte, error) {
			time.Sleep(time.Second)
			return nil, nil
		})

		began := time.Now()
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() { _, _ = derive("", nil, 0) })
		}

		all.Wait()
		if got := time.Since(began); got != 3*time.Second {
			t.Errorf("three derivations of a second took %v, want 3s", got)
		}
	})
}
