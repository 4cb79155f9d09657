package credential

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"bcm/pki"
)

func utf16(text string) string { return strings.Join(strings.Split(text, ""), "\x00") + "\x00" }

func TestSmallFiles(t *testing.T) {
	managers := pki.NewManagerSecret()
	key := `{"cluster_key": "` + strings.Repeat("A", 43) + `="}`

	for _, c := range []struct {
		name, content string
		found         bool
	}{
		{"inventory.yml", "bcm_secret: " + managers.ForAgents("agent").String(), true},
		{"notes.md", "bcm bcm1- bcm " + managers.String() + " and more", true},
		{"from-powershell", "\xff\xfe" + utf16(managers.String()), true},
		{"big-endian", "\xfe\xff\x00" + utf16(pki.NewBearer(pki.BearerAPI)), true},
		{"renamed", `{"token":"` + pki.NewBearer(pki.BearerSession) + `"}`, true},
		{"passphrase", managers.Passphrase(), true},
		{"secrets.json", key, true},
		{"grid/admin-password", managers.AdminPassword() + "\n", true},
		{"backup-id", pki.NewID() + "\n", false},
		{"admin-password", "of another program", false},
		{"agent.yaml", "join: " + pki.NewToken(false, managers.Pin).String(), true},
		{"manual", "export BCM_TOKEN=bcmt_…", false},
		{"empty", "", false},
	} {
		r, err := Guard(c.name, int64(len(c.content)), iotest.OneByteReader(strings.NewReader(c.content)))
		if errors.Is(err, ErrFound) != c.found {
			t.Errorf("%s: got %v, want a credential: %v", c.name, err, c.found)
		}
		if err == nil {
			if err := iotest.TestReader(r, []byte(c.content)); err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		}
	}
}

func TestNoRangeOfALargeFileHasAByteOfACredential(t *testing.T) {
	random, token := rand.New(rand.NewPCG(1, 2)), pki.NewBearer(pki.BearerAPI)
	plain := bytes.Repeat([]byte("0123456789"), wholeFileLimit/8)

	for range 100 {
		at := (1+random.IntN(8))*(windowSize-maxLength) + random.IntN(2*maxLength) - maxLength
		content := bytes.Clone(plain)
		copy(content[at:], token)

		start := []int{0, at - random.IntN(1000), at + random.IntN(len(token)), at + 1000}[random.IntN(4)]
		r, _ := GuardSeeker("log", int64(len(content)), bytes.NewReader(content))
		if _, err := r.Seek(int64(start), io.SeekStart); err != nil {
			t.Fatal(err)
		}

		got, err := io.ReadAll(r)
		isBehind := start >= at+len(token)
		if !bytes.HasPrefix(plain[start:], got) || errors.Is(err, ErrFound) == isBehind {
			t.Fatalf("from %d with a token at %d: got %d bytes and %v", start, at, len(got), err)
		}
		if isBehind && len(got) != len(plain)-start {
			t.Fatalf("from %d: got %d bytes, want the rest of the file", start, len(got))
		}
	}
}

func TestReadErrorIsNoEnd(t *testing.T) {
	broken := errors.New("damaged")
	for _, size := range []int64{2000, wholeFileLimit + 1} {
		r, err := Guard("f", size, io.MultiReader(bytes.NewReader(make([]byte, 1000)), iotest.ErrReader(broken)))
		if err == nil {
			_, err = io.ReadAll(r)
		}
		if !errors.Is(err, broken) {
			t.Errorf("size %d: got %v, want %v", size, err, broken)
		}
	}
}
