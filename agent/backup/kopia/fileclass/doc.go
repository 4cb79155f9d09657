// Package fileclass tells from three small samples of a file whether its content may be encrypted.
//
// Entropy alone can't tell a photo from ciphertext, but the start of a file can. So a file has one of four classes, and
// only a change of its class is evidence:
//
//	offer.pdf         recognised   it has the signature and the end mark of its format
//	offer.pdf.locked  random       no signature, and its start is random
//
// The samples come from the start, the middle and the end, because much ransomware encrypts only stripes.
package fileclass
