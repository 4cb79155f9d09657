package agent

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

func testJournal(t testing.TB) []byte {
	t.Helper()
	b := []byte(journalFormat)
	for _, r := range []record{
		{
			Event:   eventAccepted,
			At:      1,
			ID:      "b1",
			Attempt: 1,
			Kind:    fsm.BackupOrder,
			Fence:   &fsm.Fence{Index: 7},
		},
		{
			Event:   eventStarted,
			At:      2,
			ID:      "b1",
			Attempt: 1,
		},
		{
			Event:   eventFinished,
			At:      3,
			ID:      "b1",
			Attempt: 1,
			Outcome: &fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s"},
		},
		{
			Event:   eventAcknowledged,
			At:      4,
			ID:      "b1",
			Attempt: 1,
		},
		{
			Event:   eventAccepted,
			At:      5,
			ID:      "b2",
			Attempt: 3,
			Kind:    fsm.RestoreOrder,
			Fence:   &fsm.Fence{Index: 9},
		},
	} {
		var err error
		if b, err = appendFrame(b, r); err != nil {
			t.Fatal(err)
		}
	}

	return b
}

// A journal truncated at any byte returns every complete record and no other.
func TestTornTail(t *testing.T) {
	data := testJournal(t)
	all, _, err := readJournal(data)
	if err != nil || len(all) != 5 {
		t.Fatalf("%d records, %v", len(all), err)
	}

	last := 0
	for cut := range data {
		records, whole, err := readJournal(data[:cut])
		if err != nil {
			t.Fatalf("cut at %d: %v", cut, err)
		}
		if whole > cut || len(records) < last {
			t.Fatalf("cut at %d: %d records in %d bytes", cut, len(records), whole)
		}

		last = len(records)
	}

	zeros := append(bytes.Clone(data), make([]byte, 4096)...)
	records, whole, err := readJournal(zeros)
	switch {
	case err != nil:
		t.Errorf("a tail of zeros: got %v, want no error", err)
	case len(records) != 5:
		t.Errorf("a tail of zeros: records = %+v, want a length of 5", records)
	case whole != len(data):
		t.Errorf("a tail of zeros: whole = %v, want %v", whole, len(data))
	}
}

// Every changed byte before the last record is detected.
func TestDamageInTheMiddle(t *testing.T) {
	data := testJournal(t)
	_, size, _ := parseFrame(data[len(journalFormat):])
	lastFrame := bytes.LastIndex(data, []byte("bjrn"))
	for at := range lastFrame {
		bad := bytes.Clone(data)
		bad[at] ^= 0x10
		_, _, err := readJournal(bad)
		if _, ok := errors.AsType[*damageError](err); !ok {
			t.Fatalf("byte %d of %d (first frame has %d) changed: %v", at, len(data), size, err)
		}
	}
}

func TestOpenJournalSaysWhatIsWrong(t *testing.T) {
	good := testJournal(t)
	bad := bytes.Clone(good)
	bad[40] ^= 1
	twice := append(bytes.Clone(good), good[len(journalFormat):]...)
	for name, c := range map[string]struct {
		data []byte
		says string
	}{
		"damaged": {bad, "damaged at byte"},
		"foreign": {[]byte("#!/bin/sh\nrm -rf\n"), "does not begin like a journal"},
		"newer":   {[]byte("bcm-journal 2\n"), "newer version"},
		"twice":   {twice, "accepted twice"},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "journal"), c.data, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := openJournal(dir, time.Now())
		switch {
		case err == nil:
			t.Errorf("%s: got no error, want one", name)
		case !strings.Contains(err.Error(), c.says):
			t.Errorf("%s: err = %q, want it to contain %q", name, err.Error(), c.says)
		case !strings.Contains(err.Error(), dir):
			t.Errorf("%s: err = %q, want it to contain %q", name, err.Error(), dir)
		}

		after, err := os.ReadFile(filepath.Join(dir, "journal"))
		if err != nil || !bytes.Equal(after, c.data) {
			t.Errorf("%s: the file was changed", name)
		}
	}
}

