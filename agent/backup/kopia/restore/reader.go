package restore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"sync"
	"time"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
)

var (
	errOtherPrivileges = errors.New("only one of this node and the run's own node runs as root")
	errOtherProtocol   = errors.New("it is mounted with another protocol than on the run's own node")
)

// RunPart restores a part of a divided restore. It writes nothing unless it sees the workspace of the
// coordinator in the target.
func RunPart(ctx context.Context, rep repo.DirectRepository, req Request, part backup.Part) (backup.PartResult, error) {
	var spec partSpec
	if json.Unmarshal(part.Spec, &spec) != nil || spec.Version != formatVersion {
		return backup.PartResult{}, fmt.Errorf("part %d has an unknown format; upgrade this node", part.Number)
	}

	req.Target.Warn = nil // the coordinator reports the problems
	r, destinations, err := newRestorer(ctx, rep, req)
	if err != nil {
		return backup.PartResult{}, err
	}
	if spec.Target < 0 || spec.Target >= len(destinations) || r.dryRun {
		return backup.PartResult{}, fmt.Errorf("part %d doesn't belong to this restore", part.Number)
	}

	r.problems.Reset(nil)
	r.handover = &handover{unfinished: map[string]bool{}}
	r.meter.SetTotal(part.Files, part.Bytes)

	dest := destinations[spec.Target]
	out, err := target.OpenExisting(dest.target, r.owners, &r.omissions)
	if err != nil {
		return backup.PartResult{}, refusal(dest, err)
	}

	r.attachScope(dest, out)
	result, err := r.claimAndRestore(ctx, dest, out, spec, part.Number)

	return result, errors.Join(err, out.Close())
}

// refusal returns the error of a reader that can't take part in a restore.
func refusal(dest destination, err error) error {
	return fmt.Errorf("%w: %s: %s", backup.ErrOtherFiles, dest.target.Dir, provider.Reason(err))
}

// claimAndRestore claims a part and restores it. It first checks that this node would write the same files as
// the coordinator: it must find the coordinator's plan in the target, run as root only if the coordinator
// does, and have the same type of file system there, without mounts inside.
func (r *restorer) claimAndRestore(
	ctx context.Context, dest destination, out *target.Target, spec partSpec, number int,
) (result backup.PartResult, err error) {
	workspace, encoded, err := out.OpenWorkspace(spec.Plan)
	if err != nil {
		return result, refusal(dest,
			fmt.Errorf("can't read the temporary file of the run's own node: %s", provider.Reason(err)))
	}
	defer workspace.Close()

	var p plan
	if err := decodeGob(encoded, &p); err != nil {
		return result, fmt.Errorf("read the plan of the restore: %w", err)
	}
	if p.Privileged != (os.Geteuid() == 0) {
		return result, refusal(dest, errOtherPrivileges)
	}
	if p.FileSystem != out.FileSystem() {
		return result, refusal(dest, errOtherProtocol)
	}
	if err := out.CheckNoMounts(); err != nil {
		return result, refusal(dest, err)
	}

	claim, err := workspace.Claim(number, r.claimInterval)
	if err != nil {
		return result, refusal(dest, err)
	}

	if claim.TakenOver {
		if err := r.awaitLostReaders(ctx); err != nil {
			return result, err
		}
	}

	if p.Undoable {
		out.Replaced = backup.NewReplaced(p.Replaced)
	}

	r.owners.UseTable(p.Owners)
	return r.restoreRanges(ctx, dest.selection, out, claim, p.Parts[number])
}

// restoreRanges restores the ranges of a claimed part and writes the report.
func (r *restorer) restoreRanges(
	ctx context.Context, root *tree.Selection, out *target.Target, claim *target.Claim, ranges []nameRange,
) (result backup.PartResult, err error) {
	err = r.write(ctx, func(ctx context.Context) error { return r.walkRanges(ctx, root, out, ranges) })
	if err != nil {
		return result, err
	}

	r.finishDirs()
	rep, err := r.report()
	if err != nil {
		return result, err
	}

	rep.TakenOver = claim.TakenOver
	encoded, err := encodeGob(rep)
	if err != nil {
		return result, err
	}

	result.Files, result.Bytes = rep.progress()
	result.Data = encodeJSON(partReceipt{Version: formatVersion, Claim: claim.Name, Report: target.Checksum(encoded)})

	return result, claim.Report(encoded)
}

// awaitLostReaders waits for one claimInterval. A reader that was given up may still be writing. It checks
// its claim at that interval, and stops when the claim is gone.
func (r *restorer) awaitLostReaders(ctx context.Context) error {
	select {
	case <-time.After(r.claimInterval):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// handover collects what a reader leaves to the coordinator: files with several names, which may be in
// other parts, extra files, and everything that has failed. The directories above them stay unfinished.
type handover struct {
	mu            sync.Mutex
	entries, dirs []pendingDir
	extra         []pendingDir
	unfinished    map[string]bool // by path
}

func (h *handover) add(list *[]pendingDir, d pendingDir) {
	h.mu.Lock()
	defer h.mu.Unlock()

	*list = append(*list, d)
	h.unfinished[path.Dir(d.rel)] = true // when the parent is handed over in turn, its own parent is marked
}

// addEntry leaves an entry, with everything below it, to the coordinator.
func (h *handover) addEntry(j job) { h.add(&h.entries, pendingDir{job: j}) }

// addExtra leaves the removal of an extra file to the coordinator.
func (h *handover) addExtra(j job) { h.add(&h.extra, pendingDir{job: j}) }

// addDir leaves the attributes of a directory to the coordinator.
func (h *handover) addDir(d pendingDir) { h.add(&h.dirs, d) }

// keepUnfinished marks a directory before it is restored, so that the coordinator sets its attributes.
func (h *handover) keepUnfinished(rel string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unfinished[rel] = true
}

// isUnfinished reports whether the attributes of a directory are left to the coordinator.
func (h *handover) isUnfinished(rel string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.unfinished[rel]
}

// isReader reports whether this node restores a part for the coordinator.
func (r *restorer) isReader() bool { return r.handover != nil }
