"""The blocking API. Only ``runtime``, ``consumer`` and ``leader`` are written by hand; the rest is generated."""
