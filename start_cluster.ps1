# Runs scripts/start_cluster.ps1; the legacy server's manual calls it from the root.
& (Join-Path $PSScriptRoot 'scripts/start_cluster.ps1') @args
exit $LASTEXITCODE
