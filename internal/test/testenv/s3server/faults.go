package s3server

import (
	"net/http"
	"strings"
	"time"
)

// Fault is a way in which the proxy mistreats a request.
type Fault string

// The faults of the proxy.
const (
	SlowDown        Fault = "503"              // answers 503 SlowDown
	Stall           Fault = "stall"            // stops before or in the middle of the answer
	Cut             Fault = "cut"              // closes the connection in the middle of the request or the answer
	LostAnswer      Fault = "lost answer"      // forwards a PUT or DELETE, and closes the connection
	ChangedUpload   Fault = "changed upload"   // flips a bit in the body of a PUT
	ChangedDownload Fault = "changed download" // flips a bit in the data of an object
	EmptyPage       Fault = "empty page"       // answers a listing with no entries, and says that more follow
	EarlyEnd        Fault = "early end"        // answers a listing with an empty last page, never twice in a row
	RepeatedPage    Fault = "repeated page"    // answers a listing with the page before
)

var allFaults = []Fault{
	SlowDown, Stall, Cut, LostAnswer, ChangedUpload, ChangedDownload, EmptyPage, EarlyEnd, RepeatedPage,
}

// Faults says how a proxy behaves. The zero value forwards all requests as they are.
type Faults struct {
	Seed uint64
	// Rates has the probability of each fault, for the requests that it can affect.
	Rates map[Fault]float64
	// Limit is the number of faults after which there are no more; 0 for no limit.
	Limit int
	// Only restricts the faults to some requests, if it is set.
	Only func(Request) bool

	StallFor  time.Duration // after which the proxy closes the connection; 0: when the client does
	DateShift time.Duration // added to the Date header of all answers
}

// AllFaults returns the same rate for every fault.
func AllFaults(rate float64) map[Fault]float64 {
	rates := make(map[Fault]float64)
	for _, fault := range allFaults {
		rates[fault] = rate
	}

	return rates
}

// Operation is the kind of a request.
type Operation string

// The operations that the proxy tells apart.
const (
	Put        Operation = "put"
	Get        Operation = "get"
	Head       Operation = "head"
	Delete     Operation = "delete"
	List       Operation = "list"
	ExtendLock Operation = "extend lock"
	Other      Operation = "other"
)

// Request is a request that the proxy has received.
type Request struct {
	Operation Operation
	Key       string // with the prefix; empty for requests about the bucket
	VersionID string
	Fault     Fault // empty if there was none
}

func describe(r *http.Request) Request {
	_, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")

	return Request{
		Operation: operationOf(r, key),
		Key:       key,
		VersionID: r.URL.Query().Get("versionId"),
	}
}

func operationOf(r *http.Request, key string) Operation {
	query := r.URL.Query()

	switch {
	case query.Has("list-type") || query.Has("versions"):
		return List
	case query.Has("retention") && r.Method == http.MethodPut:
		return ExtendLock
	case query.Has("retention") || key == "" || r.Method == http.MethodPost:
		return Other
	}

	return Operation(strings.ToLower(r.Method))
}

// affects reports whether a fault can happen to a request.
func (f Fault) affects(r *http.Request, operation Operation) bool {
	switch f {
	case LostAnswer:
		return r.Method == http.MethodPut || r.Method == http.MethodDelete
	case ChangedUpload:
		return r.Method == http.MethodPut && r.ContentLength > 0
	case ChangedDownload:
		return operation == Get
	case EmptyPage, EarlyEnd:
		return operation == List
	case RepeatedPage:
		return operation == List && (r.URL.Query().Has("continuation-token") || r.URL.Query().Has("key-marker"))
	}

	return true
}
