// Package kit reads and writes recovery kits. A kit is a file with everything that is needed to
// rebuild a cluster of managers after its loss. It is encrypted, and a passphrase opens it.
//
// # Keys
//
// A kit is encrypted with an age key pair (X25519). The private key is encrypted with the
// passphrase and stored at the beginning of each kit. So a manager can write kits without
// knowing the passphrase, and the passphrase opens all of them.
//
// The public key is in the kit as well, so anybody with a kit could encrypt other contents with
// it. Therefore the encrypted part contains a proof that only an owner of the private key can
// compute. A storage that keeps kits can neither read nor forge them.
//
// # Format
//
//	bcm recovery kit 1      the format version, unencrypted
//	{"cluster": …}          a [Head] as JSON in one line, unencrypted
//	…                       an age file that contains a zstd stream:
//	    {"secrets": …}      [Contents] as JSON in one line
//	    …                   the state, as a snapshot
//
// New JSON fields need no new format version, since readers ignore unknown fields.
package kit
