// Package units holds the systemd units, for the Linux packages and for commands that write them.
package units

import "embed"

// Files has each unit under its name, such as kamaitachi.service.
//
//go:embed *.service *.timer
var Files embed.FS
