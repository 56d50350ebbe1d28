using System.Net.Sockets;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;

namespace LockService.Api.Hosting;

/// <summary>The service cannot start, for reasons that the operator can fix. Each is printed as one line, without a stack trace.</summary>
internal sealed class StartupException(IReadOnlyList<string> errors) : Exception(string.Join(Environment.NewLine, errors))
{
    internal IReadOnlyList<string> Errors { get; } = errors;

    /// <summary>Translates an exception from building or starting the host.</summary>
    /// <returns>Null if the exception indicates a bug rather than a configuration error.</returns>
    internal static StartupException? From(Exception exception) =>
        exception switch
        {
            StartupException e => e,
            OptionsValidationException e => new([.. e.Failures]),
            AggregateException e when e.InnerExceptions.All(inner => From(inner) is not null) => new([
                .. e.InnerExceptions.SelectMany(inner => From(inner)!.Errors),
            ]),
            InvalidDataException e => new([e.InnerException is null ? e.Message : $"{e.Message} {e.GetBaseException().Message}"]),
            IOException { InnerException: AddressInUseException } e => new([
                $"{e.Message} Stop the process that uses it, or set another address, such as ASPNETCORE_URLS=http://localhost:8081.",
            ]),
            FormatException e => new([e.Message]),
            IOException or UnauthorizedAccessException => new([exception.Message]),
            SocketException e => new([$"The service cannot listen: {e.Message}."]),
            InvalidOperationException e when e.Message.Contains("No server certificate was specified", StringComparison.Ordinal) => new([
                "https needs a certificate: set Kestrel__Certificates__Default__Path and Kestrel__Certificates__Default__KeyPath, as described in docs/operations/security.md.",
            ]),
            InvalidOperationException e => new([e.Message]),
            _ when exception.GetBaseException() is DllNotFoundException => new([
                $"The embedded store needs SQLite's library, e_sqlite3, in {AppContext.BaseDirectory}. Copy it there from the release.",
            ]),
            _ => null,
        };

    /// <summary>Prints the errors to standard error.</summary>
    /// <returns>The process's exit code.</returns>
    internal int Report()
    {
        // Containers are configured with environment variables, whose names cannot contain a colon.
        string separator = Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") == "true" ? "__" : ":";
        string priority = JournalFormatter.ReceivesErrors ? JournalFormatter.PrefixOf(LogLevel.Error) : "";
        foreach (string error in Errors)
        {
            Console.Error.WriteLine(
                $"{priority}lockservice: {error.ReplaceLineEndings(" ").Replace($"{Setting.Section}:", $"{Setting.Section}{separator}", StringComparison.Ordinal)}"
            );
        }

        return 1;
    }
}
