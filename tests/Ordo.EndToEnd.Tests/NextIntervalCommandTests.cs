using System.Text.Json;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests <c>ordo next --interval</c>, which requests IDs continuously.</summary>
public sealed class NextIntervalCommandTests(SharedMember shared)
{
    [Fact]
    public async Task Prints_one_ID_per_line_until_stopped_and_then_a_summary()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await using var loop = StartLoop(cluster, sequence, "--interval", "0");
        await loop.WaitForOutputLineAsync(line => line == "100");
        Assert.Equal(0, await loop.TerminateAndWaitAsync());

        Assert.Equal(Enumerable.Range(1, loop.OutputLines.Count).Select(id => $"{id}"), loop.OutputLines);
        Assert.Equal($"ordo: created the sequence '{sequence}', which did not exist", loop.ErrorLines[0]);
        var summary = Assert.Single(loop.ErrorLines.Skip(1));
        Assert.StartsWith($"ordo: {loop.OutputLines.Count} IDs in ", summary, StringComparison.Ordinal);

        // When the command is stopped, it waits one second for the request in flight. If no response arrives, it
        // reports the outcome as unknown.
        var unknownOutcomes = summary.Contains("1 unknown", StringComparison.Ordinal) ? 1 : 0;
        var next = (await cluster.GetMemberClient(1).NextIdsAsync(sequence)).FirstIssuedId;
        Assert.InRange(next, loop.OutputLines.Count + 1, loop.OutputLines.Count + 1 + unknownOutcomes);
    }

    [Fact]
    [Part(TestPart.Variants)]
    [Kind(TestKind.Exclusive)]
    public async Task Continues_without_gaps_when_members_are_killed_and_reports_the_reconnects()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes", "--restart");
        await using var loop = StartLoop(cluster, "invoices", "--interval", "0", "--json");
        await Eventually.TrueAsync("the command has printed an ID", () => loop.OutputLines.Count > 0);

        // The output does not name the member in use, so kill each one in turn.
        foreach (var member in cluster.MemberClients)
        {
            var process = cluster.GetMemberProcessId(member.MemberId);
            cluster.KillMember(member.MemberId);
            await Eventually.TrueAsync($"member {member.MemberId} is ready again", async () =>
                cluster.GetMemberProcessId(member.MemberId) != process && await member.IsReadyAsync()
            );
            var printed = loop.OutputLines.Count;
            await Eventually.TrueAsync("the command prints more IDs", () => loop.OutputLines.Count > printed);
        }

        Assert.Equal(0, await loop.TerminateAndWaitAsync());

        Assert.Equal(
            Enumerable.Range(1, loop.OutputLines.Count),
            loop.OutputLines.Select(line => ParseJson(line).GetProperty("first").GetInt32())
        );
        Assert.Matches(@" [1-9][0-9]* reconnects?\b", loop.ErrorLines[^1]);
    }

    [Fact]
    public async Task Shows_a_status_line_in_a_terminal()
    {
        Prerequisite.RequirePrograms("script");
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        var commandLine =
            $"stty cols 80; exec {Repository.OrdoExecutablePath} next {sequence} --interval 50ms "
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
                "--interval=1s",
                "--server",
                $"127.0.0.1:{port}"
            )
        ).AssertFailedWithOneErrorLine(ExitCodes.Unavailable, $"127.0.0.1:{port}", "ordo up");
    }

    private static TestChildProcess StartLoop(OrdoUpCluster cluster, string sequence, params string[] options) =>
        TestChildProcess.Start(
            cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            ["next", sequence, .. options],
            cluster.ClientEnvironmentVariables
        );

    private static JsonElement ParseJson(string line) => JsonDocument.Parse(line).RootElement;
}
