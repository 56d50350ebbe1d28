using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace LockService.Api.Hosting;

/// <summary>The service cannot start, for reasons that its operator can mend: one line each, and no stack trace.</summary>
internal sealed class StartupException(IReadOnlyList<string> mistakes) : Exception(string.Join(Environment.NewLine, mistakes))
{
    internal IReadOnlyList<string> Mistakes { get; } = mistakes;

    /// <summary>Sorts what building and starting throw.</summary>
    /// <returns>Null for what is no mistake of the operator, but a defect.</returns>
    internal static StartupException? From(Exception exception) =>
        exception switch
        {
            StartupException e => e,
            InvalidDataException e => new([e.InnerException is null ? e.Message : $"{e.Message} {e.GetBaseException().Message}"]),
            IOException { InnerException: AddressInUseException } e => new([
                $"{e.Message} Stop what listens there, or set another address, such as ASPNETCORE_URLS=http://127.0.0.1:8081.",
            ]),
            FormatException e => new([e.Message]),
            IOException or UnauthorizedAccessException => new([exception.Message]),
            SocketException e => new([$"The service cannot listen: {e.Message}."]),
            InvalidOperationException e when e.Message.Contains("No server certificate was specified", StringComparison.Ordinal) => new([
                "https needs a certificate: set Kestrel__Certificates__Default__Path and Kestrel__Certificates__Default__KeyPath, as docs/security.md tells.",
            ]),
            InvalidOperationException e => new([e.Message]),
            _ => null,
        };

    /// <summary>Tells the operator.</summary>
    /// <returns>The process's exit code.</returns>
    internal int Report()
    {
        // Whoever runs a container can set variables only, which have no colon.
        string separator = Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") == "true" ? "__" : ":";
        foreach (string mistake in Mistakes)
        {
            Console.Error.WriteLine(
                $"lockservice: {mistake.ReplaceLineEndings(" ").Replace($"{ApiOptions.Section}:", $"{ApiOptions.Section}{separator}", StringComparison.Ordinal)}"
            );
        }

        return 1;
    }
}
