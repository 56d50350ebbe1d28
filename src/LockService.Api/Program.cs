using LockService.Api;
using LockService.Api.Access;
using LockService.Api.Barriers;
using LockService.Api.Configuration;
using LockService.Api.Counters;
using LockService.Api.Dapr;
using LockService.Api.Elections;
using LockService.Api.Fences;
using LockService.Api.Groups;
using LockService.Api.Guards;
using LockService.Api.Hosting;
using LockService.Api.Idempotency;
using LockService.Api.Leases;
using LockService.Api.Locks;
using LockService.Api.Mcp;
using LockService.Api.Once;
using LockService.Api.OpenApi;
using LockService.Api.Queues;
using LockService.Api.RateLimits;
using LockService.Api.Requests;
using LockService.Api.Schedules;
using LockService.Api.Semaphores;
using LockService.Api.Service;
using LockService.Api.Sockets;
using LockService.Api.Telemetry;
using LockService.Api.Terraform;
using LockService.Api.Transactions;
using LockService.Api.WebConsole;
using LockService.Recipes;

WebApplication app;
try
{
    if (
        BackupCommand.TryRun(args)
        || NewKeyCommand.TryRun(args)
        || await HealthCommand.TryRunAsync(args)
        || await CheckCommand.TryRunAsync(args)
    )
    {
        return 0;
    }

    WebApplicationBuilder builder = ServiceDefaults.CreateBuilder(args);
    SettingsFile.AddTo(builder);
    ApiOptions options = SettingsReader.Read(builder.Configuration, args);
    builder.AddLogs(options);
    builder.AddKestrel(options);
    builder.AddAccess(options.Access);
    builder.AddCoordination(options);
    builder.AddGuards(options.Guards);
    builder.AddSockets();
    builder.AddTelemetry();
    builder.AddContractJson();
    builder.AddContractDocument();

    app = builder.Build();
    // Another processor opens the store meanwhile.
    Task opening = Task.Run(app.Services.GetRequiredService<Coordination>);
    app.UseCallers();
    app.UseSockets();
    app.UseTraces();
    app.UseMiddleware<Audit>();
    app.UseMiddleware<RequestConventions>();
    app.UseMiddleware<BrowserGuard>();
    app.UseIdentities(options.Access);
    app.UseMiddleware<CallerShares>();
    app.UsePermissions(options.Access);
    app.MapLocks();
    app.MapLeases();
    app.MapMultiLocks();
    app.MapElections();
    app.MapSemaphores();
    app.MapGroups();
    app.MapCounters();
    app.MapBarriers();
    app.MapConfig();
    app.MapOnce();
    app.MapRateLimits();
    app.MapFences();
    app.MapQueues();
    app.MapSchedules();
    app.MapTransactions();
    app.MapIdempotency();
    app.MapTerraform();
    app.MapDapr();
    app.MapSocket();
    app.MapMcpServer();
    app.MapService();
    app.MapMetrics();
    app.MapAudit();
    app.MapConsole();
    app.MapSwagger();

    await opening;
    await app.StartAsync();
}
catch (Exception e) when (StartupException.From(e) is { } mistakes)
{
    return mistakes.Report();
}

StartupException? refusal = await app.ServeAsync();
return refusal?.Report() ?? 0;
