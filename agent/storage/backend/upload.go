package backend

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"

	"github.com/cespare/xxhash/v2"

	"bcm/agent/storage/blob"
)

// CheckNames returns an error unless both the namespace and the name of a blob are valid.
func CheckNames(ns, name string) error {
	if err := blob.CheckNamespace(ns); err != nil {
		return err
	}
	return blob.CheckName(name)
}

// Check returns an error if a name or the size is invalid.
func (o Upload) Check() error {
	if err := CheckNames(o.Namespace, o.Name); err != nil {
		return err
	}
	if o.Size < 0 {
		return fmt.Errorf("%w: size %d", blob.ErrInvalid, o.Size)
	}

	return nil
}

// IsForDeletion reports whether a deletion needs the upload.
func (o Upload) IsForDeletion() bool { return o.Purpose == blob.Deleting || o.isDeletionList() }

func (o Upload) isDeletionList() bool {
	return blob.IsDeletionList(o.Name) && o.Size <= blob.MaxDeletionListSize
}

// writeBufferSize is the number of bytes written at once. A connection returns at most 16 KiB at
// once, and the kernel needs twice as long for pieces of that size.
const writeBufferSize = 512 << 10

// Receive copies the content of an upload, and sets its Sum. It returns [ErrChecksum] if the content is another.
func (o *Upload) Receive(out io.Writer, body io.Reader) error {
	if o.QuickSum == nil {
		return CopyChecked(out, body, o.Size, o.Sum)
	}

	quick := xxhash.New()
	sum, err := copyAndSum(io.MultiWriter(out, quick), body, o.Size)
	if err == nil && quick.Sum64() != *o.QuickSum {
		return ErrChecksum
	}

	o.Sum = sum
	return err
}

// CopyChecked copies exactly size bytes. It returns [ErrChecksum] unless they have the given SHA-256.
func CopyChecked(out io.Writer, body io.Reader, size int64, want [32]byte) error {
	sum, err := copyAndSum(out, body, size)
	if err == nil && sum != want {
		return ErrChecksum
	}

	return err
}

func copyAndSum(out io.Writer, body io.Reader, size int64) ([32]byte, error) {
	sum := sha256.New()

	// The sum comes first, so damage in this memory can't get into it after the caller has checked the bytes.
	to := bufio.NewWriterSize(io.MultiWriter(sum, out), int(min(size, writeBufferSize)))
	n, err := io.Copy(to, io.LimitReader(body, size))
	if err == nil {
		err = to.Flush()
	}
	if err == nil && n < size {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return [32]byte{}, fmt.Errorf("storage: after %d of %d bytes: %w", n, size, err)
	}

	return [32]byte(sum.Sum(nil)), nil
}

// headroomDivisor is the fraction (1/headroomDivisor) of a storage that uploads with Headroom leave free.
const headroomDivisor = 10

// CheckHeadroom returns a [*NoRoomError] if the upload asks for headroom, and too little of the
// storage would stay free. That space is for indexes, which must be in the first volume of their
// repository. total is 0 for a storage without a limit.
func (o Upload) CheckHeadroom(total, free int64) error {
	if !o.Headroom || total == 0 || free-o.Size >= total/headroomDivisor {
		return nil
	}

	return &NoRoomError{
		Code:   blob.CodeFull,
		Detail: fmt.Sprintf("%d of %d bytes are free, so the data should go to another storage", free, total),
	}
}
