# Runs scripts/start_3nodes.ps1; the legacy server's manual calls it from the root.
& (Join-Path $PSScriptRoot 'scripts/start_3nodes.ps1') @args
exit $LASTEXITCODE
