using System.Security.Cryptography;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>Transfers between real processes while the network misbehaves or one side is killed.</summary>
[Tier(TestTier.Integration)]
public sealed class TransferFaultTests : IAsyncDisposable
{
    private const string FileName = "file";
    private const string TimeoutSeconds = "300";

    private readonly TemporaryFolder _sourceFolder = new();
    private readonly TemporaryFolder _inboxFolder = new();
    private readonly List<TestProcess> _processes = [];
    private readonly string _receiverPort = $"{FreePorts.AllocateUdp()}";
    private readonly string _relayPort = $"{FreePorts.AllocateUdp()}";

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
        var proxy = TrackProcess(Python.StartScript("StopAndWait/lossy_proxy.py", [], _relayPort, _receiverPort));
        await proxy.WaitForOutputLineAsync(line => line == "ready");

        await AssertArrivesIntactAsync(StartSender(_relayPort, "--classic"));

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

        await receiver.KillAsync();
        await relay.KillAsync();
        Assert.False(File.Exists(_inboxFolder[FileName]));

        // The new receiver takes the relay's port, so that the rest arrives at full speed.
        await StartReceiverAsync(_relayPort);
        await AssertArrivesIntactAsync(sender);
    }

    [Fact]
    public async Task A_transfer_completes_after_the_sender_is_killed_and_restarted()
    {
        var (_, _, sender) = await StartSlowTransferAsync();

        await sender.KillAsync();
        Assert.False(File.Exists(_inboxFolder[FileName]));

        await AssertArrivesIntactAsync(StartSender(_receiverPort, "--timeout", TimeoutSeconds));
    }

    /// <summary>Starts a transfer that would take 40 seconds, and waits until its first bytes are stored.</summary>
    private async Task<(TestProcess Receiver, TestProcess Relay, TestProcess Sender)> StartSlowTransferAsync()
    {
        File.WriteAllBytes(_sourceFolder[FileName], RandomNumberGenerator.GetBytes(40_000_000));
        var receiver = await StartReceiverAsync(_receiverPort);
        var relay = TrackProcess(
            TransferProcess.Start("relay", _relayPort, $"127.0.0.1:{_receiverPort}", "--rate", "1000000")
        );
        await relay.WaitForErrorLineAsync(line => line.Contains("Ctrl-C ends it", StringComparison.Ordinal));
        var sender = StartSender(_relayPort, "--timeout", TimeoutSeconds);
        await Eventually.TrueAsync("a part of the file is stored", () =>
            new DirectoryInfo(_inboxFolder.Path).EnumerateFiles().Any(file => file.Length > 0)
        );
        return (receiver, relay, sender);
    }

    private async Task<TestProcess> StartReceiverAsync(string port)
    {
        var receiver = TrackProcess(TransferProcess.Start("receive", port, "--dir", _inboxFolder.Path));
        await receiver.WaitForOutputLineAsync(line => line.StartsWith("Server is ready", StringComparison.Ordinal));
        return receiver;
    }

    private TestProcess StartSender(string port, params string[] options) =>
        TrackProcess(TransferProcess.Start(["send", $"127.0.0.1:{port}", _sourceFolder[FileName], .. options]));

    private async Task AssertArrivesIntactAsync(TestProcess sender)
    {
        (await sender.WaitForResultAsync()).AssertSuccess();
        Assert.True(
            File.ReadAllBytes(_sourceFolder[FileName]).AsSpan().SequenceEqual(File.ReadAllBytes(_inboxFolder[FileName]))
        );
    }

    private TestProcess TrackProcess(TestProcess process)
    {
        _processes.Add(process);
        return process;
    }
}
