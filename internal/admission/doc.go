// Package admission lets a server begin only as many TLS handshakes as it can finish.
//
// A handshake waits for its turn after the client's first message, which names its protocol, and before the costly
// cryptography. A client that would wait too long gets a notice in place of the server's first message: "BUSY", and
// one byte that says when to return. Nothing proves who has sent it, but whoever can forge it can also cut the
// connection. Older clients take it for a failed handshake, and try again after their usual pause.
package admission
