using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>Tests the commands as processes, including against an independent Python client and server.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class TransferCommandTests : IDisposable
{
    private const string ReceiverReadyLine = "Server is ready to recieve messages";

    private readonly TemporaryFolder _sourceFolder = new();
    private readonly TemporaryFolder _destinationFolder = new();

    public void Dispose()
    {
        _sourceFolder.Dispose();
        _destinationFolder.Dispose();
    }

    [Fact]
    public async Task Serves_the_Python_client_and_prints_the_specified_output()
    {
        var port = AllocatePort();
        await using var receiver = await StartReceiverAsync(port);
        foreach (var size in new[] { 0, 1, 1015, 1016, 1017, 5000, 300_000 })
        {
            await SendFileWithPythonClientAsync(port, CreateRandomFile($"{size}", size), $"f{size}");
            Assert.Equal(
                File.ReadAllBytes(_sourceFolder[$"{size}"]),
                File.ReadAllBytes(_destinationFolder[$"f{size}"])
            );
        }

        File.WriteAllText(_sourceFolder["bars"], string.Concat(Enumerable.Repeat(" | ", 3000)));
        await SendFileWithPythonClientAsync(port, _sourceFolder["bars"], "a | b");
        await SendFileWithPythonClientAsync(port, _sourceFolder["bars"], "a | b");
        Assert.Equal(File.ReadAllText(_sourceFolder["bars"]), File.ReadAllText(_destinationFolder["a | b.1"]));

        Assert.Equal(0, await receiver.InterruptAndWaitAsync());
        var output = receiver.OutputLines;
        Assert.Equal(ReceiverReadyLine, output[0]);
        Assert.Matches(@"^starting message was recieved from client: \('127\.0\.0\.1', \d+\)$", output[1]);
        Assert.Equal(["File name is: f0", " Total size is: 0"], output.Skip(2).Take(2));
        Assert.StartsWith("File download complete", output[4], StringComparison.Ordinal);
        Assert.Contains("Size of the data sent until now: 1016, file_size = 5000", output);
        Assert.Contains("Stored the file as 'a | b.1' because 'a | b' already exists.", output);
    }

    [Fact]
    public async Task Serves_ten_Python_clients_in_parallel()
    {
        var port = AllocatePort();
        await using var receiver = await StartReceiverAsync(port);
        var names = Enumerable.Range(0, 10).Select(client => $"f{client}").ToList();

        await Task.WhenAll(
            names.Select(name =>
                SendFileWithPythonClientAsync(port, CreateRandomFile(name, name == "f0" ? 10_000_000 : 200_000), name)
            )
        );

        Assert.All(names, name =>
            Assert.True(
                File.ReadAllBytes(_sourceFolder[name])
                    .AsSpan()
                    .SequenceEqual(File.ReadAllBytes(_destinationFolder[name])),
                name
            )
        );
    }

    [Fact]
    public async Task Acknowledges_a_duplicate_last_message_until_the_session_expires()
    {
        var port = AllocatePort();
        await using var receiver = await StartReceiverAsync(port);
        using var client = new UdpClient("127.0.0.1", int.Parse(port, CultureInfo.InvariantCulture));

        // The receiver's session can expire if the machine stalls. In that case, retry with another file.
        var attempt = 0;
        await Eventually.TrueAsync("a duplicate is acknowledged", async () =>
            await TrySendAndAwaitResponseAsync(client, $"s | 0 | f{attempt++} | 1")
            && await TrySendAndAwaitResponseAsync(client, "d | 1 | x")
            && await TrySendAndAwaitResponseAsync(client, "d | 1 | x")
        );
        await Eventually.TrueAsync("the session has expired", async () =>
            !await TrySendAndAwaitResponseAsync(client, "d | 1 | x")
        );

        await receiver.WaitForOutputLineAsync(line => line == "Received duplicate");
    }

    [Fact]
    public async Task Sends_files_to_the_Python_server()
    {
        var port = AllocatePort();
        await using var server = TransferProcessLauncher.StartPythonPeer("server", port, _destinationFolder.Path);
        await server.WaitForOutputLineAsync(line => line == "ready");
        foreach (var size in new[] { 0, 1, 5000 })
        {
            await using var sender = TransferProcessLauncher.StartTransferCommand(
                "send",
                $"127.0.0.1:{port}",
                CreateRandomFile($"{size}", size),
                $"f{size}"
            );
            var (exitCode, output, errors) = await sender.WaitForResultAsync();
            Assert.Empty(errors);
            Assert.Equal(0, exitCode);
            Assert.Equal(
                [
                    "Client starting...",
                    "Start message was sent to the server",
                    "a | 1 | 1024",
                    "Sending the file now... ",
                ],
                output.Where(line => !line.StartsWith("Timeout happend", StringComparison.Ordinal)).Distinct().Take(4)
            );
            Assert.Equal("File transmitted successfuly", output[^1]);
            Assert.Equal(
                File.ReadAllBytes(_sourceFolder[$"{size}"]),
                File.ReadAllBytes(_destinationFolder[$"f{size}"])
            );
        }
    }

    [Fact]
    public async Task Client_that_dies_midway_leaves_no_file()
    {
        var port = AllocatePort();
        await using var receiver = await StartReceiverAsync(port);
        using (var client = new UdpClient("127.0.0.1", int.Parse(port, CultureInfo.InvariantCulture)))
        {
            while (
                !await TrySendAndAwaitResponseAsync(client, "s | 0 | a | 5000")
                || !await TrySendAndAwaitResponseAsync(client, "d | 1 | x")
            )
            {
                // The session expires if the machine stalls for three seconds, so start again.
            }
        }

        await receiver.WaitForOutputLineAsync(line =>
            line.StartsWith(
                "Client was inactive for 3s, the session will be deleted ('127.0.0.1', ",
                StringComparison.Ordinal
            )
        );
        Assert.Equal(0, await receiver.InterruptAndWaitAsync());
        Assert.Empty(_destinationFolder.FileAndFolderNames);
    }

    private static async Task<bool> TrySendAndAwaitResponseAsync(UdpClient client, string message)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(2));
        await client.SendAsync(Encoding.ASCII.GetBytes(message), timeout.Token);
        try
        {
            await client.ReceiveAsync(timeout.Token);
            return true;
        }
        catch (OperationCanceledException) when (!TestContext.Current.CancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    [Fact]
    public async Task Exceeding_the_file_size_limit_fails_only_that_stop_and_wait_upload()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs ulimit");
        var port = AllocatePort();

        // ulimit simulates a file system's size limit. SIGXFSZ is ignored, so that an oversized write fails instead of
        // killing the process. .NET's write-xor-execute protection is disabled, because it maps a file that exceeds the
        // limit.
        await using var receiver = TestChildProcess.StartShellCommand(
            _sourceFolder.Path,
            $"trap '' XFSZ; ulimit -f 2048; DOTNET_EnableWriteXorExecute=0 exec ./ordo transfer receive {port} --dir '{_destinationFolder.Path}' --classic"
        );
        await receiver.WaitForOutputLineAsync(line => line == ReceiverReadyLine);
        await using (
            var largeSender = TransferProcessLauncher.StartTransferCommand(
                "send",
                $"127.0.0.1:{port}",
                CreateRandomFile("large", 3_000_000),
                "--classic"
            )
        )
        {
            Assert.Contains(
                "'large' from 127.0.0.1:",
                await receiver.WaitForErrorLineAsync(line =>
                    line.Contains("Failed to store", StringComparison.Ordinal)
                ),
                StringComparison.Ordinal
            );
        }

        await using var smallSender = TransferProcessLauncher.StartTransferCommand(
            "send",
            $"127.0.0.1:{port}",
            CreateRandomFile("small", 10_000),
            "--classic"
        );
        Assert.Equal(0, (await smallSender.WaitForResultAsync()).ExitCode);
        Assert.Equal(["small"], _destinationFolder.FileAndFolderNames);
    }

    [Fact]
    public async Task Exceeding_the_file_size_limit_fails_only_that_fast_mode_file()
    {
        // ulimit simulates a file system's size limit. SIGXFSZ is ignored, so that an oversized write fails instead of
        // killing the process. .NET's write-xor-execute protection is disabled, because it maps a file that exceeds the
        // limit.
        var port = AllocatePort();
        await using var receiver = TestChildProcess.StartShellCommand(
            _destinationFolder.Path,
            $"trap '' XFSZ && ulimit -f 2048 && DOTNET_EnableWriteXorExecute=0 exec ./ordo transfer receive {port} --dir ."
        );
        await receiver.WaitForOutputLineAsync(line => line == ReceiverReadyLine);
        await using var sender = TransferProcessLauncher.StartTransferCommand(
            "send",
            $"127.0.0.1:{port}",
            "--all",
            CreateRandomFile("large", 5_000_000),
            CreateRandomFile("small", 10)
        );
        var (exitCode, output, errors) = await sender.WaitForResultAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains("the file cannot be written", Assert.Single(errors), StringComparison.Ordinal);
        Assert.Contains("'small'", output[^1], StringComparison.Ordinal);
        Assert.Equal(File.ReadAllBytes(_sourceFolder["small"]), File.ReadAllBytes(_destinationFolder["small"]));
    }

    [Fact]
    public async Task Sender_fails_after_five_attempts_without_a_response()
    {
        await using var sender = TransferProcessLauncher.StartTransferCommand(
            "send",
            $"127.0.0.1:{AllocatePort()}",
            CreateRandomFile("a", 10)
        );
        var (exitCode, output, errors) = await sender.WaitForResultAsync();
        Assert.Equal(1, exitCode);
        Assert.Equal(5, output.Count(line => line == "Start message was sent to the server"));
        Assert.Equal(4, output.Count(line => line == "Timeout happend. I will retry to connect again..."));
        Assert.Equal("Server is malfunctioning, this program will be terminated.", output[^1]);
        Assert.Contains("did not respond", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Json_option_prints_only_json()
    {
        var port = AllocatePort();
        await using var receiver = TransferProcessLauncher.StartTransferCommand(
            "receive",
            port,
            "--dir",
            _destinationFolder.Path,
            "--classic",
            "--json"
        );
        await receiver.WaitForErrorLineAsync(line => line.Contains("Ctrl-C to stop", StringComparison.Ordinal));
        await using var sender = TransferProcessLauncher.StartTransferCommand(
            "send",
            $"127.0.0.1:{port}",
            "--all",
            CreateRandomFile("a", 10),
            CreateRandomFile("b", 0),
            "--classic",
            "--json"
        );
        var (exitCode, output, _) = await sender.WaitForResultAsync();
        Assert.Equal(0, exitCode);
        Assert.All(output, line => Assert.Contains("\"mode\":\"classic\"", line, StringComparison.Ordinal));
        Assert.Equal(2, output.Count);
        await receiver.WaitForOutputLineAsync(line =>
            line.Contains("\"event\":\"stored\",\"name\":\"b\"", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Json_output_has_one_line_per_file_whether_stored_or_failed()
    {
        var port = AllocatePort();
        await using var receiver = TransferProcessLauncher.StartTransferCommand(
            "receive",
            port,
            "--dir",
            _destinationFolder.Path,
            "--max-size",
            "99",
            "--json"
        );
        await receiver.WaitForErrorLineAsync(line => line.Contains("Ctrl-C to stop", StringComparison.Ordinal));
        await using var sender = TransferProcessLauncher.StartTransferCommand(
            "send",
            $"127.0.0.1:{port}",
            "--all",
            CreateRandomFile("small", 99),
            CreateRandomFile("large", 100),
            CreateRandomFile(@"back\slash", 1),
            "--json"
        );
        var (exitCode, output, errors) = await sender.WaitForResultAsync();
        Assert.Equal(1, exitCode);
        Assert.Equal(3, output.Count);
        Assert.Contains(output, line => line.Contains("\"name\":\"small\",\"size\":99,", StringComparison.Ordinal));
        Assert.Contains(output, line => line.Contains("\"name\":\"back/slash\",\"size\":1,", StringComparison.Ordinal));
        Assert.Contains(output, line => line.Contains("\"name\":\"large\",\"error\":", StringComparison.Ordinal));
        Assert.Contains("99", Assert.Single(errors), StringComparison.Ordinal);
        await receiver.WaitForOutputLineAsync(line =>
            line.Contains("\"event\":\"rejected\",\"name\":\"large\"", StringComparison.Ordinal)
        );

        await using var senderWithoutReceiver = TransferProcessLauncher.StartTransferCommand(
            "send",
            $"127.0.0.1:{AllocatePort()}",
            _sourceFolder["small"],
            "--json"
        );
        (exitCode, output, errors) = await senderWithoutReceiver.WaitForResultAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains("did not respond", Assert.Single(errors), StringComparison.Ordinal);
        Assert.Contains("\"name\":\"small\",\"error\":", Assert.Single(output), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_invocations_print_one_error_line()
    {
        using var occupiedSocket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var port = AllocatePort();
        occupiedSocket.Bind(new IPEndPoint(IPAddress.Loopback, int.Parse(port, CultureInfo.InvariantCulture)));
        File.WriteAllText(_sourceFolder["file"], "");
        await AssertCommandFailsAsync(1, "is taken", "receive", port);
        await AssertCommandFailsAsync(
            1,
            "Cannot create or open the directory",
            "receive",
            AllocatePort(),
            "--dir",
            _sourceFolder["file/inbox"]
        );
        await AssertCommandFailsAsync(1, "File not found: 'missing'", "send", "127.0.0.1:9", "missing");
        Directory.CreateDirectory(_sourceFolder["empty"]);
        await AssertCommandFailsAsync(1, "contains no files", "send", "127.0.0.1:9", _sourceFolder["empty"]);
        await AssertCommandFailsAsync(2, "--dir must not be empty", "receive", AllocatePort(), "--dir", "");
        await AssertCommandFailsAsync(2, "would send to itself", "relay", port, $"127.0.0.1:{port}");
        await AssertCommandFailsAsync(2, "Use --all to send several files", "send", "127.0.0.1:9", "a", "b", "c");
        await AssertCommandFailsAsync(
            2,
            "the names '.' and '..' are not allowed",
            "send",
            "127.0.0.1:9",
            _sourceFolder["file"],
            ".."
        );
        await AssertCommandFailsAsync(2, "see ", "send", "127.0.0.1", "a");
        await AssertCommandFailsAsync(2, "see ", "receive", "70000");
    }

    private static async Task AssertCommandFailsAsync(
        int expectedExitCode,
        string expectedError,
        params string[] arguments
    )
    {
        await using var process = TransferProcessLauncher.StartTransferCommand(arguments);
        var (exitCode, output, errors) = await process.WaitForResultAsync();
        Assert.Equal((expectedExitCode, 0), (exitCode, output.Count));
        Assert.Contains(expectedError, Assert.Single(errors), StringComparison.Ordinal);
    }

    private static string AllocatePort() => $"{TestPortAllocator.AllocateUdp()}";

    private static async Task SendFileWithPythonClientAsync(string port, string path, string name)
    {
        await using var client = TransferProcessLauncher.StartPythonPeer("client", $"127.0.0.1:{port}", path, name);
        var (exitCode, output, errors) = await client.WaitForResultAsync();
        Assert.True(exitCode == 0, string.Join('\n', errors));
        Assert.Equal("sent", Assert.Single(output));
    }

    private async Task<TestChildProcess> StartReceiverAsync(string port)
    {
        var receiver = TransferProcessLauncher.StartTransferCommand("receive", port, "--dir", _destinationFolder.Path);
        await receiver.WaitForOutputLineAsync(line => line == ReceiverReadyLine);
        return receiver;
    }

    private string CreateRandomFile(string name, int size)
    {
        File.WriteAllBytes(_sourceFolder[name], RandomNumberGenerator.GetBytes(size));
        return _sourceFolder[name];
    }
}
