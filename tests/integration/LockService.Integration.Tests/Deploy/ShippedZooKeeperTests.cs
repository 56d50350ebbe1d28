using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>Runs the start scripts of the Helm chart and the Compose file without containers, with the chart's settings.</summary>
public sealed class ShippedZooKeeperTests
{
    [Fact]
    public Task Without_the_script_a_blank_server_votes_and_an_acknowledged_write_is_lost() => Shell.RunAsync("lost-disk.sh", "unguarded");

    [Fact]
    public Task Acknowledged_write_survives_the_loss_of_a_disk_or_of_only_the_log_volume() => Shell.RunAsync("lost-disk.sh", "guarded");

    [Fact]
    public Task Server_without_data_starts_only_with_a_leader_or_when_all_servers_are_new() => Shell.RunAsync("wait-for-data.sh");

    [Fact]
    public Task Compose_reports_a_directory_in_place_of_the_script() => Shell.RunAsync("compose-script.sh");

    [Fact]
    public Task Client_or_server_without_the_password_gets_no_data() => Shell.RunAsync("zookeeper-password.sh");
}
