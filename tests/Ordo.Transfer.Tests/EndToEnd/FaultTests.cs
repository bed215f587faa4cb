using System.Security.Cryptography;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>Transfers between real processes while the network misbehaves or one side is killed.</summary>
[Tier(TestTier.Integration)]
public sealed class FaultTests : IAsyncDisposable
{
    private const string Name = "file";
    private const string Timeout = "300";

    private readonly TemporaryFolder _source = new();
    private readonly TemporaryFolder _inbox = new();
    private readonly List<RunningProgram> _programs = [];
    private readonly string _receiverPort = $"{FreePorts.Udp()}";
    private readonly string _relayPort = $"{FreePorts.Udp()}";

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.DisposeAsync();
        }

        _source.Dispose();
        _inbox.Dispose();
    }

    [Fact]
    public async Task A_stop_and_wait_transfer_survives_lost_duplicated_and_reordered_datagrams()
    {
        File.WriteAllBytes(_source[Name], RandomNumberGenerator.GetBytes(4_000));
        await StartReceiverAsync(_receiverPort);
        var proxy = Keep(Python.Start("Classic/lossy_proxy.py", [], _relayPort, _receiverPort));
        await proxy.LineAsync(line => line == "ready");

        await AssertArrivesAsync(StartSender(_relayPort, "--classic"));

        foreach (var fault in (string[])["drop", "duplicate", "delay"])
        {
            await proxy.LineAsync(line => line == $"{fault} request");
            await proxy.LineAsync(line => line == $"{fault} ack");
        }
    }

    [Fact]
    public async Task A_transfer_completes_after_the_receiver_is_killed_and_restarted()
    {
        var (receiver, relay, sender) = await StartSlowTransferAsync();

        await receiver.KillAsync();
        await relay.KillAsync();
        Assert.False(File.Exists(_inbox[Name]));

        // The new receiver takes the relay's port, so that the rest arrives at full speed.
        await StartReceiverAsync(_relayPort);
        await AssertArrivesAsync(sender);
    }

    [Fact]
    public async Task A_transfer_completes_after_the_sender_is_killed_and_restarted()
    {
        var (_, _, sender) = await StartSlowTransferAsync();

        await sender.KillAsync();
        Assert.False(File.Exists(_inbox[Name]));

        await AssertArrivesAsync(StartSender(_receiverPort, "--timeout", Timeout));
    }

    /// <summary>Starts a transfer that would take 40 seconds, and waits until its first bytes are stored.</summary>
    private async Task<(RunningProgram Receiver, RunningProgram Relay, RunningProgram Sender)> StartSlowTransferAsync()
    {
        File.WriteAllBytes(_source[Name], RandomNumberGenerator.GetBytes(40_000_000));
        var receiver = await StartReceiverAsync(_receiverPort);
        var relay = Keep(TransferProgram.Start("relay", _relayPort, $"127.0.0.1:{_receiverPort}", "--rate", "1000000"));
        await relay.ErrorAsync(line => line.Contains("Ctrl-C ends it", StringComparison.Ordinal));
        var sender = StartSender(_relayPort, "--timeout", Timeout);
        await Until.TrueAsync("a part of the file is stored", () =>
            new DirectoryInfo(_inbox.Path).EnumerateFiles().Any(file => file.Length > 0)
        );
        return (receiver, relay, sender);
    }

    private async Task<RunningProgram> StartReceiverAsync(string port)
    {
        var receiver = Keep(TransferProgram.Start("receive", port, "--dir", _inbox.Path));
        await receiver.LineAsync(line => line.StartsWith("Server is ready", StringComparison.Ordinal));
        return receiver;
    }

    private RunningProgram StartSender(string port, params string[] options) =>
        Keep(TransferProgram.Start(["send", $"127.0.0.1:{port}", _source[Name], .. options]));

    private async Task AssertArrivesAsync(RunningProgram sender)
    {
        (await sender.FinishedAsync()).Succeeded();
        Assert.True(File.ReadAllBytes(_source[Name]).AsSpan().SequenceEqual(File.ReadAllBytes(_inbox[Name])));
    }

    private RunningProgram Keep(RunningProgram program)
    {
        _programs.Add(program);
        return program;
    }
}
