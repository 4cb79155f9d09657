package blob

import (
	"errors"
	"fmt"
	"net/http"
)

// Errors of a [Client], to be checked with errors.Is.
var (
	// ErrMissing means that the blob doesn't exist.
	ErrMissing = errors.New("no such blob")
	// ErrExists means that a blob of that name exists with other content.
	ErrExists = errors.New("blob exists")
	// ErrRange means that the blob is shorter than the requested range.
	ErrRange = errors.New("range outside of the blob")
	// ErrForbidden means that this node has no right to make the request. Retrying doesn't help.
	ErrForbidden = errors.New("storage refused: access denied")
	// ErrNoGrant comes with ErrForbidden if the node lacks a grant of the cluster. A new order may bring one.
	ErrNoGrant = errors.New("the cluster grants no access")
	// ErrNoRoom means that the namespace's quota or the storage's disk is full. Retrying doesn't help.
	ErrNoRoom = errors.New("storage refused: no space left")
	// ErrQuota comes with ErrNoRoom if the limit is the quota.
	ErrQuota = errors.New("the data does not fit into the quota of the repository; raise the quota")
	// ErrTooYoung means that the blob can't be deleted yet.
	ErrTooYoung = errors.New("storage refused: blob has not reached the minimum age for deletion")
	// ErrDamaged means that the content doesn't match the checksum sent by the storage.
	ErrDamaged = errors.New("the storage sent a damaged blob")
	// ErrUnavailable means that the storage didn't serve the request within the client's time
	// limit.
	ErrUnavailable = errors.New("storage unavailable")
	// ErrInvalid means that the storage doesn't accept the request. Retrying doesn't help.
	ErrInvalid = errors.New("storage refused: invalid request")
)

// IsFinal reports whether repeating the request can't succeed, so that further writes to the
// namespace are pointless.
func IsFinal(err error) bool {
	return errors.Is(err, ErrForbidden) || errors.Is(err, ErrNoRoom) || errors.Is(err, ErrInvalid)
}

// refusal is an error response.
type refusal struct {
	status int
	code   string
	detail string
	info   Info // of the existing blob, if the code is CodeExists
}

func (r *refusal) Error() string {
	if r.code == CodeQuota {
		return ErrQuota.Error()
	}
	if r.detail != "" {
		return fmt.Sprintf("%s (%d %s)", r.detail, r.status, r.code)
	}

	return fmt.Sprintf("%d %s", r.status, r.code)
}

// Is matches the errors that are more exact than the result of Unwrap.
func (r *refusal) Is(target error) bool {
	return target == ErrQuota && r.code == CodeQuota || target == ErrNoGrant && r.code == CodeNoGrant
}

// Unwrap returns the error for the code or status.
func (r *refusal) Unwrap() error {
	switch {
	case r.code == CodeMissing: // without the code, a 404 may come from another server and says nothing about the blob
		return ErrMissing
	case r.code == CodeExists:
		return ErrExists
	case r.code == CodeYoung:
		return ErrTooYoung
	case r.code == CodeQuota, r.code == CodeFull, r.status == http.StatusInsufficientStorage:
		return ErrNoRoom
	case r.code == CodeForbidden, r.status == http.StatusForbidden, r.status == http.StatusUnauthorized:
		return ErrForbidden
	case r.status == http.StatusRequestedRangeNotSatisfiable:
		return ErrRange
	case r.code == CodeChecksum, r.status == http.StatusTooManyRequests, r.status >= 500:
		return ErrUnavailable
	default:
		return ErrInvalid
	}
}
