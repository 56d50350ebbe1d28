using LockService.Testing;
using Xunit;

namespace LockService.Clients.Tests;

/// <summary>
/// Clients that other people's generators make of the contract, with no option but where to put what under which name, and a service to use them on.
/// All are made at once; a test waits for its own, and fails with what the generator or the compiler says.
/// </summary>
public sealed class GeneratedClients : IAsyncLifetime
{
    private const string Name = "LockServiceClient";

    private static readonly string s_contract = Repository.File("openapi.yaml");

    private readonly string _data = Directory.CreateTempSubdirectory("lockservice-clients-").FullName;
    private ServiceProcess _service = null!;

    internal Task<string[]> NSwag { get; } = MakeNSwagAsync();

    internal Task<string[]> Kiota { get; } = MakeKiotaAsync();

    internal Task<string[]> KiotaTypeScript { get; } = MakeKiotaTypeScriptAsync();

    internal Task<string[]> OpenApiTypeScript { get; } = MakeOpenApiTypeScriptAsync();

    public async Task InitializeAsync()
    {
        // Compilers leave the service little of the machine at first.
        _service = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            "",
            $"--LockService:DataDirectory={_data}",
            "--LockService:StoreDeadlineMs=60000"
        );
        await _service.ReadyAsync();
    }

    public async Task DisposeAsync()
    {
        await _service.DisposeAsync();
        Directory.Delete(_data, recursive: true);
    }

    /// <summary>Runs a program that uses a client, on names of its own.</summary>
    /// <param name="program">What runs it, and the compiled program.</param>
    /// <returns>What it printed.</returns>
    internal async Task<string> UseAsync(Task<string[]> program)
    {
        string[] command = await program;
        return await Tool.RunAsync(command[0], command[1], _service.Address.ToString().TrimEnd('/'), $"{Guid.NewGuid():n}");
    }

    private static async Task<string[]> MakeNSwagAsync()
    {
        await Tool.RunDotnetToolAsync(
            "nswag",
            "openapi2csclient",
            $"/input:{s_contract}",
            "/output:NSwag/Client.cs",
            "/namespace:NSwagClient",
            $"/classname:{Name}"
        );
        return await CompileAsync("NSwag");
    }

    private static async Task<string[]> MakeKiotaAsync()
    {
        await Tool.RunDotnetToolAsync(
            "kiota",
            "generate",
            "--language",
            "csharp",
            "--openapi",
            s_contract,
            "--output",
            "Kiota/Client",
            "--namespace-name",
            "KiotaClient",
            "--class-name",
            Name,
            "--clean-output"
        );
        return await CompileAsync("Kiota");
    }

    private static async Task<string[]> MakeKiotaTypeScriptAsync()
    {
        await Tool.RunDotnetToolAsync(
            "kiota",
            "generate",
            "--language",
            "typescript",
            "--openapi",
            s_contract,
            "--output",
            "KiotaTypeScript/client",
            "--class-name",
            Name,
            "--clean-output"
        );
        await Tool.RunPackageAsync("tsc", "--project", "KiotaTypeScript");
        return ["node", "KiotaTypeScript/program.js"];
    }

    private static async Task<string[]> MakeOpenApiTypeScriptAsync()
    {
        await Tool.RunPackageAsync("openapi-typescript", s_contract, "--output", "OpenApiTypeScript/contract.ts");
        await Tool.RunPackageAsync("tsc", "--project", "OpenApiTypeScript");
        return ["node", "OpenApiTypeScript/program.js"];
    }

    private static async Task<string[]> CompileAsync(string folder)
    {
        await Tool.RunAsync("dotnet", "build", folder, "--output", $"{folder}/out", "--nologo", "--verbosity", "quiet", "-nodeReuse:false");
        return ["dotnet", $"{folder}/out/{folder}Client.dll"];
    }
}
