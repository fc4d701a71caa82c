package wire

import (
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"sync"
)

// pools has the certificates of each TLS.CA, by its text: a run makes thousands of
// connections, and a folder may hold hundreds of authorities.
var pools sync.Map

func authorities(pem []byte) (*x509.CertPool, error) {
	if pool, ok := pools.Load(string(pem)); ok {
		return pool.(*x509.CertPool), nil
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, errors.New("no certificate in the PEM of the CA")
	}
	pools.Store(string(pem), pool)
	return pool, nil
}

// verify does what crypto/tls would, except that a certificate without alternative names
// is for its Common Name, as in OpenSSL. The recipe of mosquitto-tls(7) makes such ones.
func verify(chain []*x509.Certificate, roots *x509.CertPool, name string) error {
	if len(chain) == 0 {
		return errors.New("the broker presents no certificate")
	}
	leaf, o := chain[0], x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		o.Intermediates.AddCert(c)
	}
	paths, err := leaf.Verify(o)
	if err != nil {
		return err
	}
	// Name constraints are applied to alternative names only.
	unconstrained := slices.ContainsFunc(paths, func(path []*x509.Certificate) bool { return !slices.ContainsFunc(path, constrainsNames) })
	named := *leaf
	if len(leaf.DNSNames)+len(leaf.IPAddresses) == 0 && leaf.Subject.CommonName != "" && unconstrained {
		if ip := net.ParseIP(leaf.Subject.CommonName); ip != nil {
			named.IPAddresses = []net.IP{ip}
		} else {
			named.DNSNames = []string{leaf.Subject.CommonName}
		}
	}
	return named.VerifyHostname(name)
}

func constrainsNames(c *x509.Certificate) bool {
	return len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains)+len(c.PermittedIPRanges)+len(c.ExcludedIPRanges) > 0
}
