"""The asyncio API. Most modules here are also the source from which scripts/generate_sync.py generates ``_sync``."""
