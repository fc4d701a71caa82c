package target

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// TLSFlags are the flags about TLS as they were given; "" stands for not given.
type TLSFlags struct {
	CAFile, CAPath string
	Cert, Key      string
	// PassphraseFile, or else Passphrase, decrypts the key.
	PassphraseFile, Passphrase string
	ALPN                       []string
	ServerName                 string
	Insecure                   bool
}

// TLS is what the flags stand for: the content of the files, as PEM.
type TLS struct {
	CA         []byte
	Cert, Key  []byte
	ServerName string
	Insecure   bool
	ALPN       []string
}

// Given returns the first flag that was given, "" when none was.
func (f TLSFlags) Given() string {
	for _, flag := range []struct {
		name  string
		given bool
	}{
		{"--cafile", f.CAFile != ""}, {"--cert", f.Cert != ""}, {"--key", f.Key != ""},
		{"--server-name", f.ServerName != ""}, {"--insecure", f.Insecure}, {"--capath", f.CAPath != ""},
		{"--key-passphrase-file", f.PassphraseFile != ""}, {"--alpn", len(f.ALPN) > 0},
	} {
		if flag.given {
			return flag.name
		}
	}
	return ""
}

// Read reads the files for a run on the listeners.
func (f TLSFlags) Read(listeners ...Address) (TLS, error) {
	name := f.Given()
	switch {
	case name == "":
		return TLS{}, nil
	case !slices.ContainsFunc(listeners, Address.Secure):
		return TLS{}, fmt.Errorf("%s is for mqtts:// and wss://: write such an address, or leave it out", name)
	}
	t := TLS{ServerName: f.ServerName, Insecure: f.Insecure, ALPN: f.ALPN}
	var err error
	if t.CA, err = ReadCA(f.CAFile); err != nil {
		return TLS{}, err
	}
	t.Cert, t.Key, err = ReadPair(f.Cert, f.Key)
	return t, err
}

// ReadCA reads the certificates of --cafile, as PEM; nil when it was not given.
func ReadCA(file string) ([]byte, error) {
	if file == "" {
		return nil, nil
	}
	b, err := readPEM("--cafile", file)
	if err != nil {
		return nil, err
	}
	if !x509.NewCertPool().AppendCertsFromPEM(b) {
		return nil, fmt.Errorf("--cafile %s holds no certificate in PEM format", printable(file))
	}
	return b, nil
}

// ReadPair reads the files of --cert and --key, as PEM; nil when they were not
// given. Without --key the key is in the file of the certificate.
func ReadPair(certFile, keyFile string) (cert, key []byte, err error) {
	switch {
	case certFile == "" && keyFile == "":
		return nil, nil, nil
	case certFile == "":
		return nil, nil, errors.New("--key without --cert: a private key needs its certificate")
	}
	if cert, err = readPEM("--cert", certFile); err != nil {
		return nil, nil, err
	}
	files := "--cert " + printable(certFile)
	key, keySource := cert, files
	if keyFile != "" {
		keySource = "--key " + printable(keyFile)
		files += " and " + keySource
	}
	if keyFile != "" && keyFile != certFile { // a pipe can be read only once
		if key, err = readPEM("--key", keyFile); err != nil {
			return nil, nil, err
		}
	}
	switch block := privateKey(key); {
	case block == nil && keyFile == "":
		return nil, nil, errors.New("--cert without --key: a certificate needs its private key")
	case block != nil && (block.Type == "ENCRYPTED PRIVATE KEY" || block.Headers["DEK-Info"] != ""):
		return nil, nil, fmt.Errorf("%s is encrypted: give a key without a passphrase", keySource)
	}
	if _, err := tls.X509KeyPair(cert, key); err != nil {
		return nil, nil, fmt.Errorf("%s: %s", files, strings.TrimPrefix(err.Error(), "tls: "))
	}
	return cert, key, nil
}
