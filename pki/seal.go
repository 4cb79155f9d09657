package pki

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
)

// ErrSealed is wrapped when a value cannot be decrypted: wrong key, wrong context, a damaged
// value or an unknown version.
var ErrSealed = errors.New("cannot decrypt the value")

// Key encrypts and decrypts values. It never prints itself.
type Key [32]byte

// Format prints a placeholder instead of the key, whatever the verb.
func (Key) Format(out fmt.State, _ rune) { _, _ = io.WriteString(out, "key(hidden)") }

// sealV1 is the first byte of an encrypted value. Version 1 is AES-256-GCM with a random nonce
// of 96 bits in front. The additional data is this byte, followed by the context.
const sealV1 = 1

const nonceSize = 12

// Seal encrypts plain for a context, such as "repository/ID". The value can only be decrypted
// with the same key and context, which reveals values that were moved to another row. Use a key
// for at most 2^32 values.
func Seal(key Key, aad string, plain []byte) []byte {
	return newAEAD(key).Seal([]byte{sealV1}, nil, plain, additionalData(aad))
}

// SealRepeatably is like [Seal], but gives the same value for the same arguments, because it derives
// the nonce from them. The values reveal which of them are equal, and nothing else.
func SealRepeatably(key Key, aad string, plain []byte) []byte {
	nonce, err := hkdf.Key(sha256.New, key[:], plain, "nonce/"+aad, nonceSize)
	if err != nil {
		panic(err) // only a length can be wrong
	}

	aead, err := cipher.NewGCM(newBlock(key))
	if err != nil {
		panic(err)
	}

	return aead.Seal(append([]byte{sealV1}, nonce...), nonce, plain, additionalData(aad))
}

// Open decrypts a value that was sealed for the context aad. The error wraps [ErrSealed].
func Open(key Key, aad string, sealed []byte) ([]byte, error) {
	if len(sealed) == 0 {
		return nil, fmt.Errorf("%w: it is empty", ErrSealed)
	}
	if sealed[0] != sealV1 {
		return nil, fmt.Errorf("%w: version %d is unknown", ErrSealed, sealed[0])
	}

	plain, err := newAEAD(key).Open(nil, nil, sealed[1:], additionalData(aad))
	if err != nil {
		return nil, fmt.Errorf("%w: wrong key, wrong context or damaged", ErrSealed)
	}

	return plain, nil
}

func additionalData(aad string) []byte { return append([]byte{sealV1}, aad...) }

func newBlock(key Key) cipher.Block {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(err) // the size of the key is correct
	}

	return block
}

// newAEAD returns the cipher for a key. It cannot fail, since the size of the block is correct.
func newAEAD(key Key) cipher.AEAD {
	aead, err := cipher.NewGCMWithRandomNonce(newBlock(key))
	if err != nil {
		panic(err)
	}

	return aead
}
