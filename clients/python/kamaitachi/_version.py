"""The version, which is that of the repository (internal/base/version/VERSION)."""

__version__ = "0.8.0"
