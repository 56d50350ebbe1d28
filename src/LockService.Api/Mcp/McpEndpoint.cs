using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using LockService.Api.Access;
using LockService.Api.Guards;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Sockets;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Mcp;

/// <summary>
/// Serves coding agents by the Model Context Protocol (streamable HTTP, without sessions, so that any instance may answer the next request). It is not in the
/// document of the API: the protocol describes its tools itself.
/// </summary>
internal static class McpEndpoint
{
    /// <summary>The most bytes of a message, 1 MiB, as for other bodies.</summary>
    private const long MaxBytes = 1024 * 1024;

    private const string Instructions = """
        Share locks, queues and notes with other agents and programs, on this and on other machines.
        Before you change something that others may work on at the same time, take its lock, and give it back when you are done. See list_locks for who has what.
        Everything that you take is yours for a limited time. Renew it, or it goes to somebody else.
        """;

    /// <summary>The package takes some fifty times an answer's size of memory. What has to be waited for, such as ZooKeeper, is over before.</summary>
    private static readonly CallerTurns s_longAnswers = new(places: 1, share: 1);

    internal static void MapMcpServer(this WebApplication app)
    {
        // Whoever does not use it does not wait for it at the start of the service.
        var server = new Lazy<RequestDelegate>(() => CreateServer(app.Services));
        app.MapPost("/mcp", context => ServeAsync(context, server))
            .WithMetadata(new AcceptsMetadata(["application/json"]))
            .WithPermission(kind: null, Verb.Read)
            .ExcludeFromDescription();
    }

    private static async Task ServeAsync(HttpContext context, Lazy<RequestDelegate> server)
    {
        ReadResult read = await BodyBytes.ReadToEndAsync(context.Request, MaxBytes, ProblemMapper.BodyTooLarge, context.RequestAborted);
        bool isSound = IsSound(read.Buffer);
        if (read.Buffer.Length > LongBodies.LongBytes)
        {
            // The package keeps the message until it is answered. So a long one is answered at once, whatever its tool could wait for.
            context.Request.Headers[WaitPreference.Header] = "wait=0";
        }

        // Left for the package, which reads it again.
        context.Request.BodyReader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        if (!isSound)
        {
            throw new ProblemException(
                new ProblemResult(ProblemKind.InvalidRequest, "The message must be JSON, and its texts whole: half of a character is none.")
            );
        }

        byte[] answer = await AnswerAsync(context, server.Value);
        if (answer.Length > 0)
        {
            await context.RequestServices.GetRequiredService<UnreadAnswers>().WriteAsync(context, answer);
        }
    }

    /// <summary>Whether all texts of a message can be read. Some clients cut them in the middle of a character, and the package does not say what is wrong then.</summary>
    private static bool IsSound(ReadOnlySequence<byte> message)
    {
        try
        {
            var reader = new Utf8JsonReader(message);
            return !JsonSerializer.Deserialize(ref reader, ContractJson.Of<JsonText>()).IsMissing;
        }
        catch (JsonException)
        {
            // It is told by the caller.
            return false;
        }
    }

    /// <summary>The package would write its answer as slowly as the client reads it, and keep it in memory for so long.</summary>
    private static async Task<byte[]> AnswerAsync(HttpContext context, RequestDelegate server)
    {
        IHttpResponseBodyFeature connection = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        using var answer = new MemoryStream();
        using var turn = new CallerTurn(s_longAnswers, CallerAddress.NameOf(context));
        context.Features.Set(turn);
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(answer));
        try
        {
            await server(context);
        }
        finally
        {
            context.Features.Set(connection);
        }

        return answer.ToArray();
    }

    /// <summary>Makes the package's handler, in a container of its own: the service's would make a part of all this at the start.</summary>
    private static RequestDelegate CreateServer(IServiceProvider application)
    {
        RequestPipeline pipeline = application.GetRequiredService<RequestPipeline>();
        var services = new ServiceCollection();
        // It logs nothing: that would be a line for each mistake of a caller, and bodies with lease ids in them. What matters is logged around it.
        services.AddLogging().AddSingleton(application.GetRequiredService<IHostApplicationLifetime>());
        services
            .AddMcpServer(server =>
            {
                server.ServerInfo = new() { Name = "lockservice", Version = typeof(McpEndpoint).Assembly.GetName().Version!.ToString(3) };
                server.ServerInstructions = Instructions;
                server.Handlers.ListToolsHandler = (_, _) => new(ToolCalls.List());
            })
            .WithHttpTransport(http =>
                http.ConfigureSessionOptions = (context, server, _) =>
                {
                    server.Handlers.CallToolHandler = (call, _) => ToolCalls.CallAsync(call.Params, pipeline, context);
                    return Task.CompletedTask;
                }
            );
        var routes = new Routes(services.BuildServiceProvider());
        routes.MapMcp();
        return routes.DataSources.SelectMany(source => source.Endpoints).Single().RequestDelegate!;
    }

    /// <summary>Where the package puts its one route.</summary>
    private sealed class Routes(IServiceProvider services) : IEndpointRouteBuilder
    {
        public IServiceProvider ServiceProvider => services;

        public ICollection<EndpointDataSource> DataSources { get; } = [];

        public IApplicationBuilder CreateApplicationBuilder() => new ApplicationBuilder(services);
    }
}
