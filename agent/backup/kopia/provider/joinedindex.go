package provider

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content/index"
)

// Each run leaves a small index blob, and kopia searches all of them for each content until a prune joins them, days
// later. So a backup joins them in kopia's cache, and lists the result in their place. That is never uploaded, and
// counts only while the storage lists all its members.

const (
	joinAt        = 32       // small index blobs
	maxSmallIndex = 16 << 10 // bytes
	indexSuffix   = ".sndx"  // of kopia's files
	membersSuffix = ".members"
	wholeSuffix   = "-c1" // of an index blob that is no part of a larger set
)

// IndexJoiner joins the small index blobs of one open repository. The zero value joins nothing.
type IndexJoiner struct {
	wantReal atomic.Int64 // operations

	mu     sync.Mutex
	dir    string
	joined map[string]*joinedIndex // by the prefix of an epoch
}

type joinedIndex struct {
	name    string
	members map[string]bool
}

// UseCache names the folder in which kopia keeps its indexes.
func (j *IndexJoiner) UseCache(dir string) {
	j.mu.Lock()
	defer j.mu.Unlock()

	j.dir, j.joined = dir, map[string]*joinedIndex{}
}

// Admit must be called before an operation uses the repository. While a prune or a repair runs, all operations get
// the real listings, because kopia shares what it has listed.
func (j *IndexJoiner) Admit(ctx context.Context) {
	if !OperationOf(ctx).indexListing.isEnabled {
		j.wantReal.Add(1)
		context.AfterFunc(ctx, func() { j.wantReal.Add(-1) })
	}
}

// shorten returns the listing of an epoch with a joined index in the place of its members.
func (j *IndexJoiner) shorten(epoch string, listed []kopiablob.Metadata) []kopiablob.Metadata {
	j.mu.Lock()
	defer j.mu.Unlock()

	if j.dir == "" || len(listed) < joinAt || j.wantReal.Load() > 0 {
		return listed
	}

	joined := j.find(epoch, listed)

	var small []string
	for _, m := range listed {
		name := string(m.BlobID)
		if m.Length <= maxSmallIndex && strings.HasSuffix(name, wholeSuffix) && !joined.members[name] {
			small = append(small, name)
		}
	}

	if len(small) >= joinAt {
		if larger, err := j.extend(epoch, joined, small); err == nil { // otherwise kopia reads them one by one
			joined = larger
		}
	}

	if j.joined[epoch] = joined; joined.name == "" {
		return listed
	}

	isMember := func(m kopiablob.Metadata) bool { return joined.members[string(m.BlobID)] }
	substitute := listed[slices.IndexFunc(listed, isMember)]
	substitute.BlobID = kopiablob.ID(joined.name)

	return append(slices.DeleteFunc(listed, isMember), substitute)
}

// find returns the joined index of an epoch if it may be used, otherwise an empty one.
func (j *IndexJoiner) find(epoch string, listed []kopiablob.Metadata) *joinedIndex {
	joined := j.joined[epoch]
	if joined == nil {
		names, _ := os.ReadFile(filepath.Join(j.dir, epoch+membersSuffix)) // a wrong list leads to no file
		joined = newJoinedIndex(epoch, strings.Fields(string(names)))
	}

	present := 0
	for _, m := range listed {
		if joined.members[string(m.BlobID)] {
			present++
		}
	}

	if present == 0 || present < len(joined.members) || !j.isCached(joined.name) {
		return &joinedIndex{}
	}

	return joined
}

// newJoinedIndex derives the name from the members, so a file of that name has exactly their contents.
func newJoinedIndex(epoch string, members []string) *joinedIndex {
	slices.Sort(members)
	sum := sha256.Sum256([]byte(strings.Join(members, "\n")))

	joined := &joinedIndex{members: map[string]bool{}}
	joined.name = fmt.Sprintf("%s%x-sjoined%s", epoch, sum[:16], wholeSuffix)
	for _, name := range members {
		joined.members[name] = true
	}

	return joined
}

func (j *IndexJoiner) pathOf(name string) string { return filepath.Join(j.dir, name+indexSuffix) }

func (j *IndexJoiner) isCached(name string) bool {
	_, err := os.Stat(j.pathOf(name))
	return err == nil
}

// extend stores a joined index with further members. It leaves out those that kopia has not fetched yet.
func (j *IndexJoiner) extend(epoch string, old *joinedIndex, further []string) (*joinedIndex, error) {
	further = slices.DeleteFunc(further, func(name string) bool { return !j.isCached(name) })
	if len(further) < joinAt {
		return old, nil
	}

	members := slices.AppendSeq(slices.Clone(further), maps.Keys(old.members))
	if old.name != "" {
		further = append(further, old.name)
	}

	data, err := j.merge(further)
	if err != nil {
		return nil, err
	}

	joined := newJoinedIndex(epoch, members)
	err = errors.Join(
		j.write(j.pathOf(joined.name), data),
		j.write(filepath.Join(j.dir, epoch+membersSuffix), []byte(strings.Join(members, "\n"))))
	j.dropOldLists(epoch)

	return joined, err
}

// merge returns an index with the newest entry of each content, as kopia would choose it.
func (j *IndexJoiner) merge(names []string) ([]byte, error) {
	entries := index.Builder{}
	add := func(info index.Info) error {
		entries.Add(info)
		return nil
	}

	for _, name := range names {
		data, err := os.ReadFile(j.pathOf(name))
		if err != nil {
			return nil, err
		}
		if len(data) == 0 || data[0] != index.Version2 {
			return nil, errors.ErrUnsupported
		}

		member, err := index.Open(data, nil, nil)
		if err == nil {
			err = member.Iterate(index.AllIDs, add)
		}
		if err != nil {
			return nil, err
		}
	}

	var merged bytes.Buffer
	err := entries.Build(&merged, index.Version2)

	return merged.Bytes(), err
}

// write needs no flush: the engine drops the cached indexes that an earlier process has left.
func (j *IndexJoiner) write(path string, data []byte) error {
	unfinished := filepath.Join(j.dir, "joining")
	if err := os.WriteFile(unfinished, data, 0o600); err != nil {
		return err
	}

	return os.Rename(unfinished, path)
}

// dropOldLists removes the lists of members whose joined index kopia has dropped.
func (j *IndexJoiner) dropOldLists(present string) {
	files, _ := os.ReadDir(j.dir) // a list that stays does no harm
	for _, file := range files {
		epoch, isList := strings.CutSuffix(file.Name(), membersSuffix)
		isIndexOfEpoch := func(f os.DirEntry) bool {
			return strings.HasPrefix(f.Name(), epoch) && strings.HasSuffix(f.Name(), indexSuffix)
		}

		if isList && epoch != present && !slices.ContainsFunc(files, isIndexOfEpoch) {
			_ = os.Remove(filepath.Join(j.dir, file.Name()))
			delete(j.joined, epoch)
		}
	}
}
