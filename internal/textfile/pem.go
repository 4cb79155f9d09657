package textfile

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"bcm/internal/advice"
)

// maxPEM is the maximum size of a file with certificates or a key, in bytes.
const maxPEM = 1 << 20

// ReadPEM reads a file with certificates or a key in PEM. For other formats it returns an
// error that contains the command to convert them.
func ReadPEM(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadPEMFrom(f, path)
}

// ReadPEMFrom is like [ReadPEM] for an open file or standard input. Errors refer to it by
// name.
func ReadPEMFrom(r io.Reader, name string) ([]byte, error) {
	data, err := readLimited(r, name, maxPEM)
	if err != nil {
		return nil, err
	}

	format, convert := otherFormat(data)
	if format == "" {
		if data, err = Decode(data); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}

		if bytes.Contains(data, []byte("-----BEGIN PKCS7-----")) {
			format = "a PKCS #7 file"
			convert = "openssl pkcs7 -print_certs -in FILE -out cert.pem"
		}
	}

	if format != "" {
		return nil, fmt.Errorf("%s is %s, not PEM; convert it: %s",
			name, format, strings.ReplaceAll(convert, "FILE", advice.Quote(name)))
	}

	return Unindent(data), nil
}

// pemMarker matches the first or the last line of a PEM block.
var pemMarker = regexp.MustCompile(`-----(BEGIN|END) [A-Z0-9 .#]+-----`)

// escapedLineEnds restores the line ends of text that was copied from JSON or from a variable.
var escapedLineEnds = strings.NewReplacer(`\r`, "", `\n`, "\n")

// Unindent removes what would hide PEM blocks from the parser: blanks around lines, byte-order
// marks, and missing line ends around the markers, as in files that were joined with cat.
func Unindent(text []byte) []byte {
	if !bytes.Contains(text, []byte("-----BEGIN ")) {
		return text
	}

	var out []byte

	for line := range strings.Lines(escapedLineEnds.Replace(string(text))) {
		parts := strings.Split(pemMarker.ReplaceAllString(strings.TrimSuffix(line, "\n"), "\n$0\n"), "\n")

		for _, part := range parts {
			part = strings.Trim(part, " \t\r\u00a0"+byteOrderMark)
			if part != "" || len(parts) == 1 { // an empty line ends the headers of an encrypted key
				out = append(append(out, part...), '\n')
			}
		}
	}

	return out
}

// otherFormat returns the name of the binary certificate or key format of data, and the
// command that converts it to PEM. It returns "" if data has no such format.
func otherFormat(data []byte) (format, convert string) {
	var ( // the structures with which the formats begin
		content   asn1.RawValue
		versioned struct{ Version int } // 3: PKCS #12; 0 or 1: private keys in PKCS #8, PKCS #1 and SEC 1
		signed    struct{ Kind asn1.ObjectIdentifier }
		encrypted struct { // a private key in PKCS #8
			Algorithm pkix.AlgorithmIdentifier
			Data      []byte
		}
	)

	parsesAs := func(to any) bool {
		_, err := asn1.Unmarshal(data, to)
		return err == nil
	}
	if len(data) == 0 || data[0] != 0x30 || !parsesAs(&content) {
		return "", ""
	}

	switch _, err := x509.ParseCertificates(data); {
	case err == nil:
		return "a certificate in DER", "openssl x509 -inform der -in FILE -out cert.pem"
	case parsesAs(&versioned) && versioned.Version == 3:
		return "a PKCS #12 (PFX) file", "openssl pkcs12 -in FILE -nokeys -out cert.pem, " +
			"and openssl pkcs12 -in FILE -nocerts -nodes -out key.pem"
	case parsesAs(&signed):
		return "a PKCS #7 file", "openssl pkcs7 -inform der -print_certs -in FILE -out cert.pem"
	case parsesAs(&versioned) && versioned.Version <= 1, parsesAs(&encrypted):
		return "a private key in DER", "openssl pkey -inform der -in FILE -out key.pem"
	}

	return "a file in DER", "openssl x509 -inform der -in FILE -out cert.pem"
}
