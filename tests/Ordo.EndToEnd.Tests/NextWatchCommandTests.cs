using System.Text.Json;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests <c>ordo next --watch</c>, which requests IDs continuously.</summary>
public sealed class NextWatchCommandTests(SharedMember shared)
{
    [Fact]
    public async Task Prints_one_ID_per_line_until_stopped_and_then_a_summary()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await using var watch = StartNextWatchProcess(cluster, sequence, "--interval", "0");
        await watch.WaitForOutputLineAsync(line => line == "100");
        Assert.Equal(0, await watch.TerminateAndWaitAsync());

        Assert.Equal(Enumerable.Range(1, watch.OutputLines.Count).Select(id => $"{id}"), watch.OutputLines);
        Assert.Equal($"ordo: created the sequence '{sequence}', which did not exist", watch.ErrorLines[0]);
        var summary = Assert.Single(watch.ErrorLines.Skip(1));
        Assert.StartsWith($"ordo: {watch.OutputLines.Count} IDs in ", summary, StringComparison.Ordinal);

        // When the command is stopped, it waits one second for the request in flight. If no response arrives, it
        // reports the outcome as unknown.
        var unknownOutcomes = summary.Contains("1 unknown", StringComparison.Ordinal) ? 1 : 0;
        var next = (await cluster.GetMemberClient(1).NextIdsAsync(sequence)).FirstIssuedId;
        Assert.InRange(next, watch.OutputLines.Count + 1, watch.OutputLines.Count + 1 + unknownOutcomes);
    }

    [Fact]
    [Part(TestPart.Variants)]
    [Kind(TestKind.Exclusive)]
    public async Task Fails_over_to_another_member_and_reports_it_in_JSON()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes");
        await using var watch = StartNextWatchProcess(cluster, "invoices", "--interval", "0", "--json");
        await Eventually.TrueAsync("the command has printed an ID", () => watch.OutputLines.Count > 0);
        var member = ParseJson(watch.OutputLines[0]).GetProperty("member").GetString();
        cluster.KillMember(cluster.MemberClients.Single(candidate => candidate.ApiAddress == member).MemberId);
        await Eventually.TrueAsync("another member issues IDs", () =>
            ParseJson(watch.OutputLines[^1]).GetProperty("member").GetString() != member
        );
        Assert.Equal(0, await watch.TerminateAndWaitAsync());

        Assert.Equal(
            Enumerable.Range(1, watch.OutputLines.Count),
            watch.OutputLines.Select(line => ParseJson(line).GetProperty("first").GetInt32())
        );
        Assert.Matches(@" [1-9][0-9]* reconnects?\b", watch.ErrorLines[^1]);
    }

    [Fact]
    public async Task Shows_a_status_line_in_a_terminal()
    {
        Prerequisite.RequirePrograms("script");
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        var commandLine =
            $"stty cols 80; exec {Repository.OrdoExecutablePath} next {sequence} --watch --interval 0.05 "
            + $"--server {cluster.GetMemberClient(1).ApiAddress}";
        await using var terminal = TestChildProcess.Start(
            cluster.WorkingDirectory,
            "/usr/bin/script",
            ["-qec", commandLine, "/dev/null"]
        );
        await terminal.WaitForOutputLineAsync(line =>
            line.Contains($"/s · last 3 · ", StringComparison.Ordinal)
            && line.Contains(cluster.GetMemberClient(1).ApiAddress, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Suggests_ordo_up_when_no_cluster_is_running()
    {
        var port = TestPortAllocator.AllocateTcp();
        (
            await TestChildProcess.RunOrdoAsync(
                Path.GetTempPath(),
                "next",
                "invoices",
                "--watch",
                "--server",
                $"127.0.0.1:{port}"
            )
        ).AssertFailedWithOneErrorLine(1, $"127.0.0.1:{port}", "ordo up");
    }

    private static TestChildProcess StartNextWatchProcess(
        OrdoUpCluster cluster,
        string sequence,
        params string[] options
    ) =>
        TestChildProcess.Start(
            cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            ["next", sequence, "--watch", .. options],
            cluster.ClientEnvironmentVariables
        );

    private static JsonElement ParseJson(string line) => JsonDocument.Parse(line).RootElement;
}
