package restore

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"slices"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/target"
)

// This file has what the coordinator and the readers of a divided restore send each other. The spec and the
// receipt of a part go through the cluster. The plan is a file in the workspace.

// formatVersion is the version of [partSpec], [partReceipt], [plan] and [report]. The last two are
// encoded with gob, because names on disk need not be UTF-8.
const formatVersion = 2

// partSpec is the Spec of a part.
type partSpec struct {
	Version int    `json:"version"`
	Target  int    `json:"target"` // index among the target directories of the restore
	Plan    string `json:"plan"`   // checksum
}

// partReceipt is the Data of a part's result. The report itself may be too large for that.
type partReceipt struct {
	Version int    `json:"version"`
	Claim   string `json:"claim"`  // name of the file in the workspace that has the report
	Report  string `json:"report"` // checksum
}

// plan is the file in a workspace that tells the readers what to restore into its target.
type plan struct {
	Nonce      string // random, so a reader that finds this plan sees the target of this very attempt
	Privileged bool   // the coordinator is root
	FileSystem uint32 // the target's type on the coordinator; another protocol would set other attributes
	Owners     attributes.OwnerTable
	Undoable   bool
	Replaced   backup.ReplacedMarks // if it is undoable
	Parts      map[int][]nameRange  // by number
}

// nameRange is a range of entries in a directory, with everything below them.
type nameRange struct {
	Dir         []string // stored names that lead from the restored directory to this one
	First, Last string   // stored names; both belong to the range

	Path string // of the directory in the target, which exists
	New  bool   // see [target.Target.IsNew]

	// Exposed says that a directory above is open to more users than it will be at the end. The
	// directories in the range then stay private until the coordinator finishes them.
	Exposed bool
}

// workspaceID returns an ID that all attempts of a restore have in common, so that each finds the
// workspace that an earlier one has left.
func workspaceID(req Request) string {
	// An older reader would ignore the excludes. With them in the ID, it finds no workspace and writes nothing.
	paths := slices.Concat(req.Target.Only, req.Target.Exclude)
	return target.Checksum(fmt.Appendf(nil, "%q %q %q", req.Snapshot, req.Path, paths))[:12]
}

func encodeGob(value any) ([]byte, error) {
	var buf bytes.Buffer
	err := gob.NewEncoder(&buf).Encode(value)
	return buf.Bytes(), err
}

func decodeGob(data []byte, value any) error {
	return gob.NewDecoder(bytes.NewReader(data)).Decode(value)
}

// encodeJSON encodes a struct that has only strings and numbers.
func encodeJSON(value any) []byte {
	data, _ := json.Marshal(value) // it can't fail for such a struct
	return data
}
