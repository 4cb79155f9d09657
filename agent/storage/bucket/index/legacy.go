package index

import bolt "go.etcd.io/bbolt"

// addDigests completes the totals that a version before 0.11 has written.
func (x *Index) addDigests(tx *bolt.Tx) error {
	old := make(map[string]*Totals)
	for ns, t := range x.totals {
		if t.Blobs > 0 && t.Digest == 0 {
			old[ns] = &t
		}
	}
	if len(old) == 0 {
		return nil
	}

	err := tx.Bucket(objectsTable).ForEach(func(key, value []byte) error {
		o, err := decode(key, value)
		if old[o.Namespace] != nil && o.InUse() {
			old[o.Namespace].Digest += o.Info().Hash()
		}
		return err
	})

	for ns, t := range old {
		x.totals[ns] = *t
		if err == nil {
			err = (&writer{tx: tx}).putJSON(totalsTable, ns, t)
		}
	}

	return err
}
