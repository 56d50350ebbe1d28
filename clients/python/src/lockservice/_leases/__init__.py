"""Lease deadlines and background renewal. Both clients share this code, which runs on threads."""
