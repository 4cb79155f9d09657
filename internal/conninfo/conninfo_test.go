package conninfo_test

import (
	"testing"

	"bcm/internal/conninfo"
)

func TestSettings(t *testing.T) {
	type verdict struct {
		isRemote    bool
		unsupported string
	}

	for text, want := range map[string]verdict{
		"host=db-1,db-2 user=bcm":                     {true, ""},
		"host = 'db-1'  options='-c a=b sslcrl=\\'x'": {true, ""},
		"host=db-1,localhost":                         {false, ""},
		"host=/run/postgresql":                        {false, ""},
		"user=bcm host=":                              {false, ""},
		"host=db-1 hostaddr=127.0.0.2":                {false, ""},
		"host=db-1 service=shop":                      {false, ""},
		"host=db-1 gssencmode=disable":                {true, ""},
		"host=db-1 gssencmode=require":                {true, "gssencmode=require"},
		"postgresql://bcm@db-1:5433,[2001:db8::1]/a":  {true, ""},
		"postgres://[::1]:5432":                       {false, ""},
		"postgresql://%2Frun%2Fpostgresql/a":          {false, ""},
		"postgresql:///a?host=db-1&sslcrl=/etc/crl":   {true, "sslcrl"},
	} {
		s, err := conninfo.Parse(text)
		got := (verdict{s.IsRemote(), s.Unsupported()})
		if err != nil || got != want {
			t.Errorf("%s: got %+v and %v, want %+v", text, got, err, want)
		}
	}

	for _, text := range []string{"host=db-1 shop", "host='db-1", "postgres://db-1?a=%zz"} {
		if _, err := conninfo.Parse(text); err == nil {
			t.Errorf("%s: got no error", text)
		}
	}
}
