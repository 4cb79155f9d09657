package machine

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/fsm"
	"bcm/fsm/table"
)

// FSM applies the log to the state. It is raft's state machine. Raft calls Apply, ApplyBatch,
// Snapshot and Restore from one goroutine; all other methods may be called from any.
type FSM struct {
	*fsm.State

	log      hclog.Logger
	failed   chan error
	fatalErr error // why nothing is applied any more; only raft's goroutine uses it
}

// New returns a state machine with an empty state.
func New(log hclog.Logger) *FSM {
	return &FSM{
		State:  fsm.NewState(),
		log:    log,
		failed: make(chan error, 1),
	}
}

// Failed yields the reason when an entry could not be decoded. The member must stop then,
// because its state would diverge from that of the others. Nothing more is applied, and no
// snapshot is taken.
func (f *FSM) Failed() <-chan error { return f.failed }

// outcome is the result of one entry of a batch.
type outcome struct {
	Result fsm.Result
	Err    *fsm.Error
}

// Outcomes is the answer to one record of the log: the result or the error of each of its
// entries, in their order.
type Outcomes []outcome

// At returns the result of entry i of the record.
func (o Outcomes) At(i int) (fsm.Result, error) {
	if o[i].Err != nil {
		return o[i].Result, o[i].Err
	}
	return o[i].Result, nil
}

// Apply applies one record of the log.
func (f *FSM) Apply(record *raft.Log) any { return f.ApplyBatch([]*raft.Log{record})[0] }

// ApplyBatch applies records of the log and publishes one view for all of them. The answer
// to each record is an [Outcomes], or an error when it cannot be decoded.
func (f *FSM) ApplyBatch(records []*raft.Log) []any {
	answers := make([]any, len(records))
	var last *raft.Log
	at := f.Now().At
	for i, record := range records {
		if f.fatalErr == nil && record.Type == raft.LogCommand {
			answers[i], at = f.apply(record, at)
		}

		if f.fatalErr != nil {
			answers[i] = f.fatalErr
			continue
		}

		last = record
	}

	if last != nil {
		f.Publish(last.Index, last.Term, at)
	}

	return answers
}

// Replay applies entries as the record of the log at index. It is for tools that read a log
// themselves, and for tests.
func (f *FSM) Replay(index uint64, entries ...fsm.Entry) (Outcomes, error) {
	data, err := fsm.EncodeBatch(entries)
	if err != nil {
		return nil, err
	}

	record := &raft.Log{
		Index: index,
		Type:  raft.LogCommand,
		Data:  data,
	}

	switch answer := f.Apply(record).(type) {
	case Outcomes:
		return answer, nil
	case error:
		return nil, answer
	default:
		return nil, fsm.Errorf(fsm.Internal, "record %d has no answer", index)
	}
}

// apply applies the entries of one record, or none when one of them cannot be decoded.
func (f *FSM) apply(record *raft.Log, at table.Time) (Outcomes, table.Time) {
	entries, err := fsm.DecodeBatch(record.Data)
	if err != nil {
		return nil, f.fail(record.Index, at, err)
	}

	cmds := make([]fsm.Command, len(entries))
	for i, e := range entries {
		if cmds[i], err = DecodeCommand(e); err != nil {
			return nil, f.fail(record.Index, at, err)
		}
	}

	outcomes := make(Outcomes, len(entries))
	for i, e := range entries {
		if e.At < at && !f.Writable.ReplaysBefore(9) {
			at++ // while the leader's clock is behind, the times of changes must still show their order
		}

		tx := f.Begin(record.Index, i, max(at, e.At), e.By)
		tx.LeaderTime, tx.Token = e.At, e.Token
		outcomes[i].Result, outcomes[i].Err = applyEntry(tx, e, cmds[i])
		at = tx.At
	}

	return outcomes, at
}

func (f *FSM) fail(index uint64, at table.Time, err error) table.Time {
	f.fatalErr = fmt.Errorf("log index %d: %w", index, err)
	f.failed <- f.fatalErr // the channel has room for this single error
	return at
}

// Snapshot returns the newest view, for raft to write. It does not block writers.
func (f *FSM) Snapshot() (raft.FSMSnapshot, error) {
	if f.fatalErr != nil {
		return nil, f.fatalErr
	}
	return snapshot{f.Now()}, nil
}

// Restore replaces the whole state by a snapshot. On error, the state stays as it was.
func (f *FSM) Restore(r io.ReadCloser) error {
	defer r.Close()

	v, err := fsm.ReadSnapshot(r)
	if err != nil {
		return err
	}

	f.Replace(v)
	f.log.Info("state restored from a snapshot", "index", v.Index)
	return nil
}

// snapshot is a view that raft writes to disk.
type snapshot struct{ view *fsm.View }

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.view.WriteSnapshot(sink); err != nil {
		return fmt.Errorf("writing a snapshot: %w", errors.Join(err, sink.Cancel()))
	}
	return sink.Close()
}

func (s snapshot) Release() {}
