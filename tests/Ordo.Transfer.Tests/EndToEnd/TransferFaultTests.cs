using System.Security.Cryptography;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>Transfers between real processes while the network misbehaves or one side is killed.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class TransferFaultTests : IAsyncDisposable
{
    private const string FileName = "file";
    private const string SenderTimeoutSecondsArgument = "300";

    private readonly TemporaryFolder _sourceFolder = new();
    private readonly TemporaryFolder _inboxFolder = new();
    private readonly List<TestChildProcess> _processes = [];
    private readonly string _receiverPort = $"{TestPortAllocator.AllocateUdp()}";
    private readonly string _relayPort = $"{TestPortAllocator.AllocateUdp()}";

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            await process.DisposeAsync();
        }

        _sourceFolder.Dispose();
        _inboxFolder.Dispose();
    }

    [Fact]
    public async Task A_stop_and_wait_transfer_survives_lost_duplicated_and_reordered_datagrams()
    {
        File.WriteAllBytes(_sourceFolder[FileName], RandomNumberGenerator.GetBytes(4_000));
        await StartReceiverAsync(_receiverPort);
        var proxy = TrackProcessForDisposal(
            Python.StartScript("StopAndWait/lossy_proxy.py", [], _relayPort, _receiverPort)
        );
        await proxy.WaitForOutputLineAsync(line => line == "ready");

        await AssertFileArrivesIntactAsync(StartSender(_relayPort, "--classic"));

        foreach (var fault in (string[])["drop", "duplicate", "delay"])
        {
            await proxy.WaitForOutputLineAsync(line => line == $"{fault} request");
            await proxy.WaitForOutputLineAsync(line => line == $"{fault} ack");
        }
    }

    [Fact]
    public async Task A_transfer_completes_after_the_receiver_is_killed_and_restarted()
    {
        var (receiver, relay, sender) = await StartSlowTransferAsync();

        await receiver.KillAndWaitAsync();
        await relay.KillAndWaitAsync();
        Assert.False(File.Exists(_inboxFolder[FileName]));

        // Start the new receiver on the relay's port. The sender then reaches the receiver directly, and the relay no
        // longer slows the transfer.
        await StartReceiverAsync(_relayPort);
        await AssertFileArrivesIntactAsync(sender);
    }

    [Fact]
    public async Task A_transfer_completes_after_the_sender_is_killed_and_restarted()
    {
        var (_, _, sender) = await StartSlowTransferAsync();

        await sender.KillAndWaitAsync();
        Assert.False(File.Exists(_inboxFolder[FileName]));

        await AssertFileArrivesIntactAsync(StartSender(_receiverPort, "--timeout", SenderTimeoutSecondsArgument));
    }

    /// <summary>Starts a transfer that would take 40 seconds, and waits until its first bytes are stored.</summary>
    private async Task<(
        TestChildProcess Receiver,
        TestChildProcess Relay,
        TestChildProcess Sender
    )> StartSlowTransferAsync()
    {
        File.WriteAllBytes(_sourceFolder[FileName], RandomNumberGenerator.GetBytes(40_000_000));
        var receiver = await StartReceiverAsync(_receiverPort);
        var relay = TrackProcessForDisposal(
            TransferProcessLauncher.StartTransferCommand(
                "relay",
                _relayPort,
                $"127.0.0.1:{_receiverPort}",
                "--rate",
                "1000000"
            )
        );
        await relay.WaitForErrorLineAsync(line => line.Contains("Ctrl-C to stop", StringComparison.Ordinal));
        var sender = StartSender(_relayPort, "--timeout", SenderTimeoutSecondsArgument);
        await Eventually.TrueAsync("a part of the file is stored", () =>
            new DirectoryInfo(_inboxFolder.Path).EnumerateFiles().Any(file => file.Length > 0)
        );
        return (receiver, relay, sender);
    }

    private async Task<TestChildProcess> StartReceiverAsync(string port)
    {
        var receiver = TrackProcessForDisposal(
            TransferProcessLauncher.StartTransferCommand("receive", port, "--dir", _inboxFolder.Path)
        );
        await receiver.WaitForOutputLineAsync(line => line.StartsWith("Server is ready", StringComparison.Ordinal));
        return receiver;
    }

    private TestChildProcess StartSender(string port, params string[] options) =>
        TrackProcessForDisposal(
            TransferProcessLauncher.StartTransferCommand([
                "send",
                $"127.0.0.1:{port}",
                _sourceFolder[FileName],
                .. options,
            ])
        );

    private async Task AssertFileArrivesIntactAsync(TestChildProcess sender)
    {
        (await sender.WaitForResultAsync()).AssertSuccess();
        Assert.True(
            File.ReadAllBytes(_sourceFolder[FileName]).AsSpan().SequenceEqual(File.ReadAllBytes(_inboxFolder[FileName]))
        );
    }

    private TestChildProcess TrackProcessForDisposal(TestChildProcess process)
    {
        _processes.Add(process);
        return process;
    }
}
