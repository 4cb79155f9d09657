package remains

import (
	"bytes"
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strings"

	"github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/content/index"
)

// Copy is the blobs that one storage has of a repository and its volumes, by name.
type Copy map[string][]byte

// contents is the decrypted pieces of files, folders and manifests, by id.
type contents map[string][]byte

// readContents returns each content to which the index of some copy leads, in the pack of any copy. With earlier,
// it also looks where a content was before a prune moved it.
func readContents(key Key, copies []Copy, earlier bool) contents {
	all := contents{}
	for _, indexed := range copies {
		for _, place := range indexed.readIndex(key, earlier) {
			id := place.ContentID.String()
			for _, c := range copies {
				if _, found := all[id]; found {
					break
				}
				if data, ok := c.read(key, place); ok {
					all[id] = data
				}
			}
		}
	}

	return all
}

// readIndex returns the newest entry for each content, or also the earlier ones. It skips damaged index blobs.
func (c Copy) readIndex(key Key, earlier bool) (entries []index.Info) {
	var merged index.Merged
	for name, data := range c {
		if !strings.HasPrefix(name, "x") {
			continue
		}

		hashed, _, _ := strings.Cut(name, "-")
		if plain, ok := key.decrypt(hashed, data); ok {
			if part, err := index.Open(plain, nil, nil); err == nil {
				merged = append(merged, part)
			}
		}
	}

	_ = merged.Iterate(index.AllIDs, func(entry index.Info) error { // the parts are authentic
		// A mark of deletion hides only manifests.
		if !entry.Deleted || entry.ContentID.Prefix() != manifestPrefix {
			entries = append(entries, entry)
		}
		return nil
	})
	if !earlier {
		return entries
	}

	for _, part := range merged {
		_ = part.Iterate(index.AllIDs, func(entry index.Info) error {
			if entry.ContentID.Prefix() != manifestPrefix {
				entries = append(entries, entry)
			}
			return nil
		})
	}

	return entries
}

func (c Copy) read(key Key, place index.Info) ([]byte, bool) {
	pack, end := c[string(place.PackBlobID)], int(place.PackOffset+place.PackedLength)
	if end > len(pack) {
		return nil, false
	}

	data, ok := key.decrypt(place.ContentID.String(), pack[place.PackOffset:end])
	if !ok || place.CompressionHeaderID == 0 {
		return data, ok
	}

	var plain bytes.Buffer
	err := compression.ByHeaderID[place.CompressionHeaderID].Decompress(&plain, bytes.NewReader(data), true)

	return plain.Bytes(), err == nil
}

// Key decrypts the blobs of a repository.
type Key []byte

// ReadKey returns the key in a key file of the simulation.
func ReadKey(file []byte) (Key, error) {
	var public struct{ UniqueID []byte }
	if err := json.Unmarshal(file, &public); err != nil {
		return nil, err
	}

	return hkdf.Key(sha256.New, public.UniqueID, []byte("encryption"), "", sha256.Size)
}

// decrypt opens data whose name ends with its hash, and reports whether it is intact.
func (k Key) decrypt(name string, data []byte) ([]byte, bool) {
	hash, badName := hex.DecodeString(name[max(0, len(name)-2*aes.BlockSize):])
	mac := hmac.New(sha256.New, k)
	mac.Write(hash)

	block, _ := aes.NewCipher(mac.Sum(nil))       // the size is right
	gcm, _ := cipher.NewGCMWithRandomNonce(block) // it is AES
	plain, err := gcm.Open(nil, nil, data, hash)

	return plain, cmp.Or(badName, err) == nil
}
