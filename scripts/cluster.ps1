# cluster.ps1 up|down|status|restart [FLAG...]: `kamaitachi cluster` for this checkout, which is built where it is not yet.
$root = Split-Path -Parent $PSScriptRoot
$program = Join-Path $root 'bin/kamaitachi'
$loadTool = Join-Path $root 'bin/benchmark'
if ($env:OS -eq 'Windows_NT') { $program += '.exe'; $loadTool += '.exe' }
# The manual runs the load tools next, and make demo builds only kamaitachi.
if (-not (Test-Path $program) -or ($args[0] -eq 'up' -and -not (Test-Path $loadTool))) {
	$env:CGO_ENABLED = '0'
	go build -C $root -buildvcs=false -trimpath -o bin/ ./cmd/...
	if ($LASTEXITCODE -ne 0) { exit $LASTEXITCODE }
}
& $program cluster @args -dir $root
exit $LASTEXITCODE
