package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"bcm/internal/test/sesamsim"
)

// readIni reads a file with sections and assignments, such as sm.ini. A missing file is an
// empty one.
func readIni(path string) (map[string]map[string]string, error) {
	out := map[string]map[string]string{}
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return out, nil
	}
	if err != nil {
		return nil, err
	}

	section := ""
	for _, line := range strings.Split(string(b), "\n") {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") && strings.HasSuffix(line, "]") {
			section = line[1 : len(line)-1]
			continue
		}

		name, value, ok := strings.Cut(line, "=")
		if !ok || strings.HasPrefix(line, ";") || strings.HasPrefix(line, "#") {
			continue
		}
		if out[section] == nil {
			out[section] = map[string]string{}
		}

		out[section][strings.TrimSpace(name)] = strings.TrimSpace(value)
	}

	return out, nil
}

// certLocations returns the possible locations of a certificate, in the same order as on a real
// server.
func (o *options) certLocations() ([]sesamsim.CertificateLocation, error) {
	var out []sesamsim.CertificateLocation
	if o.certificate != "" {
		out = append(out, sesamsim.CertificateLocation{
			Certificate: o.certificate,
			Key:         o.privateKey,
			Required:    true,
		})
	}

	if o.iniDir != "" {
		out = append(out, certLocationIn(filepath.Join(o.iniDir, "ssl")))
		ini, err := readIni(filepath.Join(o.iniDir, "sm.ini"))
		if err != nil {
			return nil, err
		}
		if dir := ini["PATHES"]["gv_ro_ssl"]; dir != "" {
			out = append(out, certLocationIn(dir))
		}
	}

	c, k := os.Getenv("SESAM_SSL_CERT"), os.Getenv("SESAM_SSL_KEY")
	if c != "" && k != "" {
		out = append(out, sesamsim.CertificateLocation{
			Certificate: c,
			Key:         k,
			Required:    true,
		})
	}

	return out, nil
}

func certLocationIn(dir string) sesamsim.CertificateLocation {
	return sesamsim.CertificateLocation{
		Certificate: filepath.Join(dir, "sesam.https.crt"),
		Key:         filepath.Join(dir, "sesam.https.key"),
	}
}
