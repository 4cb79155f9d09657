package recovery

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"bcm/agent/statecopy"
	"bcm/agent/storage/bucket/s3"
	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv/s3server"
	"bcm/pki/kit"
)

// newKitKey returns a key without the slow encryption with a passphrase.
func newKitKey(t *testing.T) *kit.Key {
	t.Helper()

	//lint:ignore SA1019 released kits and state copies have this kind of key
	identity, err := age.GenerateX25519Identity()
	bcmtest.Check(t, err)
	key, err := kit.Lock{Recipient: identity.Recipient().String()}.WithSecret(identity.String())
	bcmtest.Check(t, err)

	return key
}

// copyTime returns the time of the copy with this index.
func copyTime(index uint64) time.Time { return time.Date(2026, 3, 1, int(index), 0, 0, 0, time.UTC) }

func copyKey(index uint64) string { return copiesPrefix + statecopy.Name(copyTime(index), index) }

// writeCopy returns a copy of a state with this index.
func writeCopy(t *testing.T, key *kit.Key, index uint64) []byte {
	t.Helper()

	contents := kit.Contents{
		CreatedAt: copyTime(index),
		Index:     index,
		Secrets:   []byte("{}"),
		Proof:     key.Proof(),
	}

	var data bytes.Buffer
	bcmtest.Check(t, kit.Write(&data, key.Lock, contents, func(w io.Writer) error {
		_, err := io.WriteString(w, "state")
		return err
	}))

	return data.Bytes()
}

// searchBucket returns the index of the copy that a search with a key finds, and all its messages.
func searchBucket(t *testing.T, client *s3.Client, key *kit.Key, asOf time.Time) (index uint64, messages string) {
	t.Helper()

	var warnings strings.Builder
	search := bucketSearch{
		client:   client,
		asOf:     asOf,
		warnings: &warnings,
		unlock: func(lock kit.Lock) (*kit.Key, error) {
			if lock.Recipient != key.Recipient {
				return nil, kit.ErrPassphrase
			}
			return key, nil
		},
	}

	k, err := search.newestCopy(t.Context())
	if err != nil {
		return 0, warnings.String() + err.Error()
	}
	defer k.close()

	state, err := io.ReadAll(k.state)
	if err != nil || string(state) != "state" {
		t.Errorf("got the state %q and error %v, want %q", state, err, "state")
	}

	return k.Index, warnings.String()
}

func putObject(t *testing.T, client *s3.Client, key string, data []byte) {
	t.Helper()

	_, err := client.Put(t.Context(), s3.NewUpload(key, data))
	bcmtest.Check(t, err)
}

// Whatever others add to the bucket, keys that only read find the newest genuine copy.
func TestNewestCopyInAChangedBucket(t *testing.T) {
	t.Parallel()

	bucket := s3server.NewBucket(t, s3server.Locking)
	reader := bucket.Reader(t)
	key := newKitKey(t)
	older, newest := writeCopy(t, key, 1), writeCopy(t, key, 2)

	for _, c := range []struct {
		name string
		key  string
		data []byte // nil for a delete marker
		want string // in the warnings
	}{
		{name: "hidden", key: copyKey(2)},
		{
			name: "overwritten",
			key:  copyKey(2),
			data: []byte("rubbish"),
			want: "",
		},
		{
			name: "overwritten with an older copy",
			key:  copyKey(2),
			data: older,
			want: "",
		},
		{
			name: "an older copy in a folder",
			key:  strings.Replace(copyKey(1), "2026", "z/2026", 1),
			data: older,
			want: "",
		},
		{
			name: "an older copy under a newer name",
			key:  copyKey(3),
			data: older,
			want: "from another time than its name says",
		},
		{
			name: "empty",
			key:  copyKey(3),
			data: []byte{},
			want: "this is not a recovery kit",
		},
		{
			name: "cut off",
			key:  copyKey(3),
			data: writeCopy(t, key, 3)[:len(newest)-20],
			want: "incomplete or damaged",
		},
		{
			name: "another passphrase",
			key:  copyKey(3),
			data: writeCopy(t, newKitKey(t), 3),
			want: "the passphrase is wrong",
		},
		{
			name: "a newer format",
			key:  copyKey(3),
			data: []byte("bcm recovery kit 99\n"),
			want: "a newer version of bcm",
		},
	} {
		writer := bucket.Client(t, c.name)
		putObject(t, writer, copyKey(1), older)
		putObject(t, writer, copyKey(2), newest)

		if c.data == nil {
			bcmtest.Check(t, writer.Delete(t.Context(), c.key, ""))
		} else {
			putObject(t, writer, c.key, c.data)
		}

		index, messages := searchBucket(t, reader.Client(t, c.name), key, time.Time{})
		if index != 2 || !strings.Contains(messages, c.want) {
			t.Errorf("%s: got copy %d and messages %q, want copy 2 and %q", c.name, index, messages, c.want)
		}
	}
}

// A search either finds the newest copy or says why it can't. It never falls back to an older copy
// because of the connection.
func TestNewestCopyWithProblems(t *testing.T) {
	t.Parallel()

	bucket := s3server.NewBucket(t, s3server.Plain)
	key := newKitKey(t)
	client := bucket.Client(t, "")
	putObject(t, client, copyKey(1), writeCopy(t, key, 1))
	putObject(t, client, copyKey(2), writeCopy(t, key, 2))
	putObject(t, bucket.Client(t, "damaged"), copyKey(1), []byte("rubbish"))

	withFault := func(fault s3server.Fault) *s3.Client {
		proxy := bucket.Proxy(t)
		proxy.SetFaults(s3server.Faults{
			Rates: map[s3server.Fault]float64{fault: 1},
			Limit: 1,
			Only:  func(r s3server.Request) bool { return r.Operation == s3server.Get },
		})

		return proxy.Bucket.Client(t, "")
	}

	withoutVersions := bucket.Proxy(t)
	withoutVersions.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Query().Has("versions") {
			w.WriteHeader(http.StatusNotImplemented)
		}
		return r.URL.Query().Has("versions")
	})

	wrongKey := bucket.Config("")
	wrongKey.SecretKey = "wrong"

	for _, c := range []struct {
		name   string
		client *s3.Client
		key    *kit.Key
		asOf   time.Time
		index  uint64
		want   string
	}{
		{"a changed download", withFault(s3server.ChangedDownload), key, time.Time{}, 2, ""},
		{"a cut download", withFault(s3server.Cut), key, time.Time{}, 2, ""},
		{"a server without versions", withoutVersions.Bucket.Client(t, ""), key, time.Time{}, 2, ""},
		{"as of a later time", client, key, time.Now().Add(time.Minute), 2, ""},
		{"as of a time before the upload", client, key, copyTime(3), 0, "no copy of the cluster's state from before"},
		{"a wrong prefix", bucket.Client(t, "other"), key, time.Time{}, 0, "check name and prefix"},
		{"a wrong key", s3server.NewClient(t, wrongKey), key, time.Time{}, 0, "the server doesn't accept the keys"},
		{"a wrong passphrase", client, newKitKey(t), time.Time{}, 0, "it opens no copy of the state"},
		{"only damaged copies", bucket.Client(t, "damaged"), key, time.Time{}, 0, "can be used; try another storage"},
	} {
		index, messages := searchBucket(t, c.client, c.key, c.asOf)
		if index != c.index || !strings.Contains(messages, c.want) {
			t.Errorf("%s: got copy %d and messages %q, want copy %d and %q", c.name, index, messages, c.index, c.want)
		}
	}
}
