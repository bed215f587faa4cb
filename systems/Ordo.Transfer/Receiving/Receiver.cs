using Ordo.Primitives;
using Ordo.Transfer.Core.Classic;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>Receives files on one port, by one loop that owns the port and the machines of the protocols.</summary>
internal sealed class Receiver : IDisposable
{
    /// <summary>How often to look for day-old leftovers of broken transfers, which reads the whole directory.</summary>
    private static readonly TimeSpan CleaningPeriod = TimeSpan.FromHours(1);

    private readonly UdpPort _port;
    private readonly ClassicShell _classic;
    private readonly FastReceiver? _fast;
    private Instant _cleanAt = LoopClock.Now + CleaningPeriod;
    private volatile bool _isStopped;

    /// <summary>Makes it; <see cref="Run"/> starts it.</summary>
    /// <param name="port">The port, which remains the caller's.</param>
    /// <param name="fast">What takes all other datagrams; without it those of the fast mode are ignored.</param>
    public Receiver(
        UdpPort port,
        Inbox inbox,
        IReceiverLines lines,
        ClassicReceiverOptions options,
        FastReceiver? fast = null
    )
    {
        (_port, _fast) = (port, fast);
        _classic = new ClassicShell(port, inbox, lines, options);
        lines.Ready();
    }

    /// <summary>Receives until <see cref="Stop"/>. It takes the calling thread.</summary>
    public void Run()
    {
        while (!_isStopped)
        {
            var deadline = Instant.Min(_classic.Machine.Deadline, _fast?.Deadline ?? Instant.Forever);
            _port.Wait(LoopClock.MicrosecondsTo(Instant.Min(deadline, _cleanAt)));
            Turn(LoopClock.Now);
        }
    }

    /// <summary>Ends <see cref="Run"/>. Any thread may call it.</summary>
    public void Stop()
    {
        _isStopped = true;
        _port.Wake();
    }

    public void Dispose()
    {
        _fast?.Dispose();
        _classic.Dispose();
    }

    private void Turn(Instant now)
    {
        _classic.TakeAnswers(now);
        for (int count; !_isStopped && (count = _port.Receive()) > 0; )
        {
            for (var i = 0; i < count; i++)
            {
                Take(now, i);
            }

            _port.Flush();
            now = LoopClock.Now;
            Tick(now);
        }

        Tick(now);
        _port.Flush();
    }

    private void Take(Instant now, int index)
    {
        var datagram = _port.Received(index, out var from);
        if (!Datagram.IsFast(datagram))
        {
            _classic.Machine.ServedElsewhere = _fast?.Served ?? 0;
            _classic.Machine.Receive(now, from, datagram);
        }
        else if (_fast is not null)
        {
            if (_fast.Receive(now, from, datagram))
            {
                _classic.Machine.HandOver(from);
            }
        }
    }

    private void Tick(Instant now)
    {
        _classic.TakeAnswers(now);
        _classic.Machine.Tick(now);
        _fast?.Tick(now);
        if (now >= _cleanAt)
        {
            _cleanAt = now + CleaningPeriod;
            _classic.RemoveLeftovers();
        }
    }
}
