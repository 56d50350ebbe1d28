using LockService.Benchmarks.Contenders;
using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;

namespace LockService.Benchmarks.Rows;

/// <summary>Configuration keys with values of 256 bytes, one for each connection.</summary>
internal static class ConfigRows
{
    private const int Connections = 64;

    private static readonly string s_value = new('x', 256);

    internal static Row Writes { get; } =
        new("config", "configuration writes/s, 64 connections with a key each", async site =>
            [
                new(await site.ServiceAsync(Enumerable.Range(0, Connections).Select(Writing))),
                new(await site.EtcdAsync("etcd JSON gateway, put", Connections, (i, _) => WritingToEtcd(i)), Target: 2),
            ]
        );

    /// <summary>etcd is one process that keeps its state itself. So is this.</summary>
    internal static Row WritesInside { get; } =
        new("config-inside", "configuration writes/s, embedded store, 64 connections with a key each", async site =>
            [
                new(await site.InsideAsync(Enumerable.Range(0, Connections).Select(Writing))),
                new(await site.EtcdAsync("etcd JSON gateway, put", Connections, (i, _) => WritingToEtcd(i)), Target: 2),
            ]
        );

    internal static Row Reads { get; } =
        new("config-reads", "configuration reads/s, linearizable, 64 connections with a key each", async site =>
        {
            await site.MakeReadyAsync(Enumerable.Range(0, Connections).Select(Writing));
            using (IContender filling = await site.EtcdAsync("etcd", Connections, (i, _) => WritingToEtcd(i)))
            {
                _ = await filling.RunAsync(TimeSpan.Zero);
            }

            return
            [
                new(
                    await site.ServiceAsync(
                        Enumerable.Range(0, Connections).Select(i => new Repetition(HttpRequest.Get($"/v1/config/own-{i}"), s_value))
                    )
                ),
                new(await site.EtcdAsync("etcd JSON gateway, range", Connections, (i, _) => ReadingFromEtcd(i)), Target: 2),
            ];
        });

    internal static Repetition Writing(int number) => new(HttpRequest.Put($"/v1/config/own-{number}", $"\"{s_value}\""), "\"version\"");

    private static Repetition WritingToEtcd(int number) =>
        new(
            HttpRequest.Fixed(
                "/v3/kv/put",
                $$"""{"key":"{{EtcdServer.Base64($"config-{number}")}}","value":"{{EtcdServer.Base64(s_value)}}"}"""
            ),
            "\"revision\""
        );

    private static Repetition ReadingFromEtcd(int number) =>
        new(HttpRequest.Fixed("/v3/kv/range", $$"""{"key":"{{EtcdServer.Base64($"config-{number}")}}"}"""), EtcdServer.Base64(s_value));
}
