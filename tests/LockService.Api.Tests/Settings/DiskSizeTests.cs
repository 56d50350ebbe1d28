using System.Globalization;
using System.Text.RegularExpressions;
using LockService.Api.Settings;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Settings;

public sealed class DiskSizeTests
{
    /// <summary>The formula is that of "Disk size" in docs/operations/scaling.md. Sizes are in MiB.</summary>
    [Fact]
    public void Helm_charts_disks_hold_the_default_data_rate_until_the_next_purge()
    {
        const double requestsPerSecond = 2000;
        double seconds = 3600 * NumberAfter("ZOO_AUTOPURGE_PURGEINTERVAL", "templates/zookeeper.yaml");
        double retained = NumberAfter("ZOO_AUTOPURGE_SNAPRETAINCOUNT", "templates/zookeeper.yaml");
        double snapshot = 0.4 * NumberAfter("heapMegabytes:", "values.yaml");

        double log = (new QuotaOptions().DataMegabytesPerSecond + (requestsPerSecond / 1024)) * seconds;
        double snapshots = Math.Max(requestsPerSecond * seconds / 75_000, log / 3072);
        double peak = log + ((snapshots + retained) * snapshot) + ((retained + 1) * 4096);

        Assert.InRange(peak, 0, 0.8 * 1024 * NumberAfter("storage:", "values.yaml"));
    }

    private static double NumberAfter(string key, string file)
    {
        Match match = Regex.Match(File.ReadAllText(Repository.File($"deploy/helm/{file}")), $@"{key}\D+(\d+)");
        return double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
