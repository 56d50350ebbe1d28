using System.Text;
using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests;

/// <summary>A service with authentication, whose principals file the tests change while it runs.</summary>
public class KeyedService : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-access-");
    private readonly Dictionary<string, object> _principals = [];

    internal TestService Instance { get; private set; } = null!;

    /// <summary>A client without default credentials.</summary>
    internal Caller Nobody => new(Instance.Http);

    /// <summary>The path of the principals file.</summary>
    internal string KeyFile => Path.Combine(_directory.FullName, "keys.json");

    /// <summary>A token issuer whose keys the service trusts.</summary>
    internal TokenIssuer Issuer { get; } = new();

    internal AccessClocks Clocks { get; } = new();

    private protected virtual string[] Settings => [];

    public async ValueTask InitializeAsync()
    {
        TestKey first = TestKey.New();
        Set("first", [first], "admin *");
        await File.WriteAllTextAsync(PathOf("issuer.json"), Issuer.KeySet);
        string[] arguments =
        [
            $"--LockService:DataDirectory={PathOf("data")}",
            $"--LockService:KeyFile={KeyFile}",
            $"--LockService:TokenKeyFile={PathOf("issuer.json")}",
            $"--LockService:TokenIssuer={TokenIssuer.Name}",
            $"--LockService:TokenAudience={TokenIssuer.Audience}",
            .. Settings,
        ];
        Instance = await InProcessService.StartOnAsync("", arguments, secure: null, Clocks.AddTo);
        await Instance.ReadyAsync();
        await Eventually.TrueAsync("a write succeeds", async () =>
            (await first.CallerOf(this).PostAsync("/v1/counters/first/increment")).Status == System.Net.HttpStatusCode.OK
        );
    }

    public async ValueTask DisposeAsync()
    {
        await Instance.DisposeAsync();
        Issuer.Dispose();
        _directory.Delete(recursive: true);
    }

    /// <summary>Adds principals with one key each, and waits until the service has loaded them.</summary>
    internal async Task<TestKey[]> AddAsync(params (string Name, string[] Permissions)[] principals)
    {
        TestKey[] keys = [.. principals.Select(principal => Add(principal.Name, principal.Permissions))];
        Write();
        await Eventually.TrueAsync("the service knows the new keys", async () =>
            (await keys[^1].CallerOf(this).GetAsync("/v2")).Status == System.Net.HttpStatusCode.NotFound
        );
        return keys;
    }

    internal async Task<Caller> AddAsync(string name, params string[] permissions) =>
        (await AddAsync((name, permissions)))[0].CallerOf(this);

    /// <summary>Sets a principal's entry in the file, and starts a reload.</summary>
    internal void Set(string name, IEnumerable<TestKey> keys, params string[] permissions)
    {
        Put(name, keys, permissions);
        Write();
    }

    /// <summary>Replaces one of the service's files, and starts a reload.</summary>
    internal void Replace(string path, string content, Encoding? encoding = null)
    {
        File.WriteAllText(path + ".new", content, encoding ?? Encoding.Default);
        File.Move(path + ".new", path, overwrite: true);
        Clocks.ReloadFiles();
    }

    internal string PathOf(string name) => Path.Combine(_directory.FullName, name);

    private TestKey Add(string name, params string[] permissions)
    {
        TestKey key = TestKey.New();
        Put(name, [key], permissions);
        return key;
    }

    private void Put(string name, IEnumerable<TestKey> keys, string[] permissions) =>
        _principals[name] = new
        {
            name,
            permissions,
            keys = keys.Select(key => key.Entry),
        };

    private void Write() => Replace(KeyFile, JsonSerializer.Serialize(new { principals = _principals.Values }));
}

/// <summary>A <see cref="KeyedService"/> that logs at the most verbose level, so that its log can be searched for secrets.</summary>
public sealed class VerboseKeyedService : KeyedService
{
    private protected override string[] Settings =>
        [
            "--Logging:LogLevel:Default=Trace",
            "--Logging:LogLevel:Microsoft=Trace",
            "--Logging:LogLevel:Microsoft.AspNetCore=Trace",
            "--Logging:Console:LogLevel:Default=Trace",
            "--Logging:Console:LogLevel:Microsoft.AspNetCore.Routing=Trace",
        ];
}

/// <summary>An API key and its entry in the principals file.</summary>
internal sealed record TestKey(string Text, object Entry)
{
    /// <summary>Generates a key as the security guide describes, without using the service's own command.</summary>
    internal static TestKey New(DateTimeOffset? expires = null)
    {
        string id = Guid.NewGuid().ToString("n");
        string secret = System.Buffers.Text.Base64Url.EncodeToString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32));
        string sha256 = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(Encoding.ASCII.GetBytes(secret)));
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

    internal Caller CallerOf(KeyedService service) => new(service.Instance.Http, Header);
}

[CollectionDefinition(Name)]
public sealed class SharedKeyedService : ICollectionFixture<KeyedService>
{
    public const string Name = "service with keys";
}
