package kit

import (
	"bufio"
	"bytes"
	"crypto/hmac"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"
)

// Version is the format version that this program writes. It reads all versions up to this one.
const Version = 1

const (
	magic            = "bcm recovery kit "
	maxHeadBytes     = 64 << 10 // maximum bytes of an unencrypted line
	maxContentsBytes = 64 << 20 // maximum bytes of the contents without the state
)

var (
	// ErrNoKit is wrapped when a file is not a kit.
	ErrNoKit = errors.New("this is not a recovery kit")
	// ErrNewer is wrapped when a newer version of the program wrote the kit.
	ErrNewer = errors.New("a newer version of bcm wrote this recovery kit")
	// ErrDamaged is wrapped when a kit was cut off or changed after it was written.
	ErrDamaged = errors.New("the recovery kit is incomplete or damaged")
)

// Head is the part of a kit that is not encrypted.
type Head struct {
	Lock
	Cluster   string    `json:"cluster"` // id
	CreatedAt time.Time `json:"created_at"`
}

// Contents is the encrypted part of a kit, without the state.
type Contents struct {
	Cluster   string          `json:"cluster"` // id
	CreatedAt time.Time       `json:"created_at"`
	Program   string          `json:"program"` // version of bcm that wrote the kit
	Index     uint64          `json:"index"`   // of the state
	Digest    string          `json:"digest"`  // of the state
	Secrets   json.RawMessage `json:"secrets"` // the managers' shared secrets, as in secrets.json
	Nodes     []Node          `json:"nodes"`
	Proof     []byte          `json:"proof"` // see [Key.Proof]
}

// Node describes a member of the grid, so that people can find its host and data after a disaster.
type Node struct {
	ID      string   `json:"id"`
	Name    string   `json:"name"`
	Roles   []string `json:"roles"`
	API     string   `json:"api,omitempty"`     // host:port, like the other addresses
	Member  string   `json:"member,omitempty"`  // members' port of a manager
	Gossip  string   `json:"gossip,omitempty"`  // of a manager
	Storage string   `json:"storage,omitempty"` // storage port of a storage
}

// Write writes a kit that the lock's passphrase opens. state writes the snapshot.
func Write(to io.Writer, lock Lock, c Contents, state func(io.Writer) error) error {
	//lint:ignore SA1019 released kits and state copies have this kind of key
	recipient, err := age.ParseX25519Recipient(lock.Recipient)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrKey, err)
	}

	head, err := json.Marshal(Head{
		Lock:      lock,
		Cluster:   c.Cluster,
		CreatedAt: c.CreatedAt,
	})
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(to, "%s%d\n%s\n", magic, Version, head); err != nil {
		return err
	}

	encrypted, err := age.Encrypt(to, recipient)
	if err != nil {
		return err
	}

	compressed, err := zstd.NewWriter(encrypted, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return err
	}

	info, err := json.Marshal(c)
	if err == nil {
		_, err = compressed.Write(append(info, '\n'))
	}
	if err == nil {
		err = state(compressed)
	}
	if err != nil {
		return errors.Join(err, compressed.Close()) // without its end, the age file is recognised as incomplete
	}

	return errors.Join(compressed.Close(), encrypted.Close())
}

// File is a kit whose unencrypted part has been read.
type File struct {
	Head
	rest io.Reader
}

// Read reads the unencrypted part of a kit. The error wraps [ErrNoKit], [ErrNewer] or [ErrDamaged].
func Read(from io.Reader) (*File, error) {
	r := bufio.NewReaderSize(from, maxHeadBytes)
	begin, err := r.Peek(len(magic))
	if err != nil || string(begin) != magic {
		return nil, ErrNoKit
	}

	first, err := readLine(r)
	if err != nil {
		return nil, err
	}

	version, err := strconv.Atoi(strings.TrimPrefix(string(first), magic))
	if err != nil || version < 1 {
		return nil, ErrNoKit
	}

	if version > Version {
		return nil, fmt.Errorf(
			"%w: it has format %d, and this version reads up to %d; use the version of bcm that the cluster had",
			ErrNewer, version, Version)
	}

	head, err := readLine(r)
	if err != nil {
		return nil, err
	}

	f := &File{rest: r}
	if err := json.Unmarshal(head, &f.Head); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	return f, nil
}

func readLine(r *bufio.Reader) ([]byte, error) {
	line, err := r.ReadSlice('\n')
	if err != nil {
		return nil, fmt.Errorf("%w: it ends within its first lines", ErrDamaged)
	}
	return bytes.Clone(line[:len(line)-1]), nil
}

// maxWindow limits the memory that a kit can ask for. Its writer uses 8 MiB.
const maxWindow = 32 << 20

// Open decrypts the kit. The reader returns the state. Errors of both wrap [ErrDamaged]. Open
// can only be called once.
func (f *File) Open(key *Key) (Contents, io.ReadCloser, error) {
	var c Contents
	encrypted, err := age.Decrypt(f.rest, key.identity)
	if err != nil {
		return c, nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	compressed, err := zstd.NewReader(encrypted, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return c, nil, err
	}

	r := bufio.NewReaderSize(compressed, 1<<16)
	state := &stateReader{from: r, close: compressed.Close}
	info, err := io.ReadAll(io.LimitReader(&firstLineReader{r}, maxContentsBytes))
	if err == nil {
		err = json.Unmarshal(info, &c)
	}

	switch {
	case err != nil:
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	case !hmac.Equal(c.Proof, key.Proof()):
		err = fmt.Errorf("%w: it was written without the private key", ErrDamaged)
	case c.Cluster != f.Cluster:
		err = fmt.Errorf("%w: its unencrypted part names cluster %s, its contents %s", ErrDamaged, f.Cluster, c.Cluster)
	default:
		return c, state, nil
	}

	compressed.Close()
	return Contents{}, nil, err
}

// firstLineReader reads up to the end of the first line.
type firstLineReader struct{ r *bufio.Reader }

// Read implements [io.Reader].
func (u *firstLineReader) Read(p []byte) (int, error) {
	if u.r == nil {
		return 0, io.EOF
	}

	for n := range p {
		b, err := u.r.ReadByte()
		if err != nil {
			return n, err
		}

		p[n] = b
		if b == '\n' {
			u.r = nil
			return n + 1, nil
		}
	}

	return len(p), nil
}

// stateReader is the snapshot at the end of a kit.
type stateReader struct {
	from  io.Reader
	close func()
}

// Read implements [io.Reader].
func (s *stateReader) Read(p []byte) (int, error) {
	n, err := s.from.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return n, err
}

// Close implements [io.Closer].
func (s *stateReader) Close() error {
	s.close()
	return nil
}
