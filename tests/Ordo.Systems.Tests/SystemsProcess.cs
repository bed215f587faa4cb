using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Tests;

/// <summary>Starts <c>ordo systems</c>. The arguments begin with the name of a system.</summary>
internal static class SystemsProcess
{
    public static TestChildProcess Start(string workingDirectory, params IReadOnlyList<string> arguments) =>
        TestChildProcess.Start(workingDirectory, Repository.SystemsExecutablePath, arguments);

    public static Task<ProcessResult> RunAsync(string workingDirectory, params IReadOnlyList<string> arguments) =>
        TestChildProcess.RunAsync(workingDirectory, Repository.SystemsExecutablePath, arguments);

    /// <summary>Starts a shell command that contains <c>./ordo systems</c>, such as a line of a README.</summary>
    public static TestChildProcess StartShellCommand(string workingDirectory, string line)
    {
        var command = line.Replace("./ordo systems", Repository.SystemsExecutablePath, StringComparison.Ordinal);
        return TestChildProcess.Start(workingDirectory, "/bin/sh", ["-c", command]);
    }

    /// <summary>Asserts that a demo passes its checks, and leaves no server and no file behind.</summary>
    public static async Task AssertDemoPassesAsync(string system)
    {
        using var folder = new TemporaryFolder();
        var basePort = TestPortAllocator.AllocateTcpRange(Demo.PortCount);

        var result = await RunAsync(folder.Path, system, "demo", "--base-port", $"{basePort}");

        Assert.Contains(result.AssertSuccess(), line => line.StartsWith("  ok: ", StringComparison.Ordinal));
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        Assert.All(Enumerable.Range(basePort, Demo.PortCount), port =>
            Assert.True(TestPortAllocator.IsTcpPortFree(port))
        );
    }
}
