package generated

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"regexp"
	"strings"
)

var pemPattern = regexp.MustCompile(`-----BEGIN (CERTIFICATE|[A-Z ]*PRIVATE KEY)-----([^-]+)-----END`)

// blocksIn returns the keys or the certificates in an expanded text, even if they are indented or quoted.
func blocksIn(text string, keys bool) (blocks []string) {
	for _, found := range pemPattern.FindAllStringSubmatch(text, -1) {
		body := strings.Join(strings.Fields(strings.ReplaceAll(collapse(found[2]), `\n`, "")), "")
		if der, err := base64.StdEncoding.DecodeString(body); err == nil && keys != (found[1] == "CERTIFICATE") {
			blocks = append(blocks, encodePEM(found[1], der))
		}
	}
	return blocks
}

func encodePEM(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

func decodePEM(text string) []byte {
	if block, _ := pem.Decode([]byte(text)); block != nil {
		return block.Bytes
	}
	return nil
}

// parseCertificate returns nil for an invalid certificate.
func parseCertificate(text string) *x509.Certificate {
	parsed, _ := x509.ParseCertificate(decodePEM(text))
	return parsed
}

// parseKey returns nil for an invalid key.
func parseKey(text string) crypto.Signer {
	der := decodePEM(text)
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key
	}
	key, _ := x509.ParsePKCS8PrivateKey(der)
	signer, _ := key.(crypto.Signer)
	return signer
}

func belongsTo(key string, cert *x509.Certificate) bool {
	signer := parseKey(key)
	if signer == nil || cert == nil {
		return false
	}
	public, err := x509.MarshalPKIXPublicKey(signer.Public())
	return err == nil && bytes.Equal(public, cert.RawSubjectPublicKeyInfo)
}

func signedBy(cert, issuer *x509.Certificate) bool {
	return issuer != nil && bytes.Equal(cert.RawIssuer, issuer.RawSubject) &&
		issuer.CheckSignature(cert.SignatureAlgorithm, cert.RawTBSCertificate, cert.Signature) == nil
}

// sign returns a certificate with a random serial number. Without an issuer, it is self-signed.
func sign(wanted *x509.Certificate, key string, issuer *certificate) (string, error) {
	own := parseKey(key)
	parent, signer := wanted, own
	if issuer != nil {
		parent, signer = parseCertificate(issuer.Cert), parseKey(issuer.Key)
	}
	if own == nil || parent == nil || signer == nil {
		return "", errors.New("the key and the authority must be PEM, and use RSA, ECDSA or Ed25519")
	}
	wanted.SerialNumber = nil
	der, err := x509.CreateCertificate(rand.Reader, wanted, parent, own.Public(), signer)
	return encodePEM("CERTIFICATE", der), err
}
