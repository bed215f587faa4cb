using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests that invalid input produces one clear error and does not affect other members or clients.</summary>
public sealed class BadInputTests(SharedMember shared)
{
    private const string ClusterMismatchMessage = "belongs to cluster";

    /// <remarks>The errors that need only the parser are tested in <c>Ordo.Cli.Tests</c>.</remarks>
    [Theory]
    [Part(TestPart.Variants)]
    [Kind(TestKind.Deterministic)]
    [InlineData("no 'ordo nxt'", "nxt")]
    [InlineData("host:port", "next", "invoices", "--server", "nowhere")]
    [InlineData("is a directory", "serve", "--config", "/")]
    [InlineData("needs --yes. Nothing was deleted", "seq", "rm", "invoices")]
    [InlineData("Unexpected argument 'now'", "consumer", "fetch", "news", "mailer", "now")]
    [InlineData("--last cannot be combined with --oldest", "topic", "read", "news", "--last", "1", "--oldest")]
    [InlineData("not 'yesterday'", "topic", "read", "news", "--since", "yesterday")]
    [InlineData("--topic-id requires --offset", "topic", "read", "news", "--topic-id", "1")]
    [InlineData("Invalid header 'tenant'", "topic", "publish", "news", "text", "--header", "tenant")]
    [InlineData("specify --offset", "consumer", "update", "news", "mailer")]
    [InlineData("missing", "lock", "delete-reservations")]
    [InlineData("--wait cannot be combined with --no-wait", "lock", "job", "--wait", "1s", "--no-wait", "--", "true")]
    [InlineData("the command is missing", "lock", "job")]
    [InlineData("The name of the lock", "lock", "--", "echo", "hello")]
    [InlineData("Unexpected argument 'now'", "lock", "job", "now", "--", "true")]
    [InlineData("DATA or --file", "tree", "set", "/app", "text", "--file", "data")]
    [InlineData("needs --yes", "tree", "rm", "/app", "--recursive")]
    [InlineData("--host must be a name or an address, without a port, not ''", "certs", "create", "--host", "")]
    [InlineData("--host must be a name or an address, without a port, not 'a b'", "certs", "create", "--host", "a b")]
    [InlineData("host:port", "bench", "next", "--server", "nowhere")]
    [InlineData("Omit --step", "seq", "create", "a", "--format", "{id}", "--step", "2")]
    [InlineData("year, quarter, month, week or day", "seq", "create", "a", "--format", "{id}", "--period", "hour")]
    [InlineData("Add --date", "next", "a", "--series", "A")]
    [InlineData("--period requires --format", "seq", "create", "a", "--period", "year")]
    [InlineData("must be a date", "seq", "register", "a", "--from-date", "soon")]
    public async Task Invalid_arguments_report_one_error_and_exit_with_code_2(
        string expectedError,
        params string[] arguments
    )
    {
        using var folder = new TemporaryFolder();
        (await TestChildProcess.RunOrdoAsync(folder.Path, arguments)).AssertFailedWithOneErrorLine(
            2,
            "ordo: ",
            expectedError
        );
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
    }

    [Fact]
    [Kind(TestKind.Deterministic)]
    public async Task Invalid_ORDO_SERVER_reports_one_error()
    {
        var environment = new Dictionary<string, string> { ["ORDO_SERVER"] = "nowhere" };
        var next = await TestChildProcess.RunAsync(
            Path.GetTempPath(),
            Repository.OrdoExecutablePath,
            ["next", "invoices"],
            environment
        );
        next.AssertFailedWithOneErrorLine(2, "ORDO_SERVER", "host:port", "'nowhere'");
    }

    [Fact]
    [Kind(TestKind.Deterministic)]
    public async Task Wal_command_reports_a_path_without_a_log()
    {
        using var folder = new TemporaryFolder();
        (await TestChildProcess.RunOrdoAsync(folder.Path, "wal", "nowhere")).AssertFailedWithOneErrorLine(
            1,
            "no 'nowhere'",
            "ordo-data/member-1"
        );
        (await TestChildProcess.RunOrdoAsync(folder.Path, "wal", ".")).AssertFailedWithOneErrorLine(1, "no log in '.'");
    }

