using LockService.Benchmarks.Load;

namespace LockService.Benchmarks.Conversations;

/// <summary>Acquires a permit and gives it back.</summary>
/// <param name="name">The semaphore.</param>
/// <param name="limit">How many permits it has.</param>
internal sealed class SemaphoreCycle(string name, int limit) : Conversation
{
    private readonly ReadOnlyMemory<byte> _acquire = HttpRequest.Fixed(
        $"/v1/semaphores/{name}/acquire",
        $$"""{"ttlMs":60000,"limit":{{limit}}}"""
    );
    private readonly HttpRequest _release = new($"/v1/semaphores/{name}/release", "{\"leaseId\":\"", "\"}");
    private ReadOnlyMemory<byte> _releaseThis;

    protected override int Steps => 2;

    protected override ReadOnlyMemory<byte> Request(int step) => step == 0 ? _acquire : _releaseThis;

    protected override bool IsExpected(int step, HttpAnswer answer)
    {
        if (step == 1)
        {
            return answer.Status == 204;
        }

        ReadOnlySpan<byte> lease = Text(answer.Body, "\"leaseId\":\""u8);
        _releaseThis = _release.With(lease);
        return answer.Status == 200 && lease.Length > 0;
    }
}
