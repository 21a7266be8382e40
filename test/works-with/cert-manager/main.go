// Issues certificates with cert-manager's own code, without Kubernetes. Reads a JSON list of Issuers and Certificates,
// and prints the Secrets that cert-manager would write.
package main

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"

	certmanager "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/cert-manager/cert-manager/pkg/util/pki"
)

// The data of one Secret, by key.
type secret map[string][]byte

func main() {
	var objects []json.RawMessage
	exitOn(json.NewDecoder(os.Stdin).Decode(&objects))
	issuers := map[string]certmanager.IssuerConfig{}
	secrets := map[string]secret{}
	for _, object := range objects {
		var header struct{ Kind string }
		exitOn(json.Unmarshal(object, &header))
		switch header.Kind {
		case certmanager.IssuerKind:
			issuer := decoded[certmanager.Issuer](object)
			issuers[issuer.Name] = issuer.Spec.IssuerConfig
		case certmanager.CertificateKind:
			certificate := decoded[certmanager.Certificate](object)
			issuer, isThere := issuers[certificate.Spec.IssuerRef.Name]
			if !isThere {
				exitOn(fmt.Errorf("%s: there is no Issuer %s", certificate.Name, certificate.Spec.IssuerRef.Name))
			}
			issued, err := issue(&certificate, issuer, secrets)
			exitOn(err)
			secrets[certificate.Spec.SecretName] = issued
		default:
			exitOn(fmt.Errorf("%s is no kind that this program knows", header.Kind))
		}
	}
	exitOn(json.NewEncoder(os.Stdout).Encode(secrets))
}

// Rejects unknown fields, as an API server does with strict field validation.
func decoded[T any](object json.RawMessage) (value T) {
	decoder := json.NewDecoder(bytes.NewReader(object))
	decoder.DisallowUnknownFields()
	exitOn(decoder.Decode(&value))
	return value
}

func issue(certificate *certmanager.Certificate, issuer certmanager.IssuerConfig, secrets map[string]secret) (secret, error) {
	key, err := pki.GeneratePrivateKeyForCertificate(certificate)
	if err != nil {
		return nil, err
	}
	template, err := pki.CertificateTemplateFromCertificate(certificate)
	if err != nil {
		return nil, err
	}
	template.PublicKey = key.Public()
	bundle, err := sign(template, key, issuer, secrets)
	if err != nil {
		return nil, err
	}
	var encoding certmanager.PrivateKeyEncoding
	if certificate.Spec.PrivateKey != nil {
		encoding = certificate.Spec.PrivateKey.Encoding
	}
	keyPEM, err := pki.EncodePrivateKey(key, encoding)
	return secret{"tls.crt": bundle.ChainPEM, "tls.key": keyPEM, "ca.crt": bundle.CAPEM}, err
}

func sign(template *x509.Certificate, own crypto.Signer, issuer certmanager.IssuerConfig, secrets map[string]secret) (pki.PEMBundle, error) {
	switch {
	case issuer.SelfSigned != nil:
		signed, _, err := pki.SignCertificate(template, template, own.Public(), own)
		if err != nil {
			return pki.PEMBundle{}, err
		}
		return pki.ParseSingleCertificateChainPEM(signed)
	case issuer.CA != nil:
		authority := secrets[issuer.CA.SecretName]
		chain, err := pki.DecodeX509CertificateChainBytes(authority["tls.crt"])
		if err != nil {
			return pki.PEMBundle{}, fmt.Errorf("the Secret %s: %w", issuer.CA.SecretName, err)
		}
		if !chain[0].IsCA {
			return pki.PEMBundle{}, fmt.Errorf("the Secret %s holds no authority", issuer.CA.SecretName)
		}
		key, err := pki.DecodePrivateKeyBytes(authority["tls.key"])
		if err != nil {
			return pki.PEMBundle{}, err
		}
		return pki.SignCSRTemplate(chain, key, template)
	default:
		return pki.PEMBundle{}, fmt.Errorf("this program knows only Issuers with selfSigned or ca")
	}
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
