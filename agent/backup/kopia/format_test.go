package kopia

import (
	"encoding/json"
	"testing"

	"github.com/kopia/kopia/repo/format"
)

// Released versions must be able to read new repositories, so an update of kopia must not
// change their format. If you change this test, you change the format; that requires a version
// of the cluster state that all managers understand.
func TestRepositoryFormat(t *testing.T) {
	t.Parallel()

	w := newTestEnv(t, Options{})
	if err := w.engine.Create(t.Context(), w.repo); err != nil {
		t.Fatal(err)
	}
	h, err := w.engine.acquire(t.Context(), w.repo, modeUncached)
	if err != nil {
		t.Fatal(err)
	}
	defer w.engine.release(h)

	formats := h.rep.FormatManager()
	parameters, err := formats.GetMutableParameters(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	features, err := formats.RequiredFeatures(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	got, err := json.Marshal(map[string]any{
		"hash":       formats.GetHashFunction(),
		"encryption": formats.GetEncryptionAlgorithm(),
		"ecc":        formats.GetECCAlgorithm(),
		"splitter":   h.rep.ObjectFormat().Splitter,
		"parameters": parameters,
		"features":   len(features),
		"password":   formats.SupportsPasswordChange(),
	})
	if err != nil {
		t.Fatal(err)
	}

	const want = `{"ecc":"","encryption":"AES256-GCM-HMAC-SHA256","features":0,"hash":"BLAKE3-256-128",` +
		`"parameters":{"version":3,"maxPackSize":20971520,"indexVersion":2,"epochParameters":{"Enabled":true,` +
		`"EpochRefreshFrequency":1200000000000,"FullCheckpointFrequency":7,"CleanupSafetyMargin":14400000000000,` +
		`"MinEpochDuration":86400000000000,"EpochAdvanceOnCountThreshold":20,` +
		`"EpochAdvanceOnTotalSizeBytesThreshold":10485760,` +
		`"DeleteParallelism":4}},"password":true,"splitter":"DYNAMIC-4M-BUZHASH"}`
	if string(got) != want {
		t.Errorf("a new repository has the format\n%s\nwant\n%s", got, want)
	}

	blob := w.read("kopia.repository")
	var head format.KopiaRepositoryJSON
	err = json.Unmarshal(blob, &head)
	noError(t, err)
	wantEqual(t, "head.KeyDerivationAlgorithm", head.KeyDerivationAlgorithm, "pbkdf2-sha256-600000")
	wantEqual(t, "head.EncryptionAlgorithm", head.EncryptionAlgorithm, "AES256_GCM")
}
