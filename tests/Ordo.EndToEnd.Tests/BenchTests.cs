using System.Text.Json;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// Tests the reports, checks and cleanup of the benchmarks. The runs are too short for meaningful measurements.
/// </summary>
public sealed class BenchTests
{
    private static readonly string[] ShortRunArguments =
    [
        "bench",
        "next",
        "--duration",
        "1",
        "--warm-up",
        "0.1",
        "--callers",
    ];

    /// <summary>The benchmark tool for contributors, which is <c>ordo</c> with additional commands.</summary>
    private static string BenchmarksExecutablePath =>
        Repository.GetExecutablePath("Ordo.Benchmarks", "Ordo.Benchmarks");

    [Fact]
    [Part(TestPart.Benchmarks)]
    [Kind(TestKind.Exclusive)]
    public async Task Benchmarks_a_temporary_cluster_and_cleans_up()
    {
        using var folder = new TemporaryFolder();
        string[] bench = [.. ShortRunArguments, "1,8", "--data", "data", "--json"];
        var report = ParseJson(
            Assert.Single((await TestChildProcess.RunOrdoAsync(folder.Path, bench)).AssertSuccess())
        );

        var results = report.GetProperty("results").EnumerateArray().ToList();
        Assert.Equal([(1, "leader"), (1, "follower"), (8, "leader")], results.Select(GetCallerCountAndTarget));
        foreach (var result in results)
        {
            foreach (var metric in new[] { "p50", "p99", "memberCpuPerId", "clientCpuPerId" })
            {
                Assert.Matches("^[0-9.]*[1-9][0-9.]*s$", result.GetProperty(metric).GetString());
            }

            foreach (var metric in new[] { "idsPerSecond", "flushesPerId", "memberBytesPerId", "clientBytesPerId" })
            {
                Assert.True(result.GetProperty(metric).GetDouble() > 0, metric);
            }
        }

        Assert.Empty(report.GetProperty("violations").EnumerateArray());
        Assert.True(
            report.GetProperty("checkedIds").GetInt64() >= results.Sum(result => result.GetProperty("ids").GetDouble())
        );
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(folder.Path, "data")));
    }

    [Theory]
    [Part(TestPart.Benchmarks)]
    [Kind(TestKind.Exclusive)]
    [InlineData("--count", "10")]
    [InlineData("--keys", "--documents")]
    public async Task Benchmarks_a_running_cluster_and_removes_its_sequences(params string[] options)
    {
        await using var cluster = await OrdoUpCluster.StartAsync();
        var servers = string.Join(',', cluster.MemberClients.Select(member => member.ApiAddress));
        var output = await cluster.RunOrdoAndGetOutputAsync([
            .. ShortRunArguments,
            "6",
            .. options,
            "--server",
            servers,
        ]);
        Assert.StartsWith("callers", output[0], StringComparison.Ordinal);
        Assert.StartsWith("6 ", output[1], StringComparison.Ordinal);
        Assert.StartsWith("No ID was lost or duplicated: ", output[^1], StringComparison.Ordinal);
        Assert.Equal(["name  last  step  state  last used"], await cluster.RunOrdoAndGetOutputAsync("seq", "ls"));

        (
            await cluster.RunOrdoAsync([
                .. ShortRunArguments,
                "6",
                "--server",
                $"{cluster.GetMemberClient(1).ApiAddress},{cluster.GetMemberClient(1).ApiAddress}",
            ])
        ).AssertFailedWithOneErrorLine(1, "named twice");
    }

    [Theory]
    [Part(TestPart.Benchmarks)]
    [Kind(TestKind.Exclusive)]
    [InlineData("bench", "next", "--callers", "4")]
    [InlineData("compare", "--systems", "ordo")]
    public async Task Interrupt_stops_the_members_and_removes_their_data(params string[] command)
    {
        using var folder = new TemporaryFolder();
        var program = command is ["compare", ..] ? BenchmarksExecutablePath : Repository.OrdoExecutablePath;

        // Use a new process group, so that SIGINT reaches the members but not the test process.
        string[] arguments = [.. command, "--rounds", "99", "--data", "."];
        await using var bench = TestChildProcess.StartInNewProcessGroup(folder.Path, program, arguments);
        IReadOnlyList<int> processes = [];
        await Eventually.TrueAsync("each member has a log", () =>
            (processes = UnixProcess.GetDescendantProcessIds(bench.ProcessId)).Count == 3
            && Directory.GetFiles(folder.Path, "wal-*", SearchOption.AllDirectories).Length >= 3
        );
        Assert.Equal(1, await bench.InterruptGroupAndWaitAsync());
        Assert.Contains("was interrupted", Assert.Single(bench.ErrorLines), StringComparison.Ordinal);
        Assert.Empty(bench.OutputLines);
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        Assert.All(processes, process => Assert.True(UnixProcess.HasExited(process)));
    }

    [Fact]
    [Part(TestPart.Benchmarks)]
    [Kind(TestKind.Exclusive)]
    public async Task Interrupt_removes_the_sequences_from_a_running_cluster()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        await using var bench = TestChildProcess.StartOrdo(
            cluster.WorkingDirectory,
            "bench",
            "next",
            "--duration",
            "60",
            "--callers",
            "4",
            "--server",
            cluster.GetMemberClient(1).ApiAddress
        );
        await Eventually.TrueAsync("the benchmark has created a sequence", async () =>
            (await cluster.RunOrdoAndGetOutputAsync("seq", "ls")).Count > 1
        );
        Assert.Equal(1, await bench.TerminateAndWaitAsync());
        Assert.Collection(
            bench.ErrorLines,
            line => Assert.Contains("writes to an existing cluster", line, StringComparison.Ordinal),
            line => Assert.Contains("was interrupted", line, StringComparison.Ordinal)
        );
        Assert.Equal(["name  last  step  state  last used"], await cluster.RunOrdoAndGetOutputAsync("seq", "ls"));
    }

    [Fact]
    public async Task Reports_the_error_of_a_member_that_fails_to_start()
    {
        var invalidEnvironment = new Dictionary<string, string>
        {
            ["ORDO_TLS__CERTIFICATE"] = "missing.pem",
            ["ORDO_TLS__KEY"] = "missing.key",
            ["ORDO_TLS__CA"] = "missing.pem",
        };
        using var folder = new TemporaryFolder();
        (
            await TestChildProcess.RunAsync(
                folder.Path,
                Repository.OrdoExecutablePath,
                ["bench", "next", "--data", "."],
                invalidEnvironment
            )
        ).AssertFailedWithOneErrorLine(1, "exited during startup: exit code 1: ", "tls:certificate");
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
    }

    [Fact]
    public async Task Rejects_a_cluster_whose_data_is_on_tmpfs()
    {
        Prerequisite.Require(Directory.Exists("/dev/shm"), "the directory /dev/shm");
        var data = $"/dev/shm/ordo-e2e-{Guid.NewGuid():N}";
        await using var cluster = await OrdoUpCluster.StartAsync(1, "--data", data);
        (
            await cluster.RunOrdoAsync("bench", "next", "--server", cluster.GetMemberClient(1).ApiAddress)
        ).AssertFailedWithOneErrorLine(1, $"The data of {cluster.GetMemberClient(1).ApiAddress} is in memory (tmpfs)");
        Directory.Delete(data, recursive: true);
    }

    [Fact]
    [Kind(TestKind.Deterministic)]
    public async Task Rejects_a_data_directory_on_tmpfs()
    {
        Prerequisite.Require(Directory.Exists("/dev/shm"), "the directory /dev/shm");
        (
            await TestChildProcess.RunOrdoAsync(Path.GetTempPath(), "bench", "next", "--data", "/dev/shm/not-there")
        ).AssertFailedWithOneErrorLine(1, "'/dev/shm/not-there' is in memory (tmpfs)", "--data");
        Assert.False(Directory.Exists("/dev/shm/not-there"));
    }

    [Fact]
    public async Task Unreachable_cluster_reports_one_error()
    {
        var port = TestPortAllocator.AllocateTcp();
        (
            await TestChildProcess.RunOrdoAsync(Path.GetTempPath(), "bench", "next", "--server", $"127.0.0.1:{port}")
        ).AssertFailedWithOneErrorLine(ExitCodes.Unavailable, $"127.0.0.1:{port}");
    }

    private static JsonElement ParseJson(string line) => JsonDocument.Parse(line).RootElement;

    private static (int Callers, string? Target) GetCallerCountAndTarget(JsonElement result) =>
        (result.GetProperty("callers").GetInt32(), result.GetProperty("target").GetString());
}
