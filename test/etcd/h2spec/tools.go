//go:build tools

// Keeps the h2spec program in go.mod.
package tools

import _ "github.com/summerwind/h2spec/cmd/h2spec"
