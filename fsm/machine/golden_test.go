package machine_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/fsm"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// The golden files of a version have a log with every kind of command that the version introduced (since
// version 17: with every kind), the digest of the state after each record, a snapshot of the last state,
// and the fields of everything that is stored. The files of released versions never change, because users have
// such logs and snapshots on their disks. Those of the version under development are written by
//
//	go test ./fsm/machine -run 'Golden|Fields' -update
var update = flag.Bool("update", false, "write the golden files of the version under development")

// updateCommand writes the golden files, for the messages of tests.
const updateCommand = "go test ./fsm/machine -run 'Golden|Fields' -update"

// released is the newest version of the stored formats that users may have.
const released = fsm.Previous

const golden = "../../testdata"

// goldenRecord is one record of the golden log.
type goldenRecord struct {
	Index uint64 `cbor:"index"`
	Data  []byte `cbor:"data"`
}

func TestGolden(t *testing.T) {
	if *update {
		writeGolden(t)
	}

	for version := 1; version <= fsm.Version; version++ {
		t.Run(strconv.Itoa(version), func(t *testing.T) { testGolden(t, version) })
	}
}

func testGolden(t *testing.T, version int) {
	var records []goldenRecord
	if err := table.Decode(goldenFile(t, version, "log.cbor"), &records); err != nil {
		t.Fatal(err)
	}
	digests := strings.Fields(string(goldenFile(t, version, "digests.txt")))
	if len(digests) != len(records) {
		t.Fatalf("%d digests for %d records", len(digests), len(records))
	}

	saved := readGoldenSnapshot(t, version)
	if goldenDigest(saved, saved) != digests[len(digests)-1] {
		t.Error("the golden snapshot has another state")
	}

	state := machine.New(hclog.NewNullLogger())
	seen := make(map[string]bool)
	for i, r := range records {
		if err, ok := state.Apply(&raft.Log{Index: r.Index, Data: r.Data}).(error); ok {
			t.Fatal(err)
		}
		entries, err := fsm.DecodeBatch(r.Data)
		if err != nil {
			t.Fatal(err)
		}

		seen[entries[0].Kind] = true
		if got := goldenDigest(state.Now(), saved); got != digests[i] {
			t.Fatalf("after record %d (%s) the digest is %s, not %s: its meaning has changed",
				r.Index, entries[0].Kind, got, digests[i])
		}
	}

	checkKindsAreUsed(t, version, seen)
	if active := state.Now().Version(); active != version {
		t.Errorf("version %d is active at the end of the log", active)
	}
	if _, broken := state.Now().VerifyChain(); broken != "" {
		t.Errorf("after the replay, the audit chain is broken at %s", broken)
	}
}

func checkKindsAreUsed(t *testing.T, version int, seen map[string]bool) {
	t.Helper()
	for _, k := range machine.Kinds {
		isWanted := k.Since == version
		if version == fsm.Version {
			isWanted = !slices.Contains(onlyInOlderFormats, k.Name)
		}

		if isWanted && !seen[k.Name] {
			t.Errorf("%s is not in the golden log: use it in a step of addGoldenStep, then run: %s",
				k.Name, updateCommand)
		}
	}
}

// onlyInOlderFormats has the commands that can't succeed in the newest format.
var onlyInOlderFormats = []string{"version.raise"}

// readGoldenSnapshot returns the last state of a golden log, as the program of that version has saved it. A replay
// gives other bytes, because it words the audit rows and the refusals as this program does.
func readGoldenSnapshot(t *testing.T, version int) *fsm.View {
	t.Helper()
	want := goldenFile(t, version, "snapshot.bcm")
	v, err := fsm.ReadSnapshot(bytes.NewReader(want))
	if err != nil {
		t.Fatal(err)
	}

	if !bytes.Equal(fsmtest.SnapshotOf(t, v), want) {
		t.Error("a snapshot of the same state has other bytes")
	}
	if _, broken := v.VerifyChain(); broken != "" {
		t.Errorf("in the golden snapshot, the audit chain is broken at %s", broken)
	}

	return v
}

// withSavedTexts returns a row with the texts that it has in a golden snapshot.
func withSavedTexts(row any, saved *fsm.View) any {
	switch row := row.(type) {
	case *fsm.Event:
		if old, ok := saved.Events.Get(row.ID); ok {
			event := *row
			event.Detail, event.Chain = old.Detail, old.Chain
			return &event
		}
	case *fsm.StoredAnswer:
		old, _ := saved.Requests.Get(row.ID)
		refusal := fsm.ValueOf(old).Err
		if refusal != nil && refusal.Code == fsm.ValueOf(row.Err).Code {
			answer := *row
			answer.Err = refusal
			return &answer
		}
	}

	return row
}

// goldenDigest returns the digest as the program that has saved a golden snapshot computes it. In version 1, it also
// covers the texts of the audit trail and of refusals, so these are taken from the snapshot.
func goldenDigest(v, saved *fsm.View) string {
	if saved.Version() > fsm.FirstVersion {
		return v.Digest()
	}

	var all []byte
	for _, t := range v.StoredTables() {
		var sum table.Sum
		_ = t.Each(func(row any) error {
			one := sha256.Sum256(append([]byte(t.Name()+"\x00"), table.MustEncode(withSavedTexts(row, saved))...))
			for i := range sum {
				sum[i] += binary.BigEndian.Uint64(one[8*i:])
			}
			return nil
		})

		for _, n := range sum {
			all = binary.BigEndian.AppendUint64(all, n)
		}
	}

	return hex.EncodeToString(table.Digest(all))
}

func goldenFile(t *testing.T, version int, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(golden, strconv.Itoa(version), name))
	if err != nil {
		t.Fatal(err)
	}

	return data
}

// writeGolden writes the files of the version under development.
func writeGolden(t *testing.T) {
	t.Helper()
	if released == fsm.Version {
		t.Fatalf("version %d is released: its files never change; set fsm.Version to %d",
			released, released+1)
	}

	env := exhaustiveEnv(t)
	fsmtest.CheckInvariants(env)
	state := machine.New(hclog.NewNullLogger())
	var records []goldenRecord

	var digests strings.Builder
	for i, e := range env.Log {
		data, err := fsm.EncodeBatch([]fsm.Entry{e})
		if err != nil {
			t.Fatal(err)
		}

		r := goldenRecord{uint64(i + 1), data}
		state.Apply(&raft.Log{Index: r.Index, Data: r.Data})
		records = append(records, r)
		fmt.Fprintln(&digests, state.Now().Digest())
	}

	log, err := table.Encode(records)
	if err != nil {
		t.Fatal(err)
	}
	var snapshot bytes.Buffer
	if err := state.Now().WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}

	writeGoldenFile(t, "log.cbor", log)
	writeGoldenFile(t, "digests.txt", []byte(digests.String()))
	writeGoldenFile(t, "snapshot.bcm", snapshot.Bytes())
}

func writeGoldenFile(t *testing.T, name string, data []byte) {
	t.Helper()
	dir := filepath.Join(golden, strconv.Itoa(fsm.Version))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
		t.Fatal(err)
	}
}
