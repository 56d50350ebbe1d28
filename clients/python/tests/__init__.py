"""Run with ``python3 -m pytest``. ``LOCKSERVICE_TEST_COMMAND`` starts the service; the default is ``dotnet run``."""
