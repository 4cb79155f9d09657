package s3

import (
	"cmp"
	"crypto/tls"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// These functions map a server's error response, or a failed connection, to one of the kinds of errors in
// error.go. The kind decides whether the request is retried.

var (
	// slowDownCodes ask for fewer requests. Some providers send them with the status 403.
	slowDownCodes = []string{
		"SlowDown", "SlowDownRead", "SlowDownWrite", "TooManyRequests", "RequestLimitExceeded",
		"Throttling", "ThrottlingException", "RequestThrottled",
		"RequestRateLimitExceeded", "AuthenticationLockout",
	}

	// checksumCodes say that the server received other bytes than the checksum describes.
	checksumCodes = []string{"BadDigest", "XAmzContentSHA256Mismatch", "XAmzContentChecksumMismatch"}
)

// kindsByCode maps S3's error codes to kinds. It takes precedence over the HTTP status, on which providers
// disagree.
var kindsByCode = map[string]error{
	"NoSuchKey":                      ErrMissing,
	"NoSuchVersion":                  ErrMissing,
	"PreconditionFailed":             ErrExists,
	"InvalidRange":                   ErrRange,
	"ObjectLocked":                   ErrLocked,
	"InvalidObjectState":             ErrArchived,
	"AccessDenied":                   ErrDenied,
	"QuotaExceeded":                  ErrFull,
	"XMinioStorageFull":              ErrFull,
	"XMinioAdminBucketQuotaExceeded": ErrFull,
	"NotImplemented":                 ErrUnsupported,

	"InvalidAccessKeyId":    ErrKeys,
	"SignatureDoesNotMatch": ErrKeys,
	"ExpiredToken":          ErrKeys,
	"InvalidToken":          ErrKeys,
	"AccountProblem":        ErrKeys,
	"AllAccessDisabled":     ErrKeys,
	"UserSuspended":         ErrKeys,
	"XAdminUserNotFound":    ErrKeys,
	"NoSuchBucket":          ErrNoBucket,
	"InvalidBucketName":     ErrNoBucket,
	"RequestTimeTooSkewed":  ErrClock,

	"InvalidRegion":                      ErrRegion,
	"PermanentRedirect":                  ErrRegion,
	"IllegalLocationConstraintException": ErrRegion,

	"RequestTimeout":             ErrUnavailable,
	"IncompleteBody":             ErrUnavailable,
	"ConnectionClosed":           ErrUnavailable,
	"OperationAborted":           ErrUnavailable,
	"ConditionalRequestConflict": ErrUnavailable,
}

var (
	// lockMessage matches the messages of refusals due to an object lock. Their error codes are the same as
	// for a missing permission or a bad request.
	lockMessage = regexp.MustCompile(`(?i)(protected|forbidden) by object lock|WORM protected|proposed retain`)
	// Garage and Backblaze use that code for their limits, too.
	quotaMessage = regexp.MustCompile(`(?i)quota (is |has been )?(reached|exceeded)|storage cap exceeded`)
	capMessage   = regexp.MustCompile(`(?i)cap exceeded`)

	expectedRegion = regexp.MustCompile(`expecting ['"‘]([\w-]+)`)
)

const (
	maxErrorBytes   = 64 << 10
	maxMessageRunes = 300
)

// readError turns an answer that isn't a success into an error.
func readError(response *http.Response) *Error {
	var body struct {
		XMLName xml.Name `xml:"Error"`
		Code    string
		Message string
		Region  string
	}

	data, readErr := io.ReadAll(io.LimitReader(response.Body, maxErrorBytes))
	if readErr != nil {
		return &Error{
			Kind:   ErrUnavailable,
			Status: response.StatusCode,
			Cause:  readErr,
		}
	}

	if xml.Unmarshal(data, &body) != nil {
		body.Code = response.Header.Get("X-Minio-Error-Code") // answers to HEAD have no body
		body.Message = cmp.Or(strings.Trim(response.Header.Get("X-Minio-Error-Desc"), `"`),
			http.StatusText(response.StatusCode))

		if strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain") || len(data) < 100 {
			body.Message = cmp.Or(string(data), body.Message)
		}
	}

	failure := &Error{
		Status:  response.StatusCode,
		Code:    printable(body.Code),
		Message: printable(body.Message),
		Region:  printable(cmp.Or(response.Header.Get("X-Amz-Bucket-Region"), body.Region)),
	}
	if match := expectedRegion.FindStringSubmatch(failure.Message); match != nil {
		failure.Region = match[1]
	}

	failure.Kind = kindOfAnswer(failure)

	return failure
}

// printable makes a server's text fit for one line of a log or a terminal.
func printable(text string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	runes := []rune(strings.Join(words, " "))

	return string(runes[:min(len(runes), maxMessageRunes)])
}

func kindOfAnswer(answer *Error) error {
	namesRegion := answer.Region != "" || strings.Contains(answer.Message, "region")

	switch {
	case answer.Code == "SlowDownRead":
		return ErrUnreadable
	case isThrottled(answer):
		return ErrThrottled
	case isSlowDown(answer) || slices.Contains(checksumCodes, answer.Code):
		return ErrUnavailable
	case answer.Code != "" && quotaMessage.MatchString(answer.Message):
		return ErrFull
	case answer.Code != "" && capMessage.MatchString(answer.Message):
		return ErrCapped
	case answer.Code != "" && lockMessage.MatchString(answer.Message):
		return ErrLocked
	case answer.Code == "AuthorizationHeaderMalformed" && namesRegion:
		return ErrRegion
	}

	if kind, ok := kindsByCode[answer.Code]; ok {
		return kind
	}

	return kindOfStatus(answer.Status, answer.Code != "")
}

// kindOfStatus never returns ErrMissing: a proxy in front of a stopped server may answer 404, too.
func kindOfStatus(status int, fromS3 bool) error {
	switch {
	case status == http.StatusNotImplemented:
		return ErrUnsupported
	case status == http.StatusInsufficientStorage:
		return ErrFull
	case status == http.StatusPreconditionFailed:
		return ErrExists
	case status >= http.StatusInternalServerError || status == http.StatusRequestTimeout:
		return ErrUnavailable
	case status < http.StatusBadRequest:
		return ErrEndpoint
	case status == http.StatusRequestEntityTooLarge:
		return ErrBodyLimit
	case !fromS3:
		return ErrUnavailable
	case status == http.StatusUnauthorized:
		return ErrKeys
	case status == http.StatusForbidden:
		return ErrDenied
	}

	return ErrRefused
}

func isSlowDown(answer *Error) bool {
	return answer.Status == http.StatusServiceUnavailable || isThrottled(answer)
}

func isThrottled(answer *Error) bool {
	return answer.Status == http.StatusTooManyRequests || slices.Contains(slowDownCodes, answer.Code)
}

// kindOfFailure classifies an attempt that got no answer.
func kindOfFailure(err error) error {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return ErrEndpoint
	}
	if IsPlainPort(err) {
		return ErrEndpoint
	}

	return ErrUnavailable
}

// IsPlainPort reports whether a request failed because the server's port doesn't use TLS.
func IsPlainPort(err error) bool {
	record, ok := errors.AsType[tls.RecordHeaderError](err)

	return ok && record.Conn != nil // only set for the first record of a connection
}
