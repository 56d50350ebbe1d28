using System.Text;

namespace LockService.Benchmarks.Load;

/// <summary>Locks and unlocks with etcd's lock service. The lease is granted beforehand and is not measured.</summary>
internal sealed class EtcdLockCycle(string name, string lease) : Conversation
{
    private readonly ReadOnlyMemory<byte> _lock = HttpRequest.Fixed(
        "/v3/lock/lock",
        $$"""{"name":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(name))}}","lease":"{{lease}}"}"""
    );
    private readonly HttpRequest _unlock = new("/v3/lock/unlock", "{\"key\":\"", "\"}");
    private ReadOnlyMemory<byte> _unlockThis;

    protected override int Steps => 2;

    protected override ReadOnlyMemory<byte> Request(int step) => step == 0 ? _lock : _unlockThis;

    protected override bool IsExpected(int step, HttpResponse response)
    {
        if (step == 1)
        {
            return response.Status == 200;
        }

        ReadOnlySpan<byte> key = Text(response.Body, "\"key\":\""u8);
        _unlockThis = _unlock.With(key);
        return response.Status == 200 && key.Length > 0;
    }
}
