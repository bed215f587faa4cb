using System.Text.Json;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the shutdown of <c>ordo up</c> and <c>ordo serve</c>.</summary>
[Part(TestPart.Variants)]
public sealed class ShutdownTests
{
    [Theory]
    [InlineData()]
    [InlineData("--processes")]
    [InlineData("--processes", "--restart")]
    public async Task Shutdown_frees_the_ports(params string[] options)
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, options);
        await cluster.GetMemberClient(2).NextIdsAsync("invoices", count: 7);

        Assert.Equal(0, await cluster.OrdoUpProcess.TerminateAndWaitAsync());

        Assert.True(MemberPorts.AreFree(cluster.MemberClients), "A member's port is still in use.");
        Assert.DoesNotContain(cluster.OrdoUpProcess.OutputLines, line =>
            line.Contains("\"ended\"", StringComparison.Ordinal)
        );
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Leader_and_followers_log_no_failure_when_they_stop()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3);
        await using var watch = TestChildProcess.StartOrdo(
            cluster.WorkingDirectory,
            ["lock", "watch", "job", "--json", "--server", cluster.GetMemberClient(1).ApiAddress]
        );
        await watch.WaitForOutputLineAsync(_ => true);

        Assert.Equal(0, await cluster.OrdoUpProcess.TerminateAndWaitAsync());

        var shutdownLog = cluster.OrdoUpProcess.ErrorLines.SkipWhile(line =>
            !line.StartsWith("ordo: stopping", StringComparison.Ordinal)
        );
        Assert.NotEmpty(shutdownLog);
        Assert.All(shutdownLog, line => Assert.DoesNotMatch("warn:|fail|Exception|aborted|canceled|lost", line));
    }

    [Fact]
    public async Task Member_shuts_down_gracefully_on_SIGHUP()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var process = cluster.GetMemberProcess(1);
        var api = cluster.GetMemberClient(1);
        await Eventually.TrueAsync("the member logs its address", () =>
            process.ErrorLines.Any(line =>
                line.Contains($"listens at {api.ApiAddress} (API)", StringComparison.Ordinal)
            )
        );
        UnixProcess.SendHangUpSignal(process.ProcessId);
        Assert.Equal(0, await process.WaitForExitAsync());
    }

    [Fact]
    public async Task Serve_prints_its_address_and_configuration_as_JSON()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        await cluster.KillMemberAsync(1);
        string[] serveArguments =
        [
            "serve",
            "--config",
            Path.Combine(cluster.WorkingDirectory, "ordo.json"),
            "--member",
            "1",
            "--json",
        ];
        var output = (
            await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, [.. serveArguments, "--print-config"])
        ).AssertSuccess();
        var deadline = JsonDocument
            .Parse(Assert.Single(output))
            .RootElement.EnumerateArray()
            .Single(value => value.GetProperty("key").GetString() == "requests:deadline");
        Assert.Equal(
            ("5s", "default"),
            (deadline.GetProperty("value").GetString(), deadline.GetProperty("origin").GetString())
        );

        await using var process = TestChildProcess.StartOrdo(cluster.WorkingDirectory, serveArguments);
        await Eventually.TrueAsync("the member prints its address", () => process.OutputLines.Count > 0);
        Assert.Equal(
            cluster.GetMemberClient(1).ApiAddress,
            JsonDocument.Parse(process.OutputLines[0]).RootElement.GetProperty("api").GetString()
        );
    }

    [Fact]
    public async Task Members_exit_when_up_is_killed()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1, "--processes");
        UnixProcess.Kill(cluster.OrdoUpProcess.ProcessId);
        await Eventually.TrueAsync("all ports are free", () => MemberPorts.AreFree(cluster.MemberClients));
    }

    [Fact]
    public async Task Killed_member_restarts_with_the_command_that_up_prints()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes");
        var killedMember = await cluster.WaitForLeaderIdAsync();
        cluster.KillMember(killedMember);
        var restartCommand = await cluster.WaitForPrintedRestartCommandAsync(killedMember);
        await cluster.WaitForLeaderIdAsync();
        Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync("next", "invoices"));

        await using var restarted = TestChildProcess.Start(
            cluster.WorkingDirectory,
            "/bin/sh",
            ["-c", $"exec {restartCommand}"]
        );
        await Eventually.TrueAsync(
            $"member {killedMember} is ready",
            cluster.GetMemberClient(killedMember).IsReadyAsync
        );
        Assert.Equal(2, (await cluster.GetMemberClient(killedMember).NextIdsAsync("invoices")).FirstIssuedId);
    }
}
