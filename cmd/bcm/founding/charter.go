package founding

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/api/agentapi"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/internal/jsonfile"
	"bcm/pki"
	"bcm/pki/kit"
)

// charter has all that the founders need to start their cluster.
type charter struct {
	Secrets datadir.Secrets `json:"secrets"`
	State   []byte          `json:"state"` // a snapshot
}

func charterIn(dir, name string) jsonfile.File[charter] {
	return jsonfile.File[charter]{Path: filepath.Join(dir, name), Mode: 0o600, Format: 1}
}

// newCharter creates a cluster in memory, with the commands that would do the same in a log.
func newCharter(secret pki.Token, founders []status, passwordHash string) (*charter, error) {
	first, secrets, err := datadir.NewCluster(founders[0].Node, founders[0].CSR, nil, passwordHash)
	if err != nil {
		return nil, err
	}

	for _, f := range founders {
		if f.Node.Understands != fsm.Version {
			return nil, fmt.Errorf("founder %s runs another release of bcm; install the same one on all founders",
				f.Node.Name)
		}
	}

	key := pki.Key(secrets.ClusterKey)
	commands := []fsm.Command{first}
	for _, s := range secretsOf(secret) {
		commands = append(commands, &command.CreateToken{
			ID:       s.token.ID,
			Kind:     fsm.JoinToken,
			Name:     s.file,
			Hash:     s.token.Hash(),
			Roles:    s.roles,
			ProofKey: pki.SealProofKey(key, s.token.ID, secret.ProofKey()),
		})
	}

	copies, err := stateCopiesOf(secret, key)
	if err != nil {
		return nil, err
	}

	state := machine.New(hclog.NewNullLogger())
	if err := apply(state, append(commands, copies)...); err != nil {
		return nil, err
	}

	issuer := agentapi.Issuer{Key: key, Now: time.Now}
	for _, f := range founders[1:] {
		cert, err := issuer.Sign(state.Now(), f.CSR, agentapi.Subject{ID: f.Node.ID, Roles: f.Node.Roles})
		if err == nil {
			err = apply(state, &command.JoinNode{
				Token:       secret.ID,
				Secret:      secret.Hash(),
				Key:         cert.Key,
				Node:        f.Node,
				Certificate: cert,
			})
		}
		if err != nil {
			return nil, fmt.Errorf("founder %s: %w", f.Node.Name, err)
		}
	}

	secrets.Authority = datadir.AuthorityOf(state.Now())

	var snapshot bytes.Buffer
	err = state.Now().WriteSnapshot(&snapshot)
	return &charter{secrets, snapshot.Bytes()}, err
}

// stateCopiesOf returns the command that lets a new cluster copy its state, with the passphrase of its secrets.
func stateCopiesOf(secret pki.Token, clusterKey pki.Key) (fsm.Command, error) {
	key, err := kit.NewKeyForRandomPassphrase(secret.Passphrase())
	if err != nil {
		return nil, err
	}

	return &command.ChangeStateCopies{Key: &fsm.StateKey{
		Recipient: key.Recipient,
		Identity:  key.Identity,
		Secret:    pki.Seal(clusterKey, fsm.StateKeyContext, []byte(key.Secret())),
	}}, nil
}

func apply(state *machine.FSM, commands ...fsm.Command) error {
	for _, cmd := range commands {
		entry, err := machine.NewEntry(context.Background(), "system:bootstrap", cmd)
		if err != nil {
			return err
		}

		entry.At = table.At(time.Now())
		outcomes, err := state.Replay(state.Now().Index+1, entry)
		if err == nil {
			_, err = outcomes.At(0)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// open returns the first state, and the certificate of a founder in it.
func (c *charter) open(founder string) (*fsm.View, *fsm.Certificate, error) {
	v, err := fsm.ReadSnapshot(bytes.NewReader(c.State))
	if err != nil {
		return nil, nil, err
	}

	for cert := range v.Certificates.By("node", founder) {
		return v, cert, nil
	}

	return nil, nil, fmt.Errorf("node %s is not a founder of the cluster", founder)
}

// accept makes the directory that of a founder. Once the first file is written, [Resume] can do the rest.
func (c *charter) accept(dir string, id *agent.Identity) error {
	if err := charterIn(dir, datadir.NewCharterFile).Write(*c); err != nil {
		return err
	}
	return Resume(dir, id)
}

// Resume completes the directory of a founder that was stopped while it wrote its files. It leaves other
// directories as they are.
func Resume(dir string, id *agent.Identity) error {
	file := charterIn(dir, datadir.NewCharterFile)
	c, err := file.Read()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	if err == nil && raftstore.CheckNew(dir) == nil {
		err = c.install(dir, id)
	}
	if err != nil {
		return err
	}

	return os.Rename(file.Path, filepath.Join(dir, datadir.CharterFile))
}

func (c *charter) install(dir string, id *agent.Identity) error {
	v, cert, err := c.open(id.ID())
	if err != nil {
		return err
	}

	member := raftstore.Metadata{Cluster: string(v.Setting(fsm.ClusterID)), ID: id.ID(), Name: id.Name()}
	err = errors.Join(id.Accept(member.Cluster, cert.PEM, v.Setting(fsm.CACertificate), nil), c.Secrets.Save(dir))
	if err != nil {
		return err
	}

	return raftstore.CreateFromState(dir, member, v, hclog.NewNullLogger())
}
