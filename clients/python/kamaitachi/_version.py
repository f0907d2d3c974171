"""The version, which is that of the repository (internal/version/VERSION)."""

__version__ = "0.2.0"
