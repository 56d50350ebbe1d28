using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>
/// Generates clients from the OpenAPI document with third-party generators, and runs a service to test them against. The generators use
/// their default options, except for names and output paths. If generation or compilation fails, the test shows the tool's output.
/// </summary>
public sealed class GeneratedClients : IAsyncLifetime
{
    private const string Name = "LockServiceClient";

    private static readonly string s_contract = Repository.File("openapi.yaml");

    private readonly string _data = Directory.CreateTempSubdirectory("lockservice-clients-").FullName;
    private ServiceProcess _service = null!;

    public async ValueTask InitializeAsync()
    {
        // Use a long store deadline, because the compilers can starve the service of CPU time.
        _service = await ServiceProcess.StartAsync(
            ServiceProcess.Executable,
            "",
            $"--LockService:DataDirectory={_data}",
            "--LockService:StoreDeadlineMs=60000"
        );
        await _service.ReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        Directory.Delete(_data, recursive: true);
    }

    /// <summary>Runs a client's test program with a unique resource name.</summary>
    /// <param name="program">The runtime (<c>dotnet</c> or <c>node</c>) and the path of the compiled program.</param>
    /// <returns>The program's standard output.</returns>
    internal async Task<string> UseAsync(Task<string[]> program)
    {
        string[] command = await program;
        return await Tool.RunAsync(command[0], command[1], _service.Address.ToString().TrimEnd('/'), $"{Guid.NewGuid():n}");
    }

    /// <summary>Imports the OpenAPI document with Postman's converter, and runs the collection with newman.</summary>
    internal async Task UsePostmanAsync()
    {
        await Tool.RunAsync("npm", "install", "--prefix", "Postman", "--ignore-scripts", "--no-audit");
        await Tool.RunAsync("node", "Postman/program.js", _service.Address.ToString().TrimEnd('/'), s_contract);
    }

    internal static Task<string[]> GenerateNSwagAsync() => GenerateNSwagAsync("NSwag", []);

    internal static Task<string[]> GenerateNSwagSystemTextJsonAsync() =>
        GenerateNSwagAsync("NSwagSystemTextJson", ["/jsonLibrary:SystemTextJson", "/jsonLibraryVersion:10.0"]);

    private static async Task<string[]> GenerateNSwagAsync(string folder, string[] options)
    {
        await Tool.RunDotnetToolAsync([
            "nswag",
            "openapi2csclient",
            $"/input:{s_contract}",
            $"/output:{folder}/Client.cs",
            "/namespace:NSwagClient",
            "/generateOptionalParameters:true",
            $"/classname:{Name}",
            .. options,
        ]);
        return await CompileAsync(folder);
    }

    internal static async Task<string[]> GenerateKiotaAsync()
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

    internal static async Task<string[]> GenerateKiotaTypeScriptAsync()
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

    internal static async Task<string[]> GenerateOpenApiTypeScriptAsync()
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
