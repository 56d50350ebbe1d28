using LockService.Benchmarks.Load;

namespace LockService.Benchmarks.Conversations;

/// <summary>Acquires a key of Consul and releases it, in a session that the connection has anyhow.</summary>
internal sealed class ConsulLockCycle(string name, string session) : Conversation
{
    private readonly ReadOnlyMemory<byte>[] _requests =
    [
        HttpRequest.Put($"/v1/kv/{name}?acquire={session}", "1"),
        HttpRequest.Put($"/v1/kv/{name}?release={session}", "1"),
    ];

    protected override int Steps => 2;

    protected override ReadOnlyMemory<byte> Request(int step) => _requests[step];

    protected override bool IsExpected(int step, HttpAnswer answer) => answer.Status == 200 && answer.Body.StartsWith("true"u8);
}
