"""HTTP requests with retries and failover, on top of httpx."""
