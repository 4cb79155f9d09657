// Package blob defines the protocol between a storage and its clients: names, error codes and
// the client. The server and its clients share it without depending on each other.
//
// # The protocol
//
// The protocol uses HTTP/1.1 over mutually authenticated TLS. A namespace holds blobs: named,
// immutable sequences of bytes.
//
//	GET    /v1/{namespace}/{blob}   returns the content; supports Range
//	HEAD   /v1/{namespace}/{blob}   returns its size, checksum and time
//	PUT    /v1/{namespace}/{blob}   stores a blob; requires Content-Length and a checksum
//	DELETE /v1/{namespace}/{blob}   deletes a blob
//	GET    /v1/{namespace}/?prefix=&as_of=   lists names, sizes and times, one JSON object per line
//
// A blob becomes visible, complete and durable with the status 201 of its PUT, and isn't
// visible before. Blobs are never overwritten: a PUT for an existing name is answered with 412
// if it has "If-None-Match: *", otherwise with 409. Both responses carry the checksum of the
// existing blob, so a client that missed the first response can tell that its upload succeeded.
// The only exception is the name for which [IsReplaceable] is true: a peer with the right to
// delete may replace it.
//
// The checksum of a PUT is in the header [HeaderSum] or [HeaderQuickSum].
//
// A PUT with the header [HeaderHeadroom] is refused as full if less than a tenth of the storage
// would stay free.
//
// The last line of a listing has the number of names. A listing without it is incomplete and
// must be discarded. With as_of, the listing has only blobs stored at or before that time.
// With lost, it also has the lost blobs. With unless, a hexadecimal [Digest], it leaves out the stored
// blobs if that is theirs. With since, a time in nanoseconds, it leaves out the blobs that were stored earlier, apart
// from session markers, and has the header [HeaderDigest]. With expired, it has only the names of the deleted
// data packs that lack nothing but a permit to be destroyed.
//
// A GET with the header [HeaderMaxAge] returns bytes that have left the disk or the bucket within that time.
//
// Only a peer with the right to delete may store a deletion list.
//
// Times come from the storage's clock, which stamps each blob when it is stored. Every response
// about one blob has that time in the header [HeaderCreated].
//
// An error has a code in the header [HeaderError], for programs, and an explanation for people
// in the body. The codes are described at their constants.
package blob
