package target

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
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
	folder, err := readCAPath(f.CAPath)
	if err != nil {
		return TLS{}, err
	}
	t.CA = append(t.CA, folder...)
	if slices.ContainsFunc(f.ALPN, func(name string) bool { return name == "" || len(name) > 255 }) {
		return TLS{}, errors.New("--alpn: the name of a protocol has 1 to 255 bytes: write one such as mqtt")
	}
	t.Cert, t.Key, err = f.ReadPair()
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

// readCAPath reads the certificates in the files of --capath, whatever their names. Each is
// returned once: a folder that was prepared for OpenSSL also has a link to it.
func readCAPath(dir string) (all []byte, err error) {
	if dir == "" {
		return nil, nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fileError("--capath", dir, err)
	}
	seen := map[string]bool{}
	for _, entry := range entries {
		file := filepath.Join(dir, entry.Name())
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
			continue
		}
		rest, _ := readPEM("--capath", file) // it may be a key that only the broker can read
		for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
			if block.Type == "CERTIFICATE" && !seen[string(block.Bytes)] {
				seen[string(block.Bytes)] = true
				all = append(all, pem.EncodeToMemory(block)...)
			}
		}
	}
	if !x509.NewCertPool().AppendCertsFromPEM(all) {
		return nil, fmt.Errorf("--capath %s has no readable file with a certificate in PEM format", printable(dir))
	}
	return all, nil
}

// ReadPair reads the files of --cert and --key, as PEM that is not encrypted; nil when
// they were not given. Without --key the key is in the file of the certificate.
func (f TLSFlags) ReadPair() (cert, key []byte, err error) {
	certFile, keyFile := f.Cert, f.Key
	switch {
	case certFile == "" && f.PassphraseFile != "":
		return nil, nil, errors.New("--key-passphrase-file without --cert: a passphrase needs a certificate and its key")
	case certFile == "" && keyFile == "":
		return nil, nil, nil
	case certFile == "":
		return nil, nil, errors.New("--key without --cert: a private key needs its certificate")
	}
	if cert, err = readOnlyPEM("--cert", certFile); err != nil {
		return nil, nil, err
	}
	files := "--cert " + printable(certFile)
	key, keySource := cert, files
	if keyFile != "" {
		keySource = "--key " + printable(keyFile)
		files += " and " + keySource
	}
	if keyFile != "" && keyFile != certFile { // a pipe can be read only once
		if key, err = readOnlyPEM("--key", keyFile); err != nil {
			return nil, nil, err
		}
	}
	switch block := privateKey(key); {
	case block == nil && keyFile == "":
		return nil, nil, errors.New("--cert without --key: a certificate needs its private key")
	case encrypted(block):
		if key, err = f.decrypt(block, keySource); err != nil {
			return nil, nil, err
		}
	}
	if _, err := tls.X509KeyPair(cert, key); err != nil {
		return nil, nil, fmt.Errorf("%s: %s", files, strings.TrimPrefix(err.Error(), "tls: "))
	}
	return cert, key, nil
}