    [Fact]
    public async Task Deleting_a_sequence_in_a_terminal_requires_retyping_its_name()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        var server = cluster.GetMemberClient(1).ApiAddress;
        await cluster.RunOrdoAndGetOutputAsync("next", sequence);
        var mismatched = await DeleteInTerminalAsync("other\n");
        Assert.Contains(mismatched.OutputLines, line => line.Contains("nothing was changed", StringComparison.Ordinal));
        Assert.Equal(["2"], await cluster.RunOrdoAndGetOutputAsync("next", sequence));
        var confirmed = await DeleteInTerminalAsync($"{sequence}\n");
        Assert.Equal((1, 0), (mismatched.ExitCode, confirmed.ExitCode));
        (await cluster.RunOrdoAsync("next", sequence)).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "was deleted",
            "start 3"
        );

        Task<ProcessResult> DeleteInTerminalAsync(string input) =>
            TestChildProcess.RunAsync(
                Path.GetTempPath(),
                "script",
                ["-qec", $"'{Repository.OrdoExecutablePath}' seq rm {sequence} --server {server}", "/dev/null"],
                input: input
            );
    }

    [Fact]
    public async Task Command_suggests_ordo_up_when_no_cluster_is_running()
    {
        var port = TestPortAllocator.AllocateTcp();
        var next = await TestChildProcess.RunOrdoAsync(
            Path.GetTempPath(),
            "next",
            "invoices",
            "--server",
            $"127.0.0.1:{port}"
        );
        next.AssertFailedWithOneErrorLine(ExitCodes.Unavailable, $"127.0.0.1:{port}", "ordo up");
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Rejected_request_prints_the_server_message_and_exits_with_code_3()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        (await cluster.RunOrdoAsync("seq", "show", "nothing")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "no sequence 'nothing'"
        );
        Assert.Equal(
            ["created tickets"],
            await cluster.RunOrdoAndGetOutputAsync("seq", "create", "tickets", "--start", "100", "--step", "10")
        );
        Assert.Equal(
            ["exists tickets"],
            await cluster.RunOrdoAndGetOutputAsync("seq", "create", "tickets", "--start", "100", "--step", "10")
        );
        (await cluster.RunOrdoAsync("seq", "create", "tickets", "--start", "1")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "exists with start 100"
        );
        Assert.Equal(["100", "110", "120"], await cluster.RunOrdoAndGetOutputAsync("next", "tickets", "--count", "3"));
        var output = await cluster.RunOrdoAndGetOutputAsync(
            "seq",
            "show",
            "tickets",
            "--read-level=local",
            "--server",
            cluster.GetMemberClient(1).ApiAddress
        );
        Assert.Contains("last ID: 120", output);
        Assert.Matches(
            "^name     last  step  state   last used\ntickets  120   10    active  [-0-9]+T..:00Z$",
            string.Join('\n', await cluster.RunOrdoAndGetOutputAsync("seq", "ls"))
        );
        Assert.Equal(
            ["tickets keeps new idempotency keys for 36h"],
            await cluster.RunOrdoAndGetOutputAsync("seq", "set", "tickets", "--key-retention", "36h")
        );
        Assert.Contains("key retention: 36h", await cluster.RunOrdoAndGetOutputAsync("seq", "show", "tickets"));
        Assert.Equal(["deleted tickets"], await cluster.RunOrdoAndGetOutputAsync("seq", "rm", "tickets", "--yes"));
        (await cluster.RunOrdoAsync("seq", "rm", "tickets", "--yes")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "no sequence 'tickets'"
        );
        (await cluster.RunOrdoAsync("next", "tickets")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "was deleted",
            "start 130"
        );
        (await cluster.RunOrdoAsync("seq", "create", "tickets")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "start 130"
        );
        Assert.Equal(
            ["purged tickets"],
            await cluster.RunOrdoAndGetOutputAsync("seq", "delete", "tickets", "--purge", "--yes")
        );
        Assert.Equal(["created tickets"], await cluster.RunOrdoAndGetOutputAsync("seq", "create", "tickets"));
    }

    [Fact]
    [Kind(TestKind.Deterministic)]
    public async Task Up_fails_before_starting_anything_if_a_port_is_in_use()
    {
        using var folder = new TemporaryFolder();
        var basePort = MemberPorts.AllocateBasePort(3);
        using var listener = new TcpListener(IPAddress.Loopback, basePort + 20);
        listener.Start();
        var up = await TestChildProcess.RunOrdoAsync(folder.Path, "up", "--base-port", $"{basePort}");
        up.AssertFailedWithOneErrorLine(1, $"127.0.0.1:{basePort + 20} is taken");
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
    }

    [Theory]
    [Kind(TestKind.Deterministic)]
    [InlineData("page")]
    [InlineData("/proc/ordo")]
    public async Task Unwritable_data_directory_reports_one_error(string data)
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "page"), "text", TestContext.Current.CancellationToken);
        var up = await TestChildProcess.RunOrdoAsync(
            folder.Path,
            "up",
            "--data",
            data,
            "--base-port",
            $"{MemberPorts.AllocateBasePort(3)}"
        );
        up.AssertFailedWithOneErrorLine(1, $"'{data}' cannot hold the data", "Set --data to a writable directory");
    }

    [Theory]
    [Kind(TestKind.Deterministic)]
    [InlineData("ca.pem", "ca.key")]
    [InlineData("ca.key", "ca.pem")]
    public async Task Certs_does_not_overwrite_an_incomplete_CA(string present, string missing)
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, present);
        await File.WriteAllTextAsync(file, "original", TestContext.Current.CancellationToken);
        var certs = await TestChildProcess.RunOrdoAsync(folder.Path, "certs", "create", "--out", ".");
        certs.AssertFailedWithOneErrorLine(1, $"{missing}' is missing");
        Assert.Equal("original", await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Second_up_on_the_same_data_fails_and_the_first_keeps_running()
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        (await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, "up")).AssertFailedWithOneErrorLine(1, "in use");
        var member = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--config",
            "ordo-data/ordo.json",
            "--member",
            "1"
        );
        member.AssertFailedWithOneErrorLine(1, "in use");
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(sequence)).FirstIssuedId);
    }

    [Fact]
    public async Task Members_survive_random_bytes_on_every_port()
    {
        var random = new Random(TestSeed.Get());
        await using var cluster = await OrdoUpCluster.StartAsync();
        foreach (var member in cluster.MemberClients)
        {
            foreach (var port in new[] { member.ApiPort, member.PeerPort })
            {
                foreach (var length in new[] { 0, 1, 7, 8, 9, 100, 10_000 })
                {
                    var garbage = new byte[length];
                    random.NextBytes(garbage);
                    await SendRawAndReadUntilClosedAsync(port, garbage, shutdownSend: true);
                }
            }
        }

        Assert.Equal(1, (await cluster.GetMemberClient(2).NextIdsAsync("invoices")).FirstIssuedId);
        foreach (var member in cluster.MemberClients)
        {
            await Eventually.TrueAsync($"member {member.MemberId} is ready", member.IsReadyAsync);
        }
    }

    [Fact]
    public async Task Peer_from_another_cluster_is_rejected_and_logged()
    {
        await using var cluster = await OrdoUpCluster.StartAsync();
        var directoryIds = cluster.MemberClients.ToDictionary(
            member => new MemberId(member.MemberId),
            _ => Guid.NewGuid()
        );
        var (from, to) = (new MemberId(2), new MemberId(1));
        var handshake = new ByteWriter();
        HandshakeCodec.Write(
            handshake,
            new Handshake(
                from,
                to,
                directoryIds[from],
                ClusterConfiguration.CreateInitial(Guid.NewGuid(), directoryIds)
            )
        );

        var response = new ReadOnlySequence<byte>(
            await SendRawAndReadUntilClosedAsync(
                cluster.GetMemberClient(1).PeerPort,
                handshake.WrittenSpan.ToArray(),
                shutdownSend: false
            )
        );
        Assert.Equal(FrameReadStatus.Complete, PeerFrameCodec.TryRead(ref response, out _));
        Assert.True(response.IsEmpty, "The member must close the connection after the handshake.");
        await Eventually.TrueAsync("the rejection is logged", () =>
            cluster.OrdoUpProcess.ErrorLines.Any(IsClusterMismatchLogLine)
        );
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Member_with_the_directory_of_another_cluster_cannot_join()
    {
        await using var otherCluster = await OrdoServeCluster.StartAsync(3);
        await otherCluster.KillMemberAsync(2);
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        await cluster.KillMemberAsync(2);
        Directory.Delete(cluster.GetDataDirectory(2), recursive: true);
        Directory.Move(otherCluster.GetDataDirectory(2), cluster.GetDataDirectory(2));

        cluster.StartMember(2);
        await cluster.WaitForLeaderIdAsync();
        await Eventually.TrueAsync("member 2 logs the cluster mismatch", () =>
            cluster.GetMemberStderrLines(2).Any(IsClusterMismatchLogLine)
        );
        Assert.False(await cluster.GetMemberClient(2).IsReadyAsync());
        Assert.Equal(1, (await cluster.GetMemberClient(3).NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Voter_with_an_emptied_directory_neither_votes_nor_acknowledges()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes");
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
        await cluster.OrdoUpProcess.TerminateAndWaitAsync();
        Directory.Delete(Path.Combine(cluster.WorkingDirectory, "ordo-data", "member-3"), recursive: true);

        await cluster.RestartAsync(membersToAwait: [1, 2]);
        Assert.Equal(2, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
        await Eventually.TrueAsync("member 3 reports its empty directory", async () =>
        {
            var readiness = await cluster.GetMemberClient(3).TrySendAsync(HttpMethod.Get, "health/ready");
            Assert.NotEqual(HttpStatusCode.OK, readiness?.StatusCode);
            return readiness is { StatusCode: HttpStatusCode.ServiceUnavailable }
                && readiness.Body.Contains("directory", StringComparison.Ordinal);
        });

        // Killing one more member loses the quorum, because the member with the empty directory does not count.
        cluster.KillMember(2);
        Assert.True((await cluster.GetMemberClient(1).NextIdsAsync("invoices")).IsRetryable);
    }

    private static bool IsClusterMismatchLogLine(string line) =>
        line.Contains(ClusterMismatchMessage, StringComparison.Ordinal);

    /// <summary>
    /// Sends bytes to a port and optionally shuts down the sending side. Returns all bytes received until the server
    /// closes the connection.
    /// </summary>
    private static async Task<byte[]> SendRawAndReadUntilClosedAsync(int port, byte[] bytes, bool shutdownSend)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
        var stream = client.GetStream();
        var received = new MemoryStream();
        try
        {
            await stream.WriteAsync(bytes, TestContext.Current.CancellationToken);
            if (shutdownSend)
            {
                client.Client.Shutdown(SocketShutdown.Send);
            }

            await stream.CopyToAsync(received, TestContext.Current.CancellationToken);
        }
        catch (IOException)
        {
            // A reset is one way for the member to close the connection, so return the bytes received so far.
        }

        return received.ToArray();
    }
}
