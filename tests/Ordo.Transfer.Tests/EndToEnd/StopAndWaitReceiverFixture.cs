using System.Collections.Concurrent;
using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>An in-process stop-and-wait receiver on an ephemeral port.</summary>
internal sealed class StopAndWaitReceiverFixture : IReceiverReporter, IDisposable
{
    private readonly UdpSocket _udpSocket = UdpSocket.Open(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly FileReceiver _receiver;
    private readonly Thread _receiverThread;

    public StopAndWaitReceiverFixture(InboxOptions inbox, StopAndWaitReceiverOptions? options = null)
    {
        _receiver = new FileReceiver(
            _udpSocket,
            Inbox.OpenAndRemoveStaleFiles(inbox),
            this,
            options ?? new StopAndWaitReceiverOptions()
        );
        _receiverThread = new Thread(_receiver.Run);
        _receiverThread.Start();
    }

    public IPEndPoint LocalEndPoint => _udpSocket.LocalEndPoint;

    public ConcurrentQueue<(string RequestedName, string Name)> StoredFileNames { get; } = new();

    public ConcurrentQueue<string> ErrorLines { get; } = new();

    public StopAndWaitSenderAction SendFileToReceiver(string path, string name)
    {
        using var port = UdpSocket.Open(new IPEndPoint(IPAddress.Loopback, 0));
        using var file = SourceFile.Open(path);
        using var console = new SenderConsole(showStopAndWaitOutput: false);
        return new StopAndWaitSendLoop(port, LocalEndPoint.ToPeerEndPoint(), console).Run(
            file,
            name,
            supportsFastMode: false,
            TestContext.Current.CancellationToken
        );
    }

    void IReceiverReporter.OnReady() { }

    void IReceiverReporter.OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    ) { }

    void IReceiverReporter.OnFileStored(
        PeerEndPoint from,
        string requestedName,
        string name,
        long size,
        bool isFastMode
    ) => StoredFileNames.Enqueue((requestedName, name));

    void IReceiverReporter.OnFileFailed(
        FileFailureKind kind,
        PeerEndPoint from,
        string requestedName,
        long size,
        string reason
    ) => ErrorLines.Enqueue(kind.FormatMessage(from, requestedName, reason));

    void IReceiverReporter.Warn(string line) => ErrorLines.Enqueue(line);

    public void Dispose()
    {
        _receiver.Stop();
        _receiverThread.Join();
        _receiver.Dispose();
        _udpSocket.Dispose();
    }
}
