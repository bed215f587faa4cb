using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Runs a receiver on a loopback port in its own thread.</summary>
internal sealed class FastReceiverFixture : IReceiverReporter, IDisposable
{
    private readonly UdpSocket _udpSocket;
    private readonly FileReceiver _receiver;
    private readonly Thread _receiverThread;

    public FastReceiverFixture(
        string directory,
        PreSharedKey? key = null,
        int port = 0,
        InboxOptions? inboxOptions = null,
        FastReceiverOptions? options = null
    )
    {
        _udpSocket = UdpSocket.Open(new IPEndPoint(IPAddress.Loopback, port));
        var inbox = Inbox.OpenAndRemoveStaleFiles(
            (inboxOptions ?? new InboxOptions(directory)) with
            {
                Directory = directory,
            }
        );
        var fastReceiver = new FastReceiver(
            _udpSocket,
            inbox,
            this,
            (options ?? new FastReceiverOptions()) with
            {
                EncryptionKey = key,
            }
        );
        _receiver = new FileReceiver(
            _udpSocket,
            inbox,
            this,
            new StopAndWaitReceiverOptions
            {
                SupportsFastMode = true,
                MaxSessions = options?.MaxSessions ?? StopAndWaitReceiverOptions.DefaultMaxSessions,
            },
            fastReceiver
        );
        _receiverThread = new Thread(_receiver.Run);
        _receiverThread.Start();
    }

    public IPEndPoint LocalEndPoint => _udpSocket.LocalEndPoint;

    public System.Collections.Concurrent.ConcurrentQueue<string> ErrorLines { get; } = new();

    public System.Collections.Concurrent.ConcurrentQueue<string> StoredFileNames { get; } = new();

    public System.Collections.Concurrent.ConcurrentQueue<(FileFailureKind Kind, string Name)> FailedFiles { get; } =
        new();

    public void OnReady() { }

    public void OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    ) { }

    public void OnFileStored(PeerEndPoint from, string requestedName, string name, long size, bool isFastMode) =>
        StoredFileNames.Enqueue(name);

    public void OnFileFailed(FileFailureKind kind, PeerEndPoint from, string requestedName, long size, string reason)
    {
        FailedFiles.Enqueue((kind, requestedName));
        if (kind != FileFailureKind.Interrupted)
        {
            ErrorLines.Enqueue(kind.FormatMessage(from, requestedName, reason));
        }
    }

    public void Warn(string line) => ErrorLines.Enqueue(line);

    public void Dispose()
    {
        if (!_receiverThread.IsAlive)
        {
            return;
        }

        _receiver.Stop();
        _receiverThread.Join();
        _receiver.Dispose();
        _udpSocket.Dispose();
    }
}
