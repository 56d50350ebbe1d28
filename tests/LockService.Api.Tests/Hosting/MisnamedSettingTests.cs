using System.Text.RegularExpressions;
using LockService.Api.Hosting;
using LockService.Api.Tests.Guards;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Xunit;
using static LockService.Api.Tests.Hosting.RefusedStart;

namespace LockService.Api.Tests.Hosting;

/// <summary>No setting is passed over in silence because its name is wrong.</summary>
public sealed partial class MisnamedSettingTests
{
    /// <summary>What a cluster with Services called lockservice and lockservice-embedded tells every container, and what Docker's links do.</summary>
    private static readonly string[] s_ofContainers =
    [
        "LOCKSERVICE_SERVICE_HOST=10.96.0.7",
        "LOCKSERVICE_SERVICE_PORT=8080",
        "LOCKSERVICE_SERVICE_PORT_HTTP=8080",
        "LOCKSERVICE_PORT=tcp://10.96.0.7:8080",
        "LOCKSERVICE_PORT_8080_TCP=tcp://10.96.0.7:8080",
        "LOCKSERVICE_PORT_8080_TCP_PROTO=tcp",
        "LOCKSERVICE_PORT_8080_TCP_PORT=8080",
        "LOCKSERVICE_PORT_8080_TCP_ADDR=10.96.0.7",
        "LOCKSERVICE_EMBEDDED_SERVICE_HOST=10.96.0.8",
        "LOCKSERVICE_EMBEDDED_PORT=tcp://10.96.0.8:2181",
        "LOCKSERVICE_ENV_LockService__ZooKeeper=zk1:2181",
        "LOCKSERVICE_ENV_ASPNETCORE_URLS=http://0.0.0.0:8080",
        "LOCKSERVICE_1_NAME=/web/lockservice_1",
    ];

    [Fact]
    public async Task A_variable_that_nobody_reads_keeps_the_service_from_starting_and_the_line_has_the_right_name()
    {
        (string Given, string? Meant)[] variables =
        [
            ("LOCKSERVICE_ZOOKEEPER", "ZooKeeper"),
            ("LockService_Root", "Root"),
            ("LockService__ZooKeper", "ZooKeeper"),
            ("LockServce__ZooKeeper", "ZooKeeper"),
            ("LOCKSERVICE_ZOOKEEPER_SERVERS", "ZooKeeper"),
            ("LOCKSERVICE_DATA_DIR", "DataDirectory"),
            ("lockservice_session_timeout", "SessionTimeoutMs"),
            ("LOCKSERVICE_EMBEDDED_PORT", "EmbeddedPort"),
            ("LOCKSERVICE_SEED", null),
        ];

        string[] lines = await FailAsync([.. variables.Select(variable => $"{variable.Given}=1")]);

        Assert.Equal(
            variables
                .Select(variable =>
                    $"lockservice: {variable.Given}: there is no such setting. "
                    + (
                        variable.Meant is { } name
                            ? $"Did you mean LockService__{name}?"
                            : "Remove it, or find the right one in docs/configuration.md."
                    )
                )
                .Order(StringComparer.Ordinal),
            lines.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Variables_of_Kubernetes_and_Docker_do_not_keep_the_service_from_starting()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync(s_ofContainers, []);

        Assert.False(service.Process.Exited.IsCompleted);
    }

    /// <summary>They may be in the same shell, and a command that <c>lockctl</c> runs may be the service.</summary>
    [Fact]
    public void Variables_of_the_clients_do_not_keep_the_service_from_starting()
    {
        string[] variables =
        [
            .. from folder in (string[])["src/LockService.Client", "src/LockService.Cli", "examples"]
            from file in Directory.EnumerateFiles(Repository.File(folder), "*", SearchOption.AllDirectories)
            from Match match in Variable().Matches(File.ReadAllText(file))
            select match.Value,
        ];

        Assert.Contains("LOCKSERVICE_FENCING_TOKEN", variables);
        SettingsReader.Read(
            new ConfigurationBuilder()
                .AddInMemoryCollection(variables.Distinct().Select(name => KeyValuePair.Create(name, (string?)"1")))
                .Build()
        );
    }

    [Theory]
    [InlineData(
        "LockService:AllowedHosts:0",
        "LockService:AllowedHosts:0: there is no such setting. Did you mean LockService:AllowedHosts?"
    )]
    [InlineData("LockServices:Root", "LockServices:Root: there is no such setting. Did you mean LockService:Root?")]
    [InlineData("StockService:Root", null)]
    [InlineData("ClockService:Url", null)]
    [InlineData("LockServiceUrl", null)]
    [InlineData("LOCKSERVICES_SERVICE_HOST", null)]
    public void A_setting_of_a_file_is_refused_if_it_is_meant_for_the_service_and_nobody_reads_it(string name, string? expected)
    {
        IConfiguration configuration = new ConfigurationBuilder().AddInMemoryCollection([new(name, "a")]).Build();

        Exception? thrown = Record.Exception(() => SettingsReader.Read(configuration));

        Assert.Equal(expected, thrown?.Message);
    }

    [Theory]
    [InlineData(
        "--zookeeper: there is no such setting. Did you mean --LockService:ZooKeeper?",
        "--zookeeper",
        "zk1:2181",
        "--urls",
        "http://127.0.0.1:0"
    )]
    [InlineData("--LockServce:Rot: there is no such setting. Did you mean --LockService:Root?", "--LockServce:Rot=/a")]
    [InlineData("--LockService:Root: its value is missing.", "--LockService:Root", "--Logging:LogLevel:Default=Debug")]
    [InlineData("--port: there is no such setting. Remove it, or find the right one in docs/configuration.md.", "--port", "80")]
    [InlineData("-h: there is no such setting. Remove it, or find the right one in docs/configuration.md.", "-h")]
    [InlineData("start: there is no such setting. Remove it, or find the right one in docs/configuration.md.", "start")]
    [InlineData(null, "--urls", "http://127.0.0.1:0", "--LockService:Root=/a=b", "--OTEL_SERVICE_NAME=locks")]
    public void An_argument_that_the_framework_would_pass_over_is_refused(string? expected, params string[] arguments)
    {
        Exception? thrown = Record.Exception(() => SettingsReader.Read(new ConfigurationBuilder().Build(), arguments));

        Assert.Equal(expected, thrown?.Message);
    }

    [GeneratedRegex(@"\bLOCKSERVICE_[A-Z_]+")]
    private static partial Regex Variable();
}