// After opening a journal with an incomplete last record, old and new records can be read.
func TestWritingAfterATornTail(t *testing.T) {
	dir := t.TempDir()
	data := testJournal(t)
	if err := os.WriteFile(filepath.Join(dir, "journal"), data[:len(data)-5], 0o600); err != nil {
		t.Fatal(err)
	}

	now := table.Time(4).Time()
	j, err := openJournal(dir, now)
	if err != nil {
		t.Fatal(err)
	}
	if j.get("b1", 1) == nil || j.get("b2", 3) != nil {
		t.Fatal("the journal does not hold exactly the complete records")
	}

	err = j.write(record{
		Event:   eventAccepted,
		At:      6,
		ID:      "b3",
		Attempt: 1,
		Kind:    fsm.VerifyOrder,
		Fence:   &fsm.Fence{Index: 11},
	})
	if err = errors.Join(err, j.close()); err != nil {
		t.Fatal(err)
	}

	j, err = openJournal(dir, now)
	if err != nil {
		t.Fatal(err)
	}
	switch {
	case j.get("b1", 1) == nil:
		t.Error("the record of b1 is missing")
	case j.get("b3", 1) == nil:
		t.Error("the record of b3 is missing")
	case j.highestFence("b3").Index != 11:
		t.Errorf("the fence of b3 has the index %d, want 11", j.highestFence("b3").Index)
	}
	if err := j.close(); err != nil {
		t.Fatal(err)
	}
}

// Acknowledged runs are removed after 90 days; others stay.
func TestForgetting(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "journal"), testJournal(t), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		now  time.Duration
		want bool
	}{{journalRetention - time.Hour, true}, {journalRetention + time.Hour, false}} {
		j, err := openJournal(dir, time.Unix(0, 0).Add(c.now))
		if err != nil {
			t.Fatal(err)
		}
		if (j.get("b1", 1) != nil) != c.want || j.get("b2", 3) == nil {
			t.Errorf("after %v: %v", c.now, j.runs)
		}
		if err := j.close(); err != nil {
			t.Fatal(err)
		}
	}

	data, err := os.ReadFile(filepath.Join(dir, "journal"))
	if err != nil {
		t.Fatal(err)
	}
	records, _, err := readJournal(data)
	switch {
	case err != nil:
		t.Errorf("on disk: got %v, want no error", err)
	case len(records) != 1:
		t.Errorf("on disk: records = %+v, want a length of 1", records)
	case records[0].ID != "b2":
		t.Errorf("on disk: records[0].ID = %q, want b2", records[0].ID)
	case records[0].Fence.Index != 9:
		t.Errorf("on disk: records[0].Fence.Index = %v, want 9", records[0].Fence.Index)
	}
}

// Records written by a newer version are skipped, and kept for when that version runs again.
func TestRecordsOfNewerVersions(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "journal")
	data := testJournal(t)
	add := func(r map[string]any) {
		payload, err := table.Encode(r)
		if err != nil {
			t.Fatal(err)
		}

		data = binary.BigEndian.AppendUint32(data, frameMagic)
		data = binary.BigEndian.AppendUint32(data, uint32(len(payload)))
		data = append(binary.BigEndian.AppendUint32(data, checksum(uint32(len(payload)), payload)), payload...)
	}

	add(map[string]any{"event": "paused", "at": 6, "id": "b2", "attempt": 3, "until": "tomorrow"})
	add(map[string]any{"event": "started", "at": 7, "id": "b2", "attempt": 3, "speed": "high"})
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}

	j, err := openJournal(dir, time.Unix(0, 0).Add(journalRetention+time.Hour)) // removes b1
	if err != nil {
		t.Fatal(err)
	}
	a := j.get("b2", 3)
	switch {
	case a == nil:
		t.Error("read: a is nil, want a value")
	case a.Event != eventStarted:
		t.Errorf("read: a.Event = %q, want %q", a.Event, eventStarted)
	case j.get("b1", 1) != nil:
		t.Errorf("read: j.get(b1, 1) = %+v, want nil", j.get("b1", 1))
	}
	if err := j.close(); err != nil {
		t.Fatal(err)
	}

	after, err := os.ReadFile(path)
	switch {
	case err != nil:
		t.Errorf("got %v, want no error", err)
	case !bytes.Contains(after, []byte("tomorrow")):
		t.Errorf("the file became %q, want it with tomorrow", after)
	case !bytes.Contains(after, []byte("speed")):
		t.Errorf("the file became %q, want it with speed", after)
	case bytes.Contains(after, []byte("b1")):
		t.Errorf("the file became %q, want it without b1", after)
	}
}

