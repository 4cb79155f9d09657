package kdf

import (
	"crypto/sha256"
	"fmt"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	_ "unsafe" // for go:linkname

	lru "github.com/hashicorp/golang-lru/v2"
	_ "github.com/kopia/kopia/repo/format" // fills the table first
)

// The names of kopia's algorithms.
const (
	// PBKDF2 is the faster one. That suffices, because the managers create long random passwords.
	PBKDF2 = "pbkdf2-sha256-600000"
	// Scrypt is in the repositories of older versions. It needs 64 MiB of memory.
	Scrypt = "scrypt-65536-8-1"
)

const (
	maxKeys   = 16_384    // for each algorithm
	smallHeap = 256 << 20 // up to this size, a garbage collection is cheap
)

// algorithms must have exactly the type that kopia declares. The tests show whether it still does.
//
//go:linkname algorithms github.com/kopia/kopia/internal/crypto.keyDerivers
var algorithms map[string]interface {
	deriveKeyFromPassword(password string, salt []byte, size int) ([]byte, error)
}

func init() {
	Register(PBKDF2, cached(algorithms[PBKDF2].deriveKeyFromPassword))
	Register(Scrypt, cached(oneAtATime(algorithms[Scrypt].deriveKeyFromPassword)))
}

// Func derives a key from a password.
type Func func(password string, salt []byte, size int) ([]byte, error)

func (f Func) deriveKeyFromPassword(password string, salt []byte, size int) ([]byte, error) {
	return f(password, salt, size)
}

// Register adds or replaces an algorithm. Only init functions may call it.
func Register(name string, derive Func) { algorithms[name] = derive }

// cached remembers the latest keys. Callers that need the same key at once share one derivation.
func cached(derive Func) Func {
	keys, _ := lru.New[[sha256.Size]byte, func() ([]byte, error)](maxKeys) // fails only for a size below 1

	return func(password string, salt []byte, size int) ([]byte, error) {
		id := sha256.Sum256(fmt.Appendf(nil, "%d %x %s", size, salt, password))
		result := sync.OnceValues(func() ([]byte, error) { return derive(password, salt, size) })
		if earlier, found, _ := keys.PeekOrAdd(id, result); found {
			result = earlier
		}

		key, err := result()

		return slices.Clone(key), err
	}
}

// oneAtATime limits the memory of derivations to that of one.
func oneAtATime(derive Func) Func {
	slot := make(chan struct{}, 1)

	return func(password string, salt []byte, size int) ([]byte, error) {
		slot <- struct{}{}
		defer func() { <-slot }()
		defer collectGarbage()

		return derive(password, salt, size)
	}
}

// collectGarbage frees the memory of a derivation before the next one needs as much. It does nothing if
// the heap is large, as that would cost more than it saves.
func collectGarbage() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if live[0].Value.Kind() == metrics.KindUint64 && live[0].Value.Uint64() < smallHeap {
		runtime.GC()
	}
}
