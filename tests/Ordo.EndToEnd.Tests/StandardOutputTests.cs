namespace Ordo.EndToEnd.Tests;

/// <summary>Tests how commands behave when their standard output cannot be written.</summary>
[Part(TestPart.Variants)]
public sealed class StandardOutputTests(SharedMember shared)
{
    [Fact]
    public async Task Command_ends_silently_when_its_output_pipe_closes()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", sequence);
        var result = await RunShellAsync(
            cluster,
            $$"""
            "$ORDO" next {{sequence}} --count 100000 | head -2
            echo "${PIPESTATUS[0]}"
            """
        );
        Assert.Equal("1", result.OutputLines[^1]);
        Assert.Empty(result.ErrorLines);
    }

    [Fact]
    public async Task Backup_reports_whether_it_was_written_when_output_fails()
    {
        var cluster = await shared.GetClusterAsync();
        var file = SharedMember.CreateUniqueName();
        var brokenPipe = await RunShellAsync(cluster, "exec 3> >(true); wait $!; \"$ORDO\" backup - >&3");
        brokenPipe.AssertFailedWithOneErrorLine(1, "No backup was written");

        var fullDevice = await RunShellAsync(cluster, $"\"$ORDO\" backup {file} > /dev/full");
        fullDevice.AssertFailedWithOneErrorLine(1, $"'{file}' was written");
    }

    [Fact]
    public async Task Short_lived_clients_cause_no_errors_in_the_member_log()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        for (var i = 0; i < 5; i++)
        {
            await cluster.RunOrdoAndGetOutputAsync("next", "default");
        }

        UnixProcess.Terminate(cluster.OrdoUpProcess.ProcessId);
        var result = await cluster.OrdoUpProcess.WaitForResultAsync();
        Assert.DoesNotContain(result.ErrorLines, line =>
            line.Contains("fail:", StringComparison.Ordinal) || line.Contains("Exception", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("next unprinted --count 100000")]
    [InlineData("seq ls")]
    [InlineData("cluster status")]
    [InlineData("next --help")]
    [InlineData("wal ordo-data/member-1")]
    public async Task Full_output_device_reports_one_error_and_a_broken_pipe_none(string command)
    {
        var cluster = await shared.GetClusterAsync();

        // Otherwise, `ordo next` reports that it created the sequence.
        await cluster.GetMemberClient(1).NextIdsAsync("unprinted");
        (await RunShellAsync(cluster, $"\"$ORDO\" {command} > /dev/full")).AssertFailedWithOneErrorLine(
            1,
            "ordo: The standard output cannot be written: No space left"
        );
        var brokenPipeResult = await RunShellAsync(cluster, $"\"$ORDO\" {command} | true; echo \"${{PIPESTATUS[0]}}\"");
        // The exit code is 0 if all output was written before the pipe closed.
        Assert.Contains(Assert.Single(brokenPipeResult.OutputLines), new[] { "0", "1" });
        Assert.Empty(brokenPipeResult.ErrorLines);
    }

    [Fact]
    public async Task Commands_redirected_to_one_file_do_not_overwrite_each_other()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        var result = await RunShellAsync(
            cluster,
            $$"""{ "$ORDO" next {{sequence}}; "$ORDO" next {{sequence}}; } > {{sequence}}; cat {{sequence}}"""
        );
        Assert.Equal(["1", "2"], result.AssertSuccess());
    }

    [Fact]
    public async Task Up_prints_hints_with_the_program_name_as_invoked()
    {
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(Path.Combine(folder.Path, "mine"), Repository.OrdoExecutablePath);
        var basePort = MemberPorts.AllocateBasePort(1);
        await using var up = TestChildProcess.Start(
            folder.Path,
            "/bin/sh",
            ["-c", $"exec ./mine up --members 1 --base-port {basePort}"]
        );
        await up.WaitForOutputLineAsync(line => line.StartsWith("  ./mine next tickets", StringComparison.Ordinal));
        Assert.Equal(0, await up.TerminateAndWaitAsync());
    }

    private static Task<ProcessResult> RunShellAsync(OrdoUpCluster cluster, string script) =>
        TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            "/bin/bash",
            ["-c", script],
            new Dictionary<string, string>(cluster.ClientEnvironmentVariables)
            {
                ["ORDO"] = Repository.OrdoExecutablePath,
            }
        );
}
