package textfile

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func certificate(t *testing.T) (cert, key []byte) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{CommonName: "test"},
		NotAfter:     time.Now().Add(time.Hour),
	}
	if cert, err = x509.CreateCertificate(rand.Reader, template, template, private.Public(), private); err != nil {
		t.Fatal(err)
	}
	if key, err = x509.MarshalPKCS8PrivateKey(private); err != nil {
		t.Fatal(err)
	}

	return cert, key
}

// PEM blocks are found regardless of the text around them.
func TestReadPEM(t *testing.T) {
	der, _ := certificate(t)
	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	indented := "    " + strings.ReplaceAll(text, "\n", "  \n    ")
	for name, saved := range map[string]string{
		"plain":                    text,
		"of Windows":               "\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n"),
		"UTF-16":                   in(t, littleEndian, text),
		"with a heading":           "Bag Attributes\n    friendlyName: Büro\n" + text,
		"indented":                 indented,
		"without the last newline": strings.TrimSpace(text),
	} {
		got, err := ReadPEMFrom(strings.NewReader(saved), "f")
		block, _ := pem.Decode(got)
		if err != nil || block == nil || string(block.Bytes) != string(der) {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
	}
}

// PEM blocks are found although line ends are missing.
func TestPEMWithoutLineEnds(t *testing.T) {
	cert, key := certificate(t)
	first := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}))
	second := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	cut := strings.TrimSpace(first)

	for name, saved := range map[string]string{
		"joined with cat":        cut + second,
		"with a byte-order mark": cut + "\uFEFF" + second,
		"with attributes":        cut + "Bag Attributes\n    localKeyID: 01\n" + second,
		"spaces for line ends":   strings.ReplaceAll(first+second, "\n", " "),
		"no line ends":           strings.ReplaceAll(first+second, "\n", ""),
		"from JSON":              `"` + strings.ReplaceAll(first+second, "\n", `\r\n`) + `"`,
	} {
		text, err := ReadPEMFrom(strings.NewReader(saved), "f")

		var got string
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			got += string(pem.EncodeToMemory(block))
		}

		if err != nil || got != first+second {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, first+second)
		}
	}
}

// The error for another format contains a conversion command that works.
func TestOtherFormats(t *testing.T) {
	openssl, err := exec.LookPath("openssl")
	if err != nil {
		t.Skip("openssl is not installed")
	}

	dir := t.TempDir()
	run := func(command string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-e", "-c", command)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(openssl)+":"+os.Getenv("PATH"))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}

	der, key := certificate(t)
	write := func(name string, data []byte) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	write("a b.cer", der)
	write("key.der", key)
	write("c.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	write("k.pem", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	run("openssl pkcs12 -export -in c.pem -inkey k.pem -passout pass: -out both.pfx")
	run("openssl crl2pkcs7 -nocrl -certfile c.pem -outform der -out chain.p7b; " +
		"openssl crl2pkcs7 -nocrl -certfile c.pem -out text.p7b")

	for name, makes := range map[string]string{
		"a b.cer":   "cert.pem",
		"key.der":   "key.pem",
		"both.pfx":  "cert.pem key.pem",
		"chain.p7b": "cert.pem",
		"text.p7b":  "cert.pem",
	} {
		file := filepath.Join(dir, name)
		_, err := ReadPEM(file)
		if err == nil {
			t.Errorf("%s was accepted", name)
			continue
		}

		_, command, _ := strings.Cut(err.Error(), "convert it: ")
		command = strings.ReplaceAll(command, ", and ", "\n")
		run(strings.ReplaceAll(command, "pkcs12", "pkcs12 -passin pass:"))

		for made := range strings.FieldsSeq(makes) {
			text, err := ReadPEM(filepath.Join(dir, made))
			block, _ := pem.Decode(text)
			if err != nil || block == nil || string(block.Bytes) != string(der) && string(block.Bytes) != string(key) {
				t.Errorf("%s: %s: %v\n%s", name, made, err, text)
			}

			os.Remove(filepath.Join(dir, made))
		}
	}

	odd, err := asn1.Marshal(struct{ A int }{7})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ReadPEMFrom(strings.NewReader(string(odd)), "odd"); err == nil {
		t.Error("DER that is neither a certificate nor a key was accepted")
	}
}
