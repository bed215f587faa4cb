using System.Net;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>A receiver on a free port of this machine, with its thread.</summary>
internal sealed class FastReceiverFixture : IReceiverReporter, IDisposable
{
    private readonly UdpPort _udpPort;
    private readonly FileReceiver _receiver;
    private readonly Thread _thread;

    public FastReceiverFixture(
        string directory,
        TransferKey? key = null,
        int port = 0,
        InboxOptions? inboxOptions = null,
        FastReceiverOptions? options = null
    )
    {
        _udpPort = UdpPort.Open(new IPEndPoint(IPAddress.Loopback, port));
        var inbox = Inbox.Open((inboxOptions ?? new InboxOptions(directory)) with { Directory = directory });
        var fastReceiver = new FastReceiver(
            _udpPort,
            inbox,
            this,
            (options ?? new FastReceiverOptions()) with
            {
                EncryptionKey = key,
            }
        );
        _receiver = new FileReceiver(
            _udpPort,
            inbox,
            this,
            new StopAndWaitReceiverOptions
            {
                SupportsFastMode = true,
                MaxSessions = options?.MaxSessions ?? StopAndWaitReceiverOptions.DefaultMaxSessions,
            },
            fastReceiver
        );
        _thread = new Thread(_receiver.Run);
        _thread.Start();
    }

    public IPEndPoint LocalEndPoint => _udpPort.LocalEndPoint;

    public System.Collections.Concurrent.ConcurrentQueue<string> Errors { get; } = new();

    public System.Collections.Concurrent.ConcurrentQueue<string> StoredNames { get; } = new();

    public System.Collections.Concurrent.ConcurrentQueue<(FileFailureKind Kind, string Name)> FailedFiles { get; } =
        new();

    public void OnReady() { }

    public void OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        Peer from,
        StopAndWaitStartMessage start,
        long received
    ) { }

    public void OnFileStored(Peer from, string requestedName, string name, long size, bool isFastMode) =>
        StoredNames.Enqueue(name);

    public void OnFileFailed(FileFailureKind kind, Peer from, string requestedName, long size, string reason)
    {
        FailedFiles.Enqueue((kind, requestedName));
        if (kind != FileFailureKind.Interrupted)
        {
            Errors.Enqueue(kind.FormatMessage(from, requestedName, reason));
        }
    }

    public void Warn(string line) => Errors.Enqueue(line);

    public void Dispose()
    {
        if (!_thread.IsAlive)
        {
            return;
        }

        _receiver.Stop();
        _thread.Join();
        _receiver.Dispose();
        _udpPort.Dispose();
    }
}
