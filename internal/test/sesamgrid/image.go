package sesamgrid

import "bcm/internal/test/sesamsim/table"

// Image has the rows of a server at one moment, by table.
type Image map[string][]table.Row

// Image returns the present data of the server.
func (s *Server) Image() Image {
	image := make(Image)
	for _, schema := range s.Tables() {
		image[schema.Name] = s.Rows(schema.Name)
	}

	return image
}

// PutBack replaces all data of the server, as the import of a database does, and ends the cluster's session.
func (s *Server) PutBack(image Image) error {
	defer s.Accounts.ExpireSessions(Admin)

	return s.DB.Change(s.Now(), func(t *table.Tx) error {
		for name, rows := range image {
			for _, r := range t.All(name) {
				t.Drop(t.Schema(name), r)
			}
			for _, r := range rows {
				t.Put(t.Schema(name), r)
			}
		}

		return nil
	})
}
