package divide

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/fxamacker/cbor/v2"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/source"
	"bcm/fsm"
)

// The coordinator sends a Spec with each part, and the reader answers with a Report. Both are encoded as
// CBOR, and the cluster passes them on without reading them.

// version is the version of specs and reports. Increase it when nodes of different versions would
// misunderstand each other, or would store the same file differently. The encoded names of their
// fields must not change.
const version = 2

// Spec tells a reader what to read.
type Spec struct {
	Version int
	Proof   source.IdentityProof
	Since   int64          // in nanoseconds: a file that changes during the backup gets at least this change time
	Roots   []exclude.Root // for the excludes, which must mean the same on all nodes
	Repair  bool           // the storage has lost data
	Latency time.Duration  // of the source before the readers began; 0 from older versions

	Range     cut.Range
	Bases     []manifest.ID // snapshots of earlier parts with this range, whose finished entries are kept
	HugeBytes int64         // the size from which a file is left to parts of its own; 0 for never

	File *source.FileRange // if set, the part reads these bytes of a huge file instead of Range

	// If set, the part stores nothing. It looks for changed folders in Range of the tree with this root.
	Search string
}

func (s *Spec) since() time.Time { return time.Unix(0, s.Since) }

// Report tells the coordinator what a reader has stored and found.
type Report struct {
	Snapshot manifest.ID
	Stopped  bool // the snapshot has only some of the range
	Took     time.Duration
	Repaired int64 // contents that the storage had lost

	Files             int64 // in the snapshot
	Stored, Unchanged int64 // files that this part has looked at

	Summary  source.PartSummary `cbor:"Findings"`
	Warnings []backup.Warning   // without unreadable files, which the join tries again
	Denied   []string           // the first paths that the reader had no right to read
	Huge     []source.HugeFile

	Newest      []source.EntryState // the most recently changed entries
	Uppermost   []source.EntryState `cbor:"Tops"` // the uppermost folders of the range
	Mounts      []source.EntryState // the mount points that were entered
	MountPoints []string            // those in the reader's table of mounts, before or after the part
	Folders     []uint64            // the IDs of the folders that were read; see fileID
	SawChange   bool                `cbor:"Active"` // a folder has changed since the backup began

	Range source.StoredRange // of a part with Spec.File
	Scan  Scan               // of a part with Spec.Search
}

// envelope is the data of a part's result.
type envelope struct {
	Version int
	Report  cbor.RawMessage `cbor:",omitempty"`
	Object  string          `cbor:",omitempty"` // ID of the repository object with the report, if that is too large
}

// envelopeBytes is an upper bound for the bytes that an envelope adds to its report.
const envelopeBytes = 100

var errVersion = errors.New("the nodes run different versions of bcm")

// decode accepts long lists, and paths that aren't UTF-8.
func decode(data []byte, into any) error {
	options := cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid, MaxArrayElements: math.MaxInt32}
	mode, err := options.DecMode()
	if err != nil {
		return err
	}

	return mode.Unmarshal(data, into)
}

// ParseSpec reads the spec of a part. A reader that doesn't understand it can't help with the run,
// so the error is [backup.ErrOtherFiles].
func ParseSpec(data []byte) (*Spec, error) {
	var head struct{ Version int }
	err := decode(data, &head)
	if err != nil || head.Version != version {
		return nil, fmt.Errorf("%w: %w", backup.ErrOtherFiles, errVersion)
	}

	s := &Spec{}
	if err := decode(data, s); err != nil {
		return nil, fmt.Errorf("%w: the part is invalid: %w", backup.ErrOtherFiles, err)
	}

	return s, nil
}

// Encode returns the data of a part's result. It stores a large report in the repository.
func (r *Report) Encode(ctx context.Context, w repo.RepositoryWriter) ([]byte, error) {
	data, err := cbor.Marshal(r)
	if err != nil {
		return nil, err
	}
	if len(data) <= fsm.MaxPartData-envelopeBytes {
		return cbor.Marshal(envelope{Version: version, Report: data})
	}

	out := w.NewObjectWriter(ctx, object.WriterOptions{Description: "REPORT", Compressor: "zstd-fastest"})
	defer out.Close()

	if _, err := out.Write(data); err != nil {
		return nil, err
	}

	id, err := out.Result()
	if err != nil {
		return nil, err
	}

	return cbor.Marshal(envelope{Version: version, Object: id.String()})
}

// readReport reads the data of a part's result.
func readReport(ctx context.Context, rep repo.Repository, data []byte) (*Report, error) {
	var e envelope
	err := decode(data, &e)
	if err != nil || e.Version != version {
		return nil, errVersion
	}

	if e.Object != "" {
		var err error
		if e.Report, err = readObject(ctx, rep, e.Object); err != nil {
			return nil, err
		}
	}

	r := &Report{}
	return r, decode(e.Report, r)
}

func readObject(ctx context.Context, rep repo.Repository, name string) ([]byte, error) {
	id, err := object.ParseID(name)
	if err != nil {
		return nil, err
	}
	if err := rep.Refresh(ctx); err != nil {
		return nil, err
	}

	in, err := rep.OpenObject(ctx, id)
	if err != nil {
		return nil, err
	}
	defer in.Close()

	return io.ReadAll(in)
}