func TestLockDir(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	l, err := LockDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	_, err = LockDir(dir)
	if !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), dir) {
		t.Errorf("second lock: got %v, want %v and %q in the error", err, ErrLocked, dir)
	}
	if err := l.Unlock(); err != nil {
		t.Fatal(err)
	}

	again, err := LockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Unlock(); err != nil {
		t.Fatal(err)
	}
}

// Reading never panics, and reading the readable part again returns the same records.
func FuzzReadJournal(f *testing.F) {
	good := testJournal(f)
	f.Add(good)
	f.Add(good[:len(good)-3])
	f.Add([]byte(journalFormat))
	f.Add([]byte("bcm-journal 9\n"))

	f.Fuzz(func(t *testing.T, data []byte) {
		records, whole, err := readJournal(data)
		if err != nil {
			return
		}
		if whole > len(data) {
			t.Fatalf("%d whole bytes of %d", whole, len(data))
		}

		again, size, err := readJournal(data[:whole])
		switch {
		case err != nil:
			t.Fatalf("again: got %v, want no error", err)
		case size != whole:
			t.Fatalf("again: size = %v, want %v", size, whole)
		case len(again) != len(records):
			t.Fatalf("again: records = %+v, want a length of %v", again, len(records))
		}

		for _, r := range records {
			if _, err := appendFrame(nil, r); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// The full list of warnings stays in memory until it is reported, and is never written to disk.
func TestJournalOmitsWarningLists(t *testing.T) {
	dir, now := t.TempDir(), table.At(time.Now())
	j, err := openJournal(dir, time.Now())
	if err != nil {
		t.Fatal(err)
	}

	out := fsm.Outcome{
		Status:      fsm.Warning,
		AllWarnings: &fsm.PackedWarnings{Count: 1, Packed: make([]byte, maxPayload)},
	}
	if err := j.write(
		record{
			Event:   eventAccepted,
			At:      now,
			ID:      "b",
			Attempt: 1,
			Kind:    fsm.BackupOrder,
			Fence:   &fsm.Fence{Index: 1},
		},
		record{
			Event:   eventFinished,
			At:      now,
			ID:      "b",
			Attempt: 1,
			Outcome: &out,
		},
	); err != nil {
		t.Fatal(err)
	}

	list := j.get("b", 1).Outcome.AllWarnings
	if list == nil || out.AllWarnings == nil {
		t.Error("the list was dropped before it was reported")
	}

	if err := j.write(record{
		Event:   eventAcknowledged,
		At:      now,
		ID:      "b",
		Attempt: 1,
	}); err != nil {
		t.Fatal(err)
	}

	o := j.get("b", 1).Outcome
	if o.AllWarnings != nil || o.Status != fsm.Warning {
		t.Errorf("after the report: got %+v, want no AllWarnings and Status %q", o, fsm.Warning)
	}
	if err := j.close(); err != nil {
		t.Fatal(err)
	}
	if j, err = openJournal(dir, time.Now()); err != nil {
		t.Fatal(err)
	}

	o = j.get("b", 1).Outcome
	if o.AllWarnings != nil || o.Status != fsm.Warning {
		t.Errorf("read again: got %+v, want no AllWarnings and Status %q", o, fsm.Warning)
	}
	if err := j.close(); err != nil {
		t.Fatal(err)
	}
}
