using System.Text.Json;
using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// <c>ordo bench</c>, so short that its figures mean nothing: what it measures with, what it checks, and what it leaves
/// behind.
/// </summary>
public sealed class BenchTests
{
    private static readonly string[] Short = ["bench", "next", "--seconds", "1", "--warm-up", "0.1", "--callers"];

    /// <summary>What only the founders measure with: <c>ordo</c> with more verbs.</summary>
    private static readonly string Benchmarks = Repository.Built("Ordo.Benchmarks", "Ordo.Benchmarks");

    [Fact]
    public async Task It_measures_a_cluster_of_its_own_and_leaves_nothing()
    {
        using var folder = new TemporaryFolder();
        string[] bench = [.. Short, "1,8", "--data", "data", "--json"];
        var told = Read(Assert.Single((await RunningProgram.RunOrdoAsync(folder.Path, bench)).Succeeded()));

        var results = told.GetProperty("results").EnumerateArray().ToList();
        Assert.Equal([(1, "leader"), (1, "follower"), (8, "all")], results.Select(Run));
        foreach (var result in results)
        {
            foreach (
                var figure in new[]
                {
                    "idsPerSecond",
                    "p50Ms",
                    "p99Ms",
                    "flushesPerId",
                    "memberCpuMicrosPerId",
                    "memberBytesPerId",
                    "clientCpuMicrosPerId",
                    "clientBytesPerId",
                }
            )
            {
                Assert.True(result.GetProperty(figure).GetDouble() > 0, figure);
            }
        }

        var members = told.GetProperty("members").EnumerateArray().ToList();
        Assert.Equal([1, 2, 3], members.Select(member => member.GetProperty("id").GetInt32()));
        Assert.All(members, member =>
            Assert.True(
                member.GetProperty("flushes").GetDouble() > 0 && member.GetProperty("flushedBytes").GetDouble() > 0
            )
        );
        Assert.All(members, member => Assert.NotEqual("tmpfs", member.GetProperty("fileSystem").GetString()));
        Assert.Empty(told.GetProperty("faults").EnumerateArray());
        Assert.True(
            told.GetProperty("checkedIds").GetInt64() >= results.Sum(result => result.GetProperty("ids").GetDouble())
        );
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(folder.Path, "data")));
    }

    [Fact]
    public async Task It_measures_a_cluster_that_runs_and_takes_its_sequences_away()
    {
        await using var cluster = await UpCluster.StartAsync();
        var servers = string.Join(',', cluster.Members.Select(member => member.Address));
        var printed = await cluster.PrintedAsync([.. Short, "6", "--count", "10", "--server", servers]);
        Assert.StartsWith("callers", printed[0], StringComparison.Ordinal);
        Assert.StartsWith("6 ", printed[1], StringComparison.Ordinal);
        Assert.StartsWith("No id was lost or doubled: ", printed[^1], StringComparison.Ordinal);
        Assert.Equal(["name  last  step"], await cluster.PrintedAsync("seq", "ls"));

        (
            await cluster.OrdoAsync([
                .. Short,
                "6",
                "--server",
                $"{cluster.Member(1).Address},{cluster.Member(1).Address}",
            ])
        ).SaysOnly(1, "named twice");
    }

    [Fact]
    public async Task Members_come_back_over_what_they_gave()
    {
        var told = await BenchmarkAsync("restart", "--ids", "2000");
        Assert.Equal(2001, told.GetProperty("ids").GetInt32());
        var members = told.GetProperty("members").EnumerateArray().ToList();
        Assert.Equal([1, 2, 3], members.Select(member => member.GetProperty("id").GetInt32()));
        foreach (var figure in new[] { "residentBytes", "diskBytes", "readyMs" })
        {
            Assert.All(members, member => Assert.True(member.GetProperty(figure).GetDouble() > 0, figure));
        }
    }

    [Fact]
    public async Task It_measures_a_member_inside_its_process_and_leaves_nothing()
    {
        var told = await BenchmarkAsync("embedded", "--seconds", "0.5", "--warm-up", "0.1", "--callers", "1,8");
        Assert.Equal(
            [(1, "leader"), (8, "all")],
            told.GetProperty("results").GetProperty("embedded").EnumerateArray().Select(Run)
        );
        Assert.True(told.GetProperty("checkedIds").GetInt64() > 0);
    }

    [Fact]
    public async Task Beside_etcd_it_tells_the_ratio()
    {
        Prerequisite.RequirePrograms("etcd");
        var told = await BenchmarkAsync(
            "etcd",
            "--seconds",
            "1",
            "--warm-up",
            "0.1",
            "--callers",
            "4",
            "--rounds",
            "2"
        );
        foreach (var load in new[] { "ordo", "etcd" })
        {
            Assert.Equal(
                (4, "all"),
                Run(Assert.Single(told.GetProperty("results").GetProperty(load).EnumerateArray()))
            );
        }

        Assert.True(Assert.Single(told.GetProperty("ratios").EnumerateArray()).GetDouble() > 0);
    }

    [Theory]
    [InlineData(3, "bench", "next")]
    [InlineData(9, "etcd")] // A shell keeps each process of etcd.
    public async Task A_stop_in_the_middle_ends_the_members_and_removes_their_data(int expected, params string[] verb)
    {
        if (verb is ["etcd"])
        {
            Prerequisite.RequirePrograms("etcd");
        }

        using var folder = new TemporaryFolder();
        var program = verb is ["etcd"] ? Benchmarks : Repository.Ordo;

        // A group of its own, so that Ctrl-C reaches the members, too, and not these tests.
        string[] arguments = [.. verb, "--seconds", "60", "--callers", "4", "--data", "."];
        await using var bench = RunningProgram.StartGroup(folder.Path, program, arguments);
        IReadOnlyList<int> processes = [];
        await Until.TrueAsync("each member has a log", () =>
            (processes = Signals.DescendantsOf(bench.Id)).Count == expected
            && Directory.GetFiles(folder.Path, "wal-*", SearchOption.AllDirectories).Length >= 3
        );
        Assert.Equal(1, await bench.InterruptGroupAsync());
        Assert.Contains("Stopped before the end", Assert.Single(bench.Errors), StringComparison.Ordinal);
        Assert.Empty(bench.Output);
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        Assert.All(processes, process => Assert.True(Signals.IsGone(process)));
    }

    [Fact]
    public async Task A_stop_in_the_middle_takes_its_sequences_out_of_a_cluster_that_goes_on()
    {
        await using var cluster = await UpCluster.StartAsync(1);
        await using var bench = RunningProgram.Ordo(
            cluster.Folder,
            "bench",
            "next",
            "--seconds",
            "60",
            "--callers",
            "4",
            "--server",
            cluster.Member(1).Address
        );
        await Until.TrueAsync("it takes ids", async () => (await cluster.PrintedAsync("seq", "ls")).Count > 1);
        Assert.Equal(1, await bench.StopAsync());
        Assert.Contains("Stopped before the end", Assert.Single(bench.Errors), StringComparison.Ordinal);
        Assert.Equal(["name  last  step"], await cluster.PrintedAsync("seq", "ls"));
    }

    [Fact]
    public async Task A_member_that_cannot_start_is_quoted()
    {
        var wrong = new Dictionary<string, string> { ["ORDO_ELECTION__TIMEOUTMINMS"] = "1" };
        using var folder = new TemporaryFolder();
        (await RunningProgram.RunAsync(folder.Path, Repository.Ordo, ["bench", "next", "--data", "."], wrong)).SaysOnly(
            1,
            "ended at its start: exit code 2: ",
            "election:timeoutMinMs"
        );
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
    }

    [Fact]
    public async Task Members_with_their_data_in_memory_are_not_measured()
    {
        Prerequisite.Require(Directory.Exists("/dev/shm"), "the directory /dev/shm");
        var data = $"/dev/shm/ordo-e2e-{Guid.NewGuid():N}";
        await using var cluster = await UpCluster.StartAsync(1, "--data", data);
        (await cluster.OrdoAsync("bench", "next", "--server", cluster.Member(1).Address)).SaysOnly(
            1,
            $"The data of {cluster.Member(1).Address} is in memory (tmpfs)"
        );
        Directory.Delete(data, recursive: true);
    }

    [Fact]
    public async Task Memory_is_no_disk()
    {
        Prerequisite.Require(Directory.Exists("/dev/shm"), "the directory /dev/shm");
        (
            await RunningProgram.RunOrdoAsync(Path.GetTempPath(), "bench", "next", "--data", "/dev/shm/not-there")
        ).SaysOnly(1, "'/dev/shm/not-there' is in memory (tmpfs)", "--data");
        Assert.False(Directory.Exists("/dev/shm/not-there"));
    }

    [Fact]
    public async Task Without_etcd_one_line_names_its_package()
    {
        var nowhere = new Dictionary<string, string> { ["PATH"] = "/nowhere" };
        (await RunningProgram.RunAsync(Path.GetTempPath(), Benchmarks, ["etcd"], nowhere)).SaysOnly(
            1,
            "package etcd-server"
        );
    }

    [Theory]
    [InlineData("verb is missing", "bench")]
    [InlineData(
        "--callers must be numbers from 1 to 65536, such as 1,64,256, not '1,x'",
        "bench",
        "next",
        "--callers",
        "1,x"
    )]
    [InlineData("--callers must be", "bench", "next", "--callers", "0")]
    [InlineData("--seconds must be 0.1 to 600 seconds, not 'x'", "bench", "next", "--seconds", "x")]
    [InlineData("leave them out", "bench", "next", "--members", "3", "--server", "7410")]
    [InlineData("host:port", "bench", "next", "--server", "nowhere")]
    [InlineData("--sekunden", "bench", "next", "--sekunden", "1")]
    public async Task A_call_that_makes_no_sense_is_one_line(string words, params string[] arguments) =>
        (await RunningProgram.RunOrdoAsync(Path.GetTempPath(), arguments)).SaysOnly(2, "ordo: ", words);

    [Fact]
    public async Task A_cluster_that_does_not_answer_is_one_line()
    {
        var port = FreePorts.Tcp();
        (
            await RunningProgram.RunOrdoAsync(Path.GetTempPath(), "bench", "next", "--server", $"127.0.0.1:{port}")
        ).SaysOnly(1, $"127.0.0.1:{port}");
    }

    /// <summary>What one of the founders' benchmarks tells, which leaves nothing behind.</summary>
    private static async Task<JsonElement> BenchmarkAsync(params string[] arguments)
    {
        using var folder = new TemporaryFolder();
        var done = await RunningProgram.RunAsync(folder.Path, Benchmarks, [.. arguments, "--data", ".", "--json"]);
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
        return Read(Assert.Single(done.Succeeded()));
    }

    private static JsonElement Read(string line) => JsonDocument.Parse(line).RootElement;

    private static (int Callers, string? At) Run(JsonElement result) =>
        (result.GetProperty("callers").GetInt32(), result.GetProperty("at").GetString());
}
