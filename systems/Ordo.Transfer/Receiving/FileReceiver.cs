using Ordo.Primitives;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>Receives files on one port, by one loop that owns the port and the machines of the protocols.</summary>
internal sealed class FileReceiver : IDisposable
{
    /// <summary>How often to look for day-old leftovers of broken transfers, which reads the whole directory.</summary>
    private static readonly TimeSpan PartialFileCleanupInterval = TimeSpan.FromHours(1);

    private readonly UdpSocket _udpSocket;
    private readonly StopAndWaitReceiverHost _stopAndWaitReceiverHost;
    private readonly FastReceiver? _fastReceiver;
    private Instant _nextCleanupAt = MonotonicClock.Now + PartialFileCleanupInterval;
    private volatile bool _isStopRequested;

    /// <summary>Makes it; <see cref="Run"/> starts it.</summary>
    /// <param name="port">The port, which remains the caller's.</param>
    /// <param name="fast">What takes all other datagrams; without it those of the fast mode are ignored.</param>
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

    /// <summary>Receives until <see cref="Stop"/>. It takes the calling thread.</summary>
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
