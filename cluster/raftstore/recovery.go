package raftstore

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/fsm"
	"bcm/fsm/machine"
)

const replayBatch = 128 // entries applied at once

// Survivor is the data directory of a stopped manager, opened to continue its cluster without
// the managers that were lost.
type Survivor struct {
	Member Metadata
	State  *fsm.View // after the last entry of its log, committed or not
	Voters []string  // ids of the managers that had a vote

	dir   string
	store *Store
	state *machine.FSM
}

// OpenSurvivor reads the state from the snapshot and the log in dir. Like a start of the
// manager, it only deletes leftovers of interrupted work. The caller must have locked dir.
func OpenSurvivor(dir string, log hclog.Logger) (*Survivor, error) {
	m, err := Load(dir)
	if err != nil {
		return nil, err
	}
	if m.Log == "" {
		return nil, fmt.Errorf("%w: manager %s has never been started, so %s holds no state to recover from",
			ErrLogGone, m.Name, dir)
	}

	store, err := Open(Config{
		Dir:          dir,
		Cluster:      m.Cluster,
		ID:           m.ID,
		Log:          m.Log,
		Reserve:      DefaultReserve,
		MeasureSpace: MeasureSpace,

		mayLoseLastWrite: true,
	}, log)
	if err != nil {
		return nil, err
	}

	s := &Survivor{
		Member: m,
		dir:    dir,
		store:  store,
		state:  machine.New(log),
	}
	if err := s.replay(); err != nil {
		return nil, errors.Join(err, s.Close())
	}

	return s, nil
}

// Close releases the files.
func (s *Survivor) Close() error { return s.store.Close() }

// replay applies the log to its end.
func (s *Survivor) replay() error {
	index, servers, err := s.restoreNewestSnapshot()
	if err != nil {
		return err
	}

	last, err := s.store.LastIndex()
	if err != nil {
		return err
	}

	for index < last {
		records := make([]*raft.Log, 0, replayBatch)
		for ; index < last && len(records) < replayBatch; index++ {
			record := new(raft.Log)
			if err := s.store.GetLog(index+1, record); err != nil {
				return fmt.Errorf("%w: %w", ErrDamaged, err)
			}
			if record.Type == raft.LogConfiguration {
				servers = raft.DecodeConfiguration(record.Data).Servers
			}

			records = append(records, record)
		}

		s.state.ApplyBatch(records)
		select {
		case err := <-s.state.Failed():
			return fmt.Errorf("%w: the log cannot be applied: %w", ErrDamaged, err)
		default:
		}
	}

	for _, member := range servers {
		if member.Suffrage == raft.Voter {
			s.Voters = append(s.Voters, string(member.ID))
		}
	}

	s.State = s.state.Now()
	return nil
}

// restoreNewestSnapshot restores the newest snapshot that can be read.
func (s *Survivor) restoreNewestSnapshot() (index uint64, servers []raft.Server, err error) {
	all, err := s.store.Snapshots().List()
	if err != nil {
		return 0, nil, err
	}

	var errs []error
	for _, meta := range all {
		_, from, err := s.store.Snapshots().Open(meta.ID)
		if err == nil {
			err = s.state.Restore(from)
		}
		if err == nil {
			return meta.Index, meta.Configuration.Servers, nil
		}

		errs = append(errs, fmt.Errorf("%w: snapshot %s: %w", ErrDamaged, meta.ID, err))
	}

	return 0, nil, errors.Join(errs...)
}

// Recover makes this manager the only one of its cluster. It can be repeated after an
// error, a kill or a power cut.
func (s *Survivor) Recover(r machine.Recovery) (*fsm.View, error) {
	term, err := s.store.GetUint64([]byte("CurrentTerm")) // raft's key for the current term
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	r.Manager = s.Member.ID
	v, err := s.state.Recover(r)
	if err != nil {
		return nil, err
	}
	if err := writeFirstSnapshot(s.store.Snapshots(), v, term); err != nil {
		return nil, err
	}

	// The new snapshot is valid now. If the rest is interrupted, the next start completes it.
	first, err := s.store.FirstIndex()
	if err != nil {
		return nil, err
	}

	last, err := s.store.LastIndex()
	if err != nil {
		return nil, err
	}
	if err := s.store.DeleteRange(first, last); err != nil {
		return nil, err
	}

	s.Member.Generation = int(v.Generation())
	return v, s.Member.Save(s.dir)
}

// CreateFromState is like [Create], for a manager of a recovered or newly founded cluster. All
// managers in the state must start from it.
func CreateFromState(dir string, m Metadata, v *fsm.View, log hclog.Logger) error {
	if err := CheckNew(dir); err != nil {
		return err
	}

	snaps, err := raft.NewFileSnapshotStoreWithLogger(dir, KeepSnapshots, log)
	if err != nil {
		return err
	}
	if err := writeFirstSnapshot(snaps, v, 1); err != nil {
		return err
	}

	m.Generation = int(v.Generation())
	return Create(dir, m)
}

// writeFirstSnapshot writes a snapshot for a raft group in which all managers of the state vote.
func writeFirstSnapshot(snaps raft.SnapshotStore, v *fsm.View, term uint64) error {
	var group raft.Configuration
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		group.Servers = append(group.Servers, raft.Server{
			Suffrage: raft.Voter,
			ID:       raft.ServerID(m.ID),
			Address:  raft.ServerAddress(m.ID),
		})
	}

	_, names := raft.NewInmemTransport("") // only encodes addresses; opens no connection
	sink, err := snaps.Create(raft.SnapshotVersionMax, v.Index, term, group, v.Index, names)
	if err != nil {
		return err
	}
	if err := v.WriteSnapshot(io.Writer(sink)); err != nil {
		return errors.Join(err, sink.Cancel())
	}

	return sink.Close()
}
