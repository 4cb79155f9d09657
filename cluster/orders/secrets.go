package orders

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/pki"
)

// Unseal decrypts the passwords and keys of orders before they are sent.
func Unseal(key pki.Key, o fsm.Orders) error {
	for i := range o.Items {
		if r := o.Items[i].Repository; r != nil {
			if err := openSecret(key, "repository/"+r.Namespace, &r.Sealed, &r.Password); err != nil {
				return err
			}
		}

		for j := range o.Items[i].Servers {
			s := &o.Items[i].Servers[j]
			if err := openSecret(key, "server/"+s.ID, &s.Sealed, &s.Password); err != nil {
				return err
			}
		}

		if c := o.Items[i].Commands; c != nil {
			for j := range c.Secrets {
				s := &c.Secrets[j]
				if err := openSecret(key, "command/"+s.ID, &s.Sealed, &s.Value); err != nil {
					return err
				}
			}
		}

		if p := o.Items[i].Pair; p != nil {
			if err := openSecret(key, "pair/"+p.ID, &p.Sealed, &p.Key); err != nil {
				return err
			}
		}

		steps := slices.Clone(o.Items[i].Steps) // the original belongs to the state
		for j := range steps {
			if err := openSecret(key, steps[j].Place(), &steps[j].Sealed, &steps[j].Secret); err != nil {
				return err
			}
		}

		o.Items[i].Steps = steps
	}

	return nil
}

// openSecret decrypts a secret, if there is one. aad is the context for which it was sealed.
func openSecret(key pki.Key, aad string, sealed *[]byte, plaintext *string) error {
	if len(*sealed) == 0 {
		return nil
	}

	plain, err := pki.Open(key, aad, *sealed)
	if err != nil {
		return fmt.Errorf("%s: %w", aad, err)
	}

	*plaintext, *sealed = string(plain), nil
	return nil
}
