using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>A service that asks its callers who they are, with a file of principals that tests change while it runs.</summary>
public sealed class KeyedService : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-access-");
    private readonly Dictionary<string, object> _principals = [];

    internal ServiceProcess Process { get; private set; } = null!;

    /// <summary>A caller who shows no key but what a test gives him.</summary>
    internal Caller Nobody => new(Process.Http);

    /// <summary>The file of principals.</summary>
    internal string KeyFile => Path.Combine(_directory.FullName, "keys.json");

    /// <summary>The tokens' issuer, whose keys the service knows.</summary>
    internal TokenIssuer Issuer { get; } = new();

    public async Task InitializeAsync()
    {
        TestKey first = Add("first", "admin *");
        await File.WriteAllTextAsync(PathOf("issuer.json"), Issuer.KeySet);
        Process = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            $"--LockService:DataDirectory={PathOf("data")}",
            "--LockService:StoreDeadlineMs=20000",
            $"--LockService:KeyFile={KeyFile}",
            $"--LockService:TokenKeyFile={PathOf("issuer.json")}",
            $"--LockService:TokenIssuer={TokenIssuer.Name}",
            $"--LockService:TokenAudience={TokenIssuer.Audience}",
            "--Logging:LogLevel:Default=Trace",
            "--Logging:LogLevel:Microsoft=Trace",
            "--Logging:LogLevel:Microsoft.AspNetCore=Trace",
            "--Logging:Console:LogLevel:Default=Trace",
            "--Logging:Console:LogLevel:Microsoft.AspNetCore.Routing=Trace"
        );
        await Process.ReadyAsync();
        await Eventually.TrueAsync("a change is made", async () =>
            (await first.CallerOf(this).PostAsync("/v1/counters/first/increment")).Status == System.Net.HttpStatusCode.OK
        );
    }

    public async Task DisposeAsync()
    {
        await Process.DisposeAsync();
        Issuer.Dispose();
        _directory.Delete(recursive: true);
    }

    /// <summary>Adds principals with a key each, and waits until the service knows them.</summary>
    internal async Task<TestKey[]> AddAsync(params (string Name, string[] Permissions)[] principals)
    {
        TestKey[] keys = [.. principals.Select(one => Add(one.Name, one.Permissions))];
        await Eventually.TrueAsync("the service knows the new keys", async () =>
            (await keys[^1].CallerOf(this).GetAsync("/v2")).Status == System.Net.HttpStatusCode.NotFound
        );
        return keys;
    }

    internal async Task<Caller> AddAsync(string name, params string[] permissions) =>
        (await AddAsync((name, permissions)))[0].CallerOf(this);

    /// <summary>Writes what the file says of a principal; nothing for one without keys.</summary>
    internal void Set(string name, IEnumerable<TestKey> keys, params string[] permissions)
    {
        _principals[name] = new
        {
            name,
            permissions,
            keys = keys.Select(key => key.Entry),
        };
        Write(_principals.Values);
    }

    internal string PathOf(string name) => Path.Combine(_directory.FullName, name);

    private TestKey Add(string name, params string[] permissions)
    {
        TestKey key = TestKey.New();
        Set(name, [key], permissions);
        return key;
    }

    private void Write(IEnumerable<object> principals)
    {
        File.WriteAllText(KeyFile + ".new", JsonSerializer.Serialize(new { principals }));
        File.Move(KeyFile + ".new", KeyFile, overwrite: true);
    }
}

/// <summary>A key, as its owner has it, and as the file of principals tells of it.</summary>
internal sealed record TestKey(string Text, object Entry)
{
    /// <summary>Made like the page about security shows it, without the service's own command.</summary>
    internal static TestKey New(DateTimeOffset? expires = null)
    {
        string id = Guid.NewGuid().ToString("n");
        string secret = System.Buffers.Text.Base64Url.EncodeToString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32));
        string sha256 = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.ASCII.GetBytes(secret)));
        return new TestKey(
            $"{id}.{secret}",
            expires is null
                ? new { id, sha256 }
                : new
                {
                    id,
                    sha256,
                    expires,
                }
        );
    }

    internal (string Name, string Value) Header => ("Authorization", $"Bearer {Text}");

    internal Caller CallerOf(KeyedService service) => new(service.Process.Http, Header);
}

[CollectionDefinition(Name)]
public sealed class SharedKeyedService : ICollectionFixture<KeyedService>
{
    public const string Name = "service with keys";
}
