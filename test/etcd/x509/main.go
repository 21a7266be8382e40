// Command x509 verifies certificate chains as etcd does, with Go's crypto/x509.
//
// It reads a JSON array of chains from standard input. It prints an array with the reason for rejecting each chain, or
// null if the chain is valid.
package main

import (
	"crypto/x509"
	"encoding/json"
	"log"
	"os"
)

// Certificates are DER, which JSON carries as base64.
type chain struct {
	Usage     string
	Trusted   [][]byte
	Presented [][]byte
}

var usages = map[string]x509.ExtKeyUsage{
	"serverAuth": x509.ExtKeyUsageServerAuth,
	"clientAuth": x509.ExtKeyUsageClientAuth,
}

func main() {
	var chains []chain
	check(json.NewDecoder(os.Stdin).Decode(&chains))
	problems := make([]any, len(chains))
	for n, one := range chains {
		if err := verify(one); err != nil {
			problems[n] = err.Error()
		}
	}
	check(json.NewEncoder(os.Stdout).Encode(problems))
}

// verify follows crypto/tls, which rejects a peer if it cannot parse every certificate that the peer presents.
func verify(one chain) error {
	options := x509.VerifyOptions{
		Roots:         x509.NewCertPool(),
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{usages[one.Usage]},
	}
	for _, der := range one.Trusted {
		if certificate, err := x509.ParseCertificate(der); err == nil {
			options.Roots.AddCert(certificate)
		}
	}
	for _, der := range one.Presented[1:] {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		options.Intermediates.AddCert(certificate)
	}
	leaf, err := x509.ParseCertificate(one.Presented[0])
	if err != nil {
		return err
	}
	_, err = leaf.Verify(options)
	return err
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
