package kit

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
)

const phrase = "four words make sense"

func keyFor(t *testing.T, passphrase string) *Key {
	t.Helper()
	k, err := newKey(passphrase, 10)
	if err != nil {
		t.Fatal(err)
	}

	return k
}

func contents(k *Key) Contents {
	return Contents{
		Cluster:   "c1",
		CreatedAt: time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC),
		Program:   "v1",
		Index:     42,
		Digest:    "abc",
		Secrets:   json.RawMessage(`{"cluster_key":"c2VjcmV0"}`),
		Nodes:     []Node{{ID: "n1", Name: "manager-1"}},
		Proof:     k.Proof(),
	}
}

func write(t *testing.T, k *Key, c Contents, state []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := Write(&out, k.Lock, c, func(w io.Writer) error {
		_, err := w.Write(state)
		return err
	}); err != nil {
		t.Fatal(err)
	}

	return out.Bytes()
}

// open decrypts a kit and reads all of it.
func open(data []byte, passphrase string) (c Contents, state []byte, err error) {
	f, err := Read(bytes.NewReader(data))
	if err != nil {
		return c, nil, err
	}
	key, err := f.Lock.Open(passphrase)
	if err != nil {
		return c, nil, err
	}

	c, r, err := f.Open(key)
	if err != nil {
		return c, nil, err
	}
	defer r.Close()

	state, err = io.ReadAll(r)
	return c, state, err
}

func TestKitOpensWithItsPassphrase(t *testing.T) {
	k := keyFor(t, "Müllers Käsekuchen") // ü and ä as one character each
	for _, size := range []int{0, 1, 1 << 16, 3<<20 + 7} {
		want := make([]byte, size)
		for i := range want {
			want[i] = byte(rand.IntN(20))
		}

		data := write(t, k, contents(k), want)
		c, got, err := open(data, "Mu\u0308llers Ka\u0308sekuchen")
		if err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%d bytes: %d came back, %v", size, len(got), err)
		}
		if c.Index != 42 || string(c.Secrets) != `{"cluster_key":"c2VjcmV0"}` || c.Nodes[0].Name != "manager-1" {
			t.Errorf("%+v", c)
		}
		if bytes.Contains(data, []byte("c2VjcmV0")) || bytes.Contains(data, []byte("AGE-SECRET")) {
			t.Error("the kit contains an unencrypted secret")
		}
	}
}

func TestBadKitsAreRefused(t *testing.T) {
	k := keyFor(t, phrase)
	good := write(t, k, contents(k), bytes.Repeat([]byte("state"), 100_000))
	changed := func(at int) []byte {
		data := bytes.Clone(good)
		data[at] ^= 1
		return data
	}

	forged := contents(k)
	forged.Proof = keyFor(t, phrase).Proof()
	other := contents(k)
	other.Cluster = "c2"

	foreign := bytes.Replace(write(t, k, other, nil), []byte(`"cluster":"c2"`), []byte(`"cluster":"c1"`), 1)
	for name, c := range map[string]struct {
		data   []byte
		phrase string
		want   error
	}{
		"wrong passphrase": {good, "five words make no sense", ErrPassphrase},
		"empty passphrase": {good, "", ErrPassphrase},
		"empty file":       {nil, phrase, ErrNoKit},
		"other file":       {[]byte("-----BEGIN CERTIFICATE-----\n"), phrase, ErrNoKit},
		"no version":       {[]byte("bcm recovery kit x\n"), phrase, ErrNoKit},
		"newer":            {append([]byte("bcm recovery kit 2\n"), good[19:]...), phrase, ErrNewer},
		"cut in line 1":    {good[:18], phrase, ErrDamaged},
		"cut in line 2":    {good[:100], phrase, ErrDamaged},
		"cut at the end":   {good[:len(good)-1], phrase, ErrDamaged},
		"cut by half":      {good[:len(good)/2], phrase, ErrDamaged},
		"changed":          {changed(len(good) - 100), phrase, ErrDamaged},
		"forged":           {write(t, k, forged, nil), phrase, ErrDamaged},
		"head changed":     {foreign, phrase, ErrDamaged},
	} {
		if _, _, err := open(c.data, c.phrase); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, not %v", name, err, c.want)
		}
	}
}

// A kit is incomplete if writing its state fails.
func TestKitBreaksOffWithItsState(t *testing.T) {
	k := keyFor(t, phrase)
	var out bytes.Buffer
	broken := errors.New("broken")
	err := Write(&out, k.Lock, contents(k), func(w io.Writer) error {
		_, err := w.Write([]byte("half"))
		return errors.Join(err, broken)
	})
	if !errors.Is(err, broken) {
		t.Error(err)
	}
	if _, _, err := open(out.Bytes(), phrase); !errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
}

func TestLockIsChecked(t *testing.T) {
	k, other := keyFor(t, phrase), keyFor(t, phrase)
	if err := k.Check(); err != nil {
		t.Error(err)
	}

	var open bytes.Buffer // a private key that needs no passphrase but another key
	w, err := age.Encrypt(&open, other.identity.Recipient())
	if err != nil || w.Close() != nil {
		t.Fatal(err)
	}

	for name, l := range map[string]Lock{
		"no public key":  {"", k.Identity},
		"no private key": {k.Recipient, nil},
		"clear":          {k.Recipient, []byte(k.Secret())},
		"other kind":     {k.Recipient, open.Bytes()},
	} {
		if err := l.Check(); !errors.Is(err, ErrKey) {
			t.Errorf("%s: %v", name, err)
		}
	}

	if _, err := (Lock{k.Recipient, other.Identity}).Open(phrase); !errors.Is(err, ErrKey) {
		t.Errorf("a public and a private key that do not match: %v", err)
	}
	_, err = k.WithSecret("AGE-SECRET-KEY-1NONSENSE")
	if !errors.Is(err, ErrKey) || strings.Contains(err.Error(), "NONSENSE") {
		t.Errorf("no error, or one that contains the key: %v", err)
	}
}

func TestPassphrasesAreChecked(t *testing.T) {
	for p, ok := range map[string]bool{"": false, "short": false, "elf zeichen": false, "passwordpassword": false,
		"aaaaaaaaaaaaaaaa": false, phrase: true} {
		if err := CheckPassphrase(p); (err == nil) != ok {
			t.Errorf("%q: %v", p, err)
		}
	}
}

// The console creates keys with another implementation of age.
func TestKeyOfABrowserOpens(t *testing.T) {
	data, err := os.ReadFile("testdata/browser.json")
	if err != nil {
		t.Fatal(err)
	}
	var l Lock
	if err := json.Unmarshal(data, &l); err != nil {
		t.Fatal(err)
	}
	if err := l.Check(); err != nil {
		t.Error(err)
	}
	if _, err := l.Open("Müllers Käsekuchen"); err != nil {
		t.Error(err)
	}
}
