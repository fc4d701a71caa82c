package target

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/youmark/pkcs8"
)

// PassphraseVariable is the environment variable with the passphrase of an encrypted key.
const PassphraseVariable = "MQTTCHECK_KEY_PASSPHRASE"

const encryptedPKCS8 = "ENCRYPTED PRIVATE KEY"

func encrypted(key *pem.Block) bool {
	return key != nil && (key.Type == encryptedPKCS8 || key.Headers["DEK-Info"] != "")
}

var errPassphrase = errors.New("wrong passphrase")

// decrypt returns an encrypted key as PEM without encryption. source names its file.
func (f TLSFlags) decrypt(key *pem.Block, source string) (plain []byte, err error) {
	passphrase, from := f.Passphrase, PassphraseVariable
	if f.PassphraseFile != "" {
		from = printable(f.PassphraseFile)
		if passphrase, err = ReadSecret("--key-passphrase-file", f.PassphraseFile); err != nil {
			return nil, err
		}
	}
	if passphrase == "" {
		return nil, fmt.Errorf("%s is encrypted: give its passphrase with --key-passphrase-file or %s", source, PassphraseVariable)
	}
	open := decryptLegacy
	if key.Type == encryptedPKCS8 {
		open = decryptPKCS8
	}
	der, err := open(key, []byte(passphrase))
	switch {
	case errors.Is(err, errPassphrase):
		return nil, fmt.Errorf("%s cannot be decrypted with the passphrase in %s: give the right one", source, from)
	case err != nil:
		return nil, fmt.Errorf("%s is damaged, or its cipher is not supported: convert it with openssl pkcs8 -topk8 -v2 aes-256-cbc", source)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

func decryptPKCS8(key *pem.Block, passphrase []byte) (der []byte, err error) {
	defer func() { // the library passes lengths to crypto/cipher unchecked
		if cause := recover(); cause != nil {
			der, err = nil, fmt.Errorf("%v", cause)
		}
	}()
	private, err := pkcs8.ParsePKCS8PrivateKey(key.Bytes, passphrase)
	switch {
	case err != nil && strings.Contains(err.Error(), "incorrect password"):
		return nil, errPassphrase
	case err != nil:
		return nil, err
	}
	return x509.MarshalPKCS8PrivateKey(private)
}

// decryptLegacy reads the format of RFC 1423, which OpenSSL wrote before version 3.
func decryptLegacy(key *pem.Block, passphrase []byte) ([]byte, error) {
	//lint:ignore SA1019 the format is weak, but it is the one that the user's key has
	der, err := x509.DecryptPEMBlock(key, passphrase)
	if errors.Is(err, x509.IncorrectPasswordError) {
		return nil, errPassphrase
	} else if err != nil {
		return nil, err
	}
	// A wrong passphrase can give valid padding by chance.
	if private, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return x509.MarshalPKCS8PrivateKey(private)
	}
	if private, err := x509.ParseECPrivateKey(der); err == nil {
		return x509.MarshalPKCS8PrivateKey(private)
	}
	if _, err := x509.ParsePKCS8PrivateKey(der); err != nil {
		return nil, errPassphrase
	}
	return der, nil
}
