using LockService.Testing;

[assembly: ContinueOnThreadPool]
