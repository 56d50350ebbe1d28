using System.Net;
using System.Runtime.CompilerServices;
using LockService.Client.Calls;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>Versioned configuration. <see cref="LockServiceConfiguration"/> makes it a part of a program's own.</summary>
public class Configuration
{
    /// <summary>How long one request waits for a change: short enough for proxies.</summary>
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(30);

    private readonly ServiceCaller _calls = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Configuration() { }

    internal Configuration(ServiceCaller calls) => _calls = calls;

    /// <summary>Sets a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="body">Up to 32 MiB.</param>
    /// <param name="condition">The <see cref="ConfigBody.Tag"/> that the key must have; empty if it must not exist; null for none.</param>
    /// <param name="contentType">What the body is; null lets the service see whether it is JSON.</param>
    /// <param name="comment">Why, for the history.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>Null if the key was not as the condition says.</returns>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual async Task<ConfigReply?> TryPutAsync(
        string key,
        byte[] body,
        string? condition = null,
        string? contentType = null,
        string? comment = null,
        CancellationToken cancellation = default
    )
    {
        Call call = Call.Change(HttpMethod.Put, ResourcePath.WithQuery(ResourcePath.Of("config", key), ("comment", comment))) with
        {
            Body = body,
            ContentType = contentType,
            Header = condition switch
            {
                null => null,
                "" => ("If-None-Match", "*"),
                _ => ("If-Match", condition),
            },
        };
        Answer answer = await _calls.SendAsync(call, cancellation).ConfigureAwait(false);
        return answer.IsUnless(ErrorCodes.PreconditionFailed) ? answer.Read<ConfigReply>() : null;
    }

    /// <summary>A key's body; null if there is no such key.</summary>
    public virtual Task<ConfigBody?> FindAsync(string key, CancellationToken cancellation = default) =>
        ReadAsync(ResourcePath.Of("config", key), cancellation);

    /// <summary>The body of an earlier version; null if it is not kept. Its tag fits no change.</summary>
    public virtual Task<ConfigBody?> FindVersionAsync(string key, long version, CancellationToken cancellation = default) =>
        ReadAsync(ResourcePath.WithQuery(ResourcePath.Of("config", key), ("version", $"{version}")), cancellation);

    /// <summary>Follows a key until the reader stops: its body as it is, and then each other one; null while there is none. One that lasts for a moment only may be left out.</summary>
    public virtual async IAsyncEnumerable<ConfigBody?> FollowAsync(
        string key,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        ConfigBody? known = null;
        for (TimeSpan wait = TimeSpan.Zero; ; wait = s_wait)
        {
            Call call = Call.Get(
                ResourcePath.WithQuery(ResourcePath.Of("config", key), ("waitMs", $"{(long)wait.TotalMilliseconds}")),
                wait
            );
            Answer answer = await _calls
                .SendAsync(known is null ? call : call with { Header = ("If-None-Match", known.Tag) }, cancellation)
                .ConfigureAwait(false);
            if (answer.Problem?.Status == (int)HttpStatusCode.NotModified)
            {
                continue;
            }

            ConfigBody? next = answer.IsUnless(ErrorCodes.NotFound) ? ToBody(answer) : null;
            if (next?.Tag != known?.Tag || wait == TimeSpan.Zero)
            {
                known = next;
                yield return next;
            }
        }
    }

    /// <summary>The versions of a key that are kept, the newest first.</summary>
    /// <exception cref="LockServiceException">There is no such key; or the service refused, or was away for too long.</exception>
    public virtual async Task<IReadOnlyList<ConfigReply>> GetHistoryAsync(string key, CancellationToken cancellation = default) =>
        (await _calls.ReadAsync<ConfigHistoryReply>($"{ResourcePath.Of("config", key)}/history", cancellation).ConfigureAwait(false)).Items;

    /// <summary>Makes an earlier version the newest one.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">The version, as its history tells it.</param>
    /// <param name="reason">Why, for the service's log.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="LockServiceException">It is not kept; or the service refused, or was away for too long.</exception>
    public virtual async Task<ConfigReply> RollBackAsync(
        string key,
        long version,
        string? reason = null,
        CancellationToken cancellation = default
    )
    {
        string path = ResourcePath.WithQuery($"{ResourcePath.Of("config", key)}/rollback", ("reason", reason));
        return (
            await _calls.SendAsync(Call.Post(path, new RollbackRequest { Version = version }), cancellation).ConfigureAwait(false)
        ).Read<ConfigReply>();
    }

    /// <summary>Removes a key with its history.</summary>
    /// <returns>False if there was none.</returns>
    public virtual Task<bool> RemoveAsync(string key, string? reason = null, CancellationToken cancellation = default) =>
        _calls.RemoveAsync(ResourcePath.WithQuery(ResourcePath.Of("config", key), ("reason", reason)), cancellation);

    /// <summary>The keys, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="withValues">Whether each comes with its body.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<ConfigItem> ListAsync(
        string prefix = "",
        bool withValues = false,
        CancellationToken cancellation = default
    ) =>
        _calls.ListAsync<ConfigListReply, ConfigItem>(
            withValues ? "/v1/config?values=true" : "/v1/config",
            prefix,
            page => new(page.Items, page.Next, page.Prefixes),
            cancellation
        );

    private async Task<ConfigBody?> ReadAsync(string path, CancellationToken cancellation)
    {
        Answer answer = await _calls.SendAsync(Call.Get(path), cancellation).ConfigureAwait(false);
        return answer.IsUnless(ErrorCodes.NotFound) ? ToBody(answer) : null;
    }

    private static ConfigBody ToBody(Answer answer) => new(answer.Body, answer.ContentType ?? "", answer.Headers!.ETag!.Tag);
}

/// <summary>The body of a configuration key.</summary>
/// <param name="Bytes">As it was put.</param>
/// <param name="ContentType">What it is.</param>
/// <param name="Tag">The state of the key, for the condition of a change.</param>
public sealed record ConfigBody(byte[] Bytes, string ContentType, string Tag);
