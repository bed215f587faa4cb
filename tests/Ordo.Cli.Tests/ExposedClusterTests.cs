namespace Ordo.Cli.Tests;

/// <summary>Tests the commands that write a new cluster to disk. No member listens on the exposed address.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class ExposedClusterTests : IDisposable
{
    private static readonly Dictionary<string, string> Exposed = new() { ["ORDO_LISTEN"] = "192.0.2.1" };

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Up_creates_no_exposed_cluster()
    {
        var result = await RunAsync("up", "--members", "1", "--base-port", $"{MemberPorts.AllocateBasePort(1)}");

        result.AssertFailedWithOneErrorLine(1, "without TLS", "--insecure");
        Assert.False(File.Exists(_folder["ordo-data/ordo.json"]));
    }

    [Fact]
    public async Task Restore_and_recover_create_an_exposed_cluster_only_with_insecure()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("backup", _folder["backup"]);
        var config = Path.Combine(cluster.WorkingDirectory, "ordo-data/ordo.json");
        string[][] commands =
        [
            ["restore", "backup", "--data", "new"],
            ["restore", "backup", "--data", "new", "--config", config],
            ["cluster", "recover", "member", "--data", "new", "--config", config, "--accept-data-loss"],
        ];

        foreach (var command in commands)
        {
            (await RunAsync(command)).AssertFailedWithOneErrorLine(1, "Nothing was restored", "without TLS");
            Assert.False(Directory.Exists(_folder["new"]));
        }

        var output = (await RunAsync("restore", "backup", "--data", "new data", "--insecure")).AssertSuccess();
        Assert.Contains("Next step: ordo up --data 'new data'", output);
    }

    private Task<ProcessResult> RunAsync(params string[] arguments) =>
        TestChildProcess.RunAsync(_folder.Path, Repository.OrdoExecutablePath, arguments, Exposed);
}
