using System.Collections.Concurrent;
using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Classic;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>A receiver of the classic protocol in this process, on a port that the system chooses.</summary>
internal sealed class ClassicReceiverFixture : IReceiverReporter, IDisposable
{
    private readonly UdpPort _port = UdpPort.Open(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly FileReceiver _receiver;
    private readonly Thread _thread;

    public ClassicReceiverFixture(InboxOptions inbox, ClassicReceiverOptions? options = null)
    {
        _receiver = new FileReceiver(_port, Inbox.Open(inbox), this, options ?? new ClassicReceiverOptions());
        _thread = new Thread(_receiver.Run);
        _thread.Start();
    }

    public IPEndPoint LocalEndPoint => _port.LocalEndPoint;

    /// <summary>Files that stand: what they were to be called, and what they are called.</summary>
    public ConcurrentQueue<(string RequestedName, string Name)> StoredFiles { get; } = new();

    /// <summary>What was told beside.</summary>
    public ConcurrentQueue<string> Errors { get; } = new();

    /// <summary>Sends a file to it.</summary>
    public ClassicSenderAction SendFile(string path, string name)
    {
        using var port = UdpPort.Open(new IPEndPoint(IPAddress.Loopback, 0));
        using var file = SourceFile.Open(path);
        using var console = new SenderConsole(showClassicOutput: false);
        return new ClassicSendLoop(port, LocalEndPoint.ToPeer(), console).Run(
            file,
            name,
            supportsFastMode: false,
            TestContext.Current.CancellationToken
        );
    }

    void IReceiverReporter.OnReady() { }

    void IReceiverReporter.OnClassicEvent(
        ClassicSessionEvent sessionEvent,
        Peer from,
        ClassicStartMessage start,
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
        _port.Dispose();
    }
}
