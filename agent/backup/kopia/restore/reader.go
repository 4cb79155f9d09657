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
// run's own node in the target.
func RunPart(ctx context.Context, rep repo.DirectRepository, req Request, part backup.Part) (backup.PartResult, error) {
	var spec partSpec
	if json.Unmarshal(part.Spec, &spec) != nil || spec.Version != formatVersion {
		return backup.PartResult{}, fmt.Errorf("part %d has an unknown format; upgrade this node", part.Number)
	}

	req.Target.Warn = nil // the run's own node reports the problems
	r, targets, err := newRestorer(ctx, rep, req)
	if err != nil {
		return backup.PartResult{}, err
	}
	if spec.Target < 0 || spec.Target >= len(targets) || r.dryRun {
		return backup.PartResult{}, fmt.Errorf("part %d doesn't belong to this restore", part.Number)
	}

	r.problems.Reset(nil)
	r.reader = &reader{unfinished: map[string]bool{}}
	r.meter.SetTotal(part.Files, part.Bytes)

	dest := targets[spec.Target]
	out, err := target.OpenExisting(dest.dest, r.owners, &r.omissions)
	if err != nil {
		return backup.PartResult{}, refusal(dest, err)
	}

	r.attachScope(dest, out)
	result, err := r.claimAndRestore(ctx, dest, out, spec, part.Number)

	return result, errors.Join(err, out.Close())
}

// refusal returns the error of a reader that can't take part in a restore.
func refusal(dest restorePart, err error) error {
	return fmt.Errorf("%w: %s: %s", backup.ErrOtherFiles, dest.dest.Dir, provider.Reason(err))
}

// claimAndRestore checks the proof, claims the part and restores it.
func (r *restorer) claimAndRestore(
	ctx context.Context, dest restorePart, out *target.Target, spec partSpec, number int,
) (result backup.PartResult, err error) {
	workspace, encoded, err := out.OpenWorkspace(r.workspaceID, spec.Plan)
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

// awaitLostReaders waits until running readers have noticed that their claims have ended.
func (r *restorer) awaitLostReaders(ctx context.Context) error {
	select {
	case <-time.After(r.claimInterval):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// reader collects what a reader leaves to the run's own node: files with several names, which may
// be in other parts, and everything that has failed. The directories above them stay unfinished.
// Its methods do nothing and return false if it is nil.
type reader struct {
	mu            sync.Mutex
	entries, dirs []pendingDir
	unfinished    map[string]bool // by path
}

// postpone leaves an entry, with everything below it, to the run's own node.
func (r *reader) postpone(j job) bool {
	return r != nil && r.add(&r.entries, pendingDir{job: j})
}

// postponeDir leaves the attributes of a directory to the run's own node.
func (r *reader) postponeDir(d pendingDir) bool { return r != nil && r.add(&r.dirs, d) }

func (r *reader) add(list *[]pendingDir, d pendingDir) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	*list = append(*list, d)
	r.unfinished[path.Dir(d.rel)] = true // postponing this directory marks the next one

	return true
}

// keepUnfinished leaves the attributes of a directory that has yet to be restored to the run's own node.
func (r *reader) keepUnfinished(rel string) {
	if r == nil {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.unfinished[rel] = true
}

// isUnfinished reports whether the attributes of a directory are left to the run's own node.
func (r *reader) isUnfinished(rel string) bool {
	if r == nil {
		return false
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	return r.unfinished[rel]
}
