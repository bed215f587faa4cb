using System.Collections.Concurrent;
using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>A receiver of the classic protocol in this process, on a port that the system chooses.</summary>
internal sealed class StopAndWaitReceiverFixture : IReceiverReporter, IDisposable
{
    private readonly UdpPort _udpPort = UdpPort.Open(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly FileReceiver _receiver;
    private readonly Thread _thread;

    public StopAndWaitReceiverFixture(InboxOptions inbox, StopAndWaitReceiverOptions? options = null)
    {
        _receiver = new FileReceiver(_udpPort, Inbox.Open(inbox), this, options ?? new StopAndWaitReceiverOptions());
        _thread = new Thread(_receiver.Run);
        _thread.Start();
    }

    public IPEndPoint LocalEndPoint => _udpPort.LocalEndPoint;

    /// <summary>Files that stand: what they were to be called, and what they are called.</summary>
    public ConcurrentQueue<(string RequestedName, string Name)> StoredFiles { get; } = new();

    /// <summary>What was told beside.</summary>
    public ConcurrentQueue<string> Errors { get; } = new();

    /// <summary>Sends a file to it.</summary>
    public StopAndWaitSenderAction SendFile(string path, string name)
    {
        using var port = UdpPort.Open(new IPEndPoint(IPAddress.Loopback, 0));
        using var file = SourceFile.Open(path);
        using var console = new SenderConsole(showStopAndWaitOutput: false);
        return new StopAndWaitSendLoop(port, LocalEndPoint.ToPeer(), console).Run(
            file,
            name,
            supportsFastMode: false,
            TestContext.Current.CancellationToken
        );
    }

    void IReceiverReporter.OnReady() { }

    void IReceiverReporter.OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        Peer from,
        StopAndWaitStartMessage start,
        long received
    ) { }

    void IReceiverReporter.OnFileStored(Peer from, string requestedName, string name, long size, bool isFastMode) =>
        StoredFiles.Enqueue((requestedName, name));

    void IReceiverReporter.OnFileFailed(
        FileFailureKind kind,
        Peer from,
        string requestedName,
        long size,
        string reason
    ) => Errors.Enqueue(kind.FormatMessage(from, requestedName, reason));

    void IReceiverReporter.Warn(string line) => Errors.Enqueue(line);

    public void Dispose()
    {
        _receiver.Stop();
        _thread.Join();
        _receiver.Dispose();
        _udpPort.Dispose();
    }
}
