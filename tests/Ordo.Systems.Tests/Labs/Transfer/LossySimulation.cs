using Ordo.Primitives;
using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Tests.Labs.Transfer;

/// <summary>One transfer in simulated time, over a network that loses, duplicates, delays and reorders.</summary>
internal sealed class LossySimulation
{
    private const double DuplicateProbability = 0.2;

    private static readonly ClientAddress Client = new("127.0.0.1", 1);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(300);

    private readonly PriorityQueue<Action, long> _events = new();
    private readonly RecordingHost _host = new();
    private readonly ulong _seed;
    private readonly double _loss;
    private readonly SeededRandom _random;
    private readonly byte[] _content;
    private readonly Sender _sender;
    private readonly Receiver _receiver;
    private Instant _now;
    private int _readOffset;
    private bool _isDurable;

    public LossySimulation(ulong seed, int window, double loss)
    {
        _seed = seed;
        _loss = loss;
        _random = new SeededRandom(seed);
        int[] sizes = [0, 1, 1015, 1016, 1017, 5000, 20_000, _random.Next(80_000)];
        _content = [.. Enumerable.Range(0, sizes[_random.Next(sizes.Length)]).Select(_ => (byte)_random.NextUInt64())];
        _sender = new Sender("f", _content.Length, window, ReadNext);
        _receiver = new Receiver(_host, long.MaxValue);
    }

    /// <summary>Checks the invariants, and returns whether the client reported success.</summary>
    public bool Run()
    {
        Transmit(_sender.Start(_now), DeliverToServer);
        while (_sender.IsRunning)
        {
            Check(_now - new Instant(0) < TimeSpan.FromHours(1), "The transfer does not end.");
            Step();
        }

        var isCompleted = _sender.State == SenderState.Completed;
        Check(_isDurable || !isCompleted, "The client reported success before the file was durable.");
        Check(_host.CompleteFiles.TrueForAll(file => file.Content.SequenceEqual(_content)), "The file is corrupt.");
        _receiver.RemoveExpiredSessions(_now + (2 * Receiver.IdleTimeout));
        Check(_host.PartialFiles.Count == 0, "A partial file remains.");
        return isCompleted;
    }

    private void Step()
    {
        if (_events.TryPeek(out _, out var dueAt) && dueAt <= _sender.Deadline.Microseconds)
        {
            _now = new Instant(dueAt);
            _receiver.RemoveExpiredSessions(_now);
            _events.Dequeue().Invoke();
            Transmit(_host.DrainSent(), DeliverToClient);
        }
        else
        {
            _now = _sender.Deadline;
            Transmit(_sender.OnTimeout(_now), DeliverToServer);
        }
    }

    private void Transmit(IEnumerable<Message> messages, Action<byte[]> deliver)
    {
        foreach (var datagram in messages.Where(_ => !_random.NextBool(_loss)).Select(MessageCodec.Encode))
        {
            Schedule(() => deliver(datagram));
            if (_random.NextBool(DuplicateProbability))
            {
                Schedule(() => deliver(datagram));
            }
        }
    }

    private void DeliverToClient(byte[] datagram) =>
        Transmit(_sender.OnMessage(_now, MessageCodec.Decode(datagram)!), DeliverToServer);

    private void DeliverToServer(byte[] datagram)
    {
        var completeCount = _host.CompleteFiles.Count;
        _receiver.OnDatagram(_now, Client, datagram);
        if (_host.CompleteFiles.Count > completeCount)
        {
            Schedule(FinishFlush);
        }
    }

    private void FinishFlush()
    {
        _isDurable = true;
        _receiver.OnStored(_now, Client);
    }

    private byte[] ReadNext(int length)
    {
        var bytes = _content.AsSpan(_readOffset, length).ToArray();
        _readOffset += length;
        return bytes;
    }

    private void Schedule(Action action) =>
        _events.Enqueue(action, (_now + _random.NextInRange(TimeSpan.Zero, MaxDelay)).Microseconds);

    private void Check(bool holds, string error) => Assert.True(holds, $"Seed {_seed}: {error}");
}
