using Xunit;

namespace LockService.Deploy.Tests;

/// <summary>What operators install, in the programs that read it. The category <c>Deploy</c> runs with <c>tests/run.sh --deploy</c> only.</summary>
public sealed class InstallationTests
{
    [Fact]
    public Task Helm_renders_the_chart_with_five_sets_of_values() => Shell.RunAsync("chart.sh");

    [Fact]
    public Task Systemd_accepts_the_unit_and_finds_it_hardened() => Shell.RunAsync("unit.sh");

    [Fact]
    public Task HAProxy_accepts_its_configuration() => Shell.RunAsync("haproxy.sh");

    [Fact]
    public Task The_script_of_the_page_starts_three_instances_and_three_servers_with_keys_and_TLS() => Shell.RunAsync("by-hand.sh");

    [Fact]
    [Trait("Category", "Deploy")]
    public Task The_image_is_small_keeps_its_state_and_tells_its_health_and_what_it_lacks() => Shell.RunAsync("image.sh");

    [Fact]
    [Trait("Category", "Deploy")]
    public Task The_program_of_the_image_is_built_for_arm64() => Shell.RunAsync("image-arm64.sh");

    [Fact]
    [Trait("Category", "Deploy")]
    public Task Compose_serves_without_any_one_ZooKeeper() => Shell.RunAsync("compose.sh");

    [Fact]
    [Trait("Category", "Deploy")]
    public Task Kubernetes_accepts_the_chart_and_its_containers_serve() => Shell.RunAsync("kubernetes.sh");

    [Fact]
    [Trait("Category", "Deploy")]
    public Task The_Debian_package_is_installed_run_updated_and_removed() => Shell.RunAsync("debian.sh");

    [Fact]
    [Trait("Category", "Deploy")]
    public Task The_script_for_laptops_starts_a_ZooKeeper_and_the_service() => Shell.RunAsync("laptop.sh");

    [Fact]
    [Trait("Category", "Deploy")]
    public Task The_site_is_built() => Shell.RunAsync("site.sh");
}
