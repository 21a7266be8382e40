module quorate/test/x509

go 1.27.0
