using Ordo.Primitives;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>The receiver's event loop, which owns the state machines of both protocols on one socket.</summary>
internal sealed class FileReceiver : IDisposable
{
    /// <summary>
    /// How often stale partial files are deleted. The interval is long, because each cleanup scans the whole directory.
    /// </summary>
    private static readonly TimeSpan PartialFileCleanupInterval = TimeSpan.FromHours(1);

    private readonly UdpSocket _udpSocket;
    private readonly StopAndWaitReceiverHost _stopAndWaitReceiverHost;
    private readonly FastReceiver? _fastReceiver;
    private Instant _nextCleanupAt = MonotonicClock.Now + PartialFileCleanupInterval;
    private volatile bool _isStopRequested;

    /// <summary>Creates the receiver. Call <see cref="Run"/> to start it.</summary>
    /// <param name="port">The socket. The caller must dispose of it.</param>
    /// <param name="fast">The handler for fast-mode datagrams, or null to ignore them.</param>
    public FileReceiver(
        UdpSocket port,
        Inbox inbox,
        IReceiverReporter reporter,
        StopAndWaitReceiverOptions options,
        FastReceiver? fast = null
    )
    {
        (_udpSocket, _fastReceiver) = (port, fast);
        _stopAndWaitReceiverHost = new StopAndWaitReceiverHost(port, inbox, reporter, options);
        reporter.OnReady();
    }

    /// <summary>Runs on the calling thread until <see cref="Stop"/> is called.</summary>
    public void Run()
    {
        while (!_isStopRequested)
        {
            var deadline = Instant.Min(
                _stopAndWaitReceiverHost.StateMachine.NextTickAt,
                _fastReceiver?.NextTickAt ?? Instant.DistantFuture
            );
            _udpSocket.WaitForDatagrams(MonotonicClock.MicrosecondsUntil(Instant.Min(deadline, _nextCleanupAt)));
            ReceiveDatagramsAndTick(MonotonicClock.Now);
        }
    }

    /// <summary>Ends <see cref="Run"/>. Any thread may call it.</summary>
    public void Stop()
    {
        _isStopRequested = true;
        _udpSocket.InterruptWait();
    }

    public void Dispose()
    {
        _fastReceiver?.Dispose();
        _stopAndWaitReceiverHost.Dispose();
    }

    private void ReceiveDatagramsAndTick(Instant now)
    {
        _stopAndWaitReceiverHost.ProcessWriteResults(now);
        for (int count; !_isStopRequested && (count = _udpSocket.ReceiveBatch()) > 0; )
        {
            for (var i = 0; i < count; i++)
            {
                HandleDatagram(now, i);
            }

            _udpSocket.Flush();
            now = MonotonicClock.Now;
            Tick(now);
        }

        Tick(now);
        _udpSocket.Flush();
    }

    private void HandleDatagram(Instant now, int index)
    {
        var datagram = _udpSocket.GetReceivedDatagram(index, out var from);
        if (!DatagramHeader.IsFastMode(datagram))
        {
            _stopAndWaitReceiverHost.StateMachine.FastModeSessionCount = _fastReceiver?.EstablishedSessionCount ?? 0;
            _stopAndWaitReceiverHost.StateMachine.HandleDatagram(now, from, datagram);
        }
        else if (_fastReceiver is not null)
        {
            if (_fastReceiver.HandleDatagram(now, from, datagram))
            {
                _stopAndWaitReceiverHost.StateMachine.DropHalfOpenSessionForFastMode(from);
            }
        }
    }

    private void Tick(Instant now)
    {
        _stopAndWaitReceiverHost.ProcessWriteResults(now);
        _stopAndWaitReceiverHost.StateMachine.Tick(now);
        _fastReceiver?.Tick(now);
        if (now >= _nextCleanupAt)
        {
            _nextCleanupAt = now + PartialFileCleanupInterval;
            _stopAndWaitReceiverHost.QueueStalePartialFileCleanup();
        }
    }
}
