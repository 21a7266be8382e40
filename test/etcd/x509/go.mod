module quorate/test/x509

go 1.26.0
