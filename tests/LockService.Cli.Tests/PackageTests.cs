using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests;

/// <summary>Builds <c>lockctl</c> with <c>deploy/package.sh</c>, installs it and runs it.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Long")]
public sealed class PackageTests(ServiceFixture service) : IDisposable
{
    /// <summary>Builds without Native AOT, which would take a minute. Packages for macOS and Windows are built the same way.</summary>
    private const string Script = """
        set -e
        PublishAot=false DPKG_DEB_COMPRESSOR_TYPE=none "$REPOSITORY/deploy/package.sh" --here --to packages lockctl > log || { cat log; exit 1; }
        sh packages/install.sh --prefix "$PWD/own" lockctl --from packages 2> log || test ! -e own
        sh packages/install.sh --prefix "$PWD/own" > log
        export PATH=$PWD/own/bin:$PATH
        source own/share/bash-completion/completions/lockctl
        complete -p lockctl
        COMP_LINE='lockctl queue p' COMP_POINT=15 COMP_WORDS=(lockctl queue p) COMP_CWORD=2
        _lockctl
        echo "${COMPREPLY[@]}"
        lockctl run packaged -- sh -c 'echo "$LOCKSERVICE_NAME"'
        lockctl counter increment packaged
        dpkg-deb --extract packages/lockctl_*.deb debian
        cmp own/bin/lockctl debian/usr/bin/lockctl
        ls own/share/doc/lockctl/{LICENSE,THIRD-PARTY-NOTICES{,.Microsoft.NETCore.App}.txt} > log
        grep -q DistributedLock debian/usr/share/doc/lockctl/copyright
        echo >> packages/lockctl-linux-*
        sh packages/install.sh --prefix "$PWD/damaged" 2>&1 | grep -o 'is damaged'
        ls damaged/bin
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("lockservice-package-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_package_for_this_machine_is_installed_and_used()
    {
        var start = new ProcessStartInfo("bash", ["-c", Script]) { WorkingDirectory = _folder.FullName, RedirectStandardOutput = true };
        start.Environment["REPOSITORY"] = Repository.Root;
        start.Environment["LOCKSERVICE_URL"] = service.Address.ToString();
        using Process bash = Process.Start(start)!;
        string printed = await bash.StandardOutput.ReadToEndAsync();
        await bash.WaitForExitAsync();

        Assert.Equal("complete -o default -F _lockctl lockctl\npause purge\npackaged\n1\nis damaged\n", printed);
    }
}
