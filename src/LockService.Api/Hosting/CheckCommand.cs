using System.Globalization;
using LockService.Api.Access;
using LockService.Node;

namespace LockService.Api.Hosting;

/// <summary>The command that says before a start what is wrong or risky. It leaves nothing behind, and may run beside an instance.</summary>
internal sealed class CheckCommand(CheckReport report, TimeProvider clock)
{
    private const string Limits = "/proc/self/limits";

    /// <summary>For the program's own files, the store, and probes.</summary>
    private const int OwnFiles = 1024;

    private static readonly TimeSpan s_renewalTime = TimeSpan.FromDays(14);

    /// <summary>Runs what the arguments ask for.</summary>
    /// <returns>False if they do not begin with the command.</returns>
    /// <exception cref="StartupException">The service would not start, or not serve.</exception>
    internal static async Task<bool> TryRunAsync(string[] args)
    {
        if (args is not ["check", .. var settings])
        {
            return false;
        }

        var report = new CheckReport(Console.Out, TimeProvider.System);
        await new CheckCommand(report, TimeProvider.System).RunAsync(settings);
        return report.Errors == 0 ? true : throw new StartupException(["The service cannot run like this."]);
    }

    private async Task RunAsync(string[] settings)
    {
        WebApplicationBuilder builder = ServiceDefaults.CreateBuilder(settings);
        SettingsFile.AddTo(builder);
        ApiOptions options = SettingsReader.Read(builder.Configuration, settings);
        report.Ok("All settings are known and in their ranges.");
        CheckAddresses(builder.Configuration, options.Access);
        HttpsSetup.FilesIn(builder.Configuration).ToList().ForEach(CheckCertificate);
        CheckOpenFiles(options.MaxConnections);
        await (options.Node is { } node ? CheckEmbeddedAsync(node) : new EnsembleCheck(options.Coordination, report, clock).RunAsync());
    }

    private void CheckAddresses(ConfigurationManager configuration, AccessOptions access)
    {
        foreach (string address in ListenAddresses.Read(configuration))
        {
            bool isSecure = address.StartsWith("https:", StringComparison.OrdinalIgnoreCase);
            if (
                isSecure
                && !configuration
                    .GetSection("Kestrel")
                    .AsEnumerable()
                    .Any(one => one.Key.Contains(":Certificate", StringComparison.OrdinalIgnoreCase))
            )
            {
                report.Fail(
                    $"{address} needs a certificate: set Kestrel__Certificates__Default__Path and Kestrel__Certificates__Default__KeyPath."
                );
            }

            if (ListenAddresses.IsOpen(address) && (access.Anonymous || !isSecure))
            {
                report.Warn(
                    access.Anonymous
                        ? $"Whoever reaches {address} may do everything. Set LockService__KeyFile and give callers keys."
                        : $"Keys and lease ids travel to {address} in clear. Use https, unless the network encrypts."
                );
            }
        }
    }

    private void CheckCertificate(CertificateFiles files)
    {
        try
        {
            DateTimeOffset end = ServerCertificate
                .Read(ReloadedFile<ServerCertificate>.ReadBytes(files.Path), null, files.KeyPath, files.Password)
                .Context.TargetCertificate.NotAfter;
            report.Judge(
                end - clock.GetUtcNow() > s_renewalTime,
                $"The certificate {files.Path} is valid until {end:u}.",
                "Callers refuse it after that. Replace it."
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            report.Fail($"The certificate {files.Path} cannot be used: {e.Message}");
        }
    }

    private void CheckOpenFiles(long connections)
    {
        // As many WebSockets as other connections.
        long needed = (2 * connections) + OwnFiles;
        string? line = File.Exists(Limits)
            ? File.ReadLines(Limits).FirstOrDefault(one => one.StartsWith("Max open files", StringComparison.Ordinal))
            : null;
        if (long.TryParse(line?.Split(' ', StringSplitOptions.RemoveEmptyEntries)[3], CultureInfo.InvariantCulture, out long limit))
        {
            report.Judge(
                limit >= needed,
                $"The process may open {limit} files, and needs up to {needed}.",
                "Raise LimitNOFILE or ulimit -n, or lower LockService__MaxConnections."
            );
        }
    }

    private async Task CheckEmbeddedAsync(NodeOptions node)
    {
        long memory = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        report.Judge(
            memory >= 2 * node.MaxBytes,
            $"The process may have a heap of {memory >> 20} MiB, and the embedded store {node.MaxBytes >> 20} MiB of it.",
            "Callers who fill the store can end the process. Give it twice as much as LockService__EmbeddedMaxMegabytes."
        );
        if (node.Directory is not { } directory)
        {
            report.Warn("The state is in memory, and gone when the service ends.");
            return;
        }

        // The service makes what is missing.
        while (!Path.Exists(directory) && Path.GetDirectoryName(directory) is { } parent)
        {
            directory = parent;
        }

        try
        {
            using FileStream probe = File.Create(
                Path.Combine(directory, $"check-{Path.GetRandomFileName()}"),
                4096,
                FileOptions.DeleteOnClose
            );
            await report.MeasureAsync($"the disk of {node.Directory}", async () =>
            {
                await probe.WriteAsync(new byte[4096]);
                probe.Flush(flushToDisk: true);
            });
            if (ZooKeeperNode.EndOf(directory) is { } end)
            {
                report.Warn($"All in {node.Directory} is gone {end}. Set LockService__DataDirectory to a directory on a disk or a volume.");
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            report.Fail($"LockService__DataDirectory: {EmbeddedStore.CannotWrite(node.Directory)} ({e.Message})");
        }
    }
}
