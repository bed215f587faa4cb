using Ordo.Primitives;
using Ordo.Replication.Wire;

namespace Ordo.Simulation;

/// <summary>Limits one connection to <see cref="NetworkProfile.BytesPerSecond"/>.</summary>
/// <param name="transmit">Receives each frame that leaves the buffer, or the part that has left so far.</param>
internal sealed class SendBuffer(SimulationWorld world, Action<PeerMessage, ReadOnlyMemory<byte>> transmit)
{
    private readonly Queue<(PeerMessage Message, byte[] Frame)> _frames = new();
    private int _sentBytesOfFirstFrame;

    private int? BytesPerSecond => world.Network.CurrentProfile.BytesPerSecond;

    public void Send(PeerMessage message, byte[] frame)
    {
        if (_frames.Count == 0 && BytesPerSecond is null)
        {
            transmit(message, frame);
            return;
        }

        _frames.Enqueue((message, frame));
        if (_frames.Count == 1)
        {
            world.EventQueue.ScheduleAfter(PartialMessage.MinInterval, Drain);
        }
    }

    private void Drain()
    {
        var sentBytes = BytesPerSecond is { } rate
            ? _sentBytesOfFirstFrame + (int)(rate * PartialMessage.MinInterval.TotalSeconds)
            : int.MaxValue;
        while (_frames.TryPeek(out var first))
        {
            if (sentBytes < first.Frame.Length)
            {
                _sentBytesOfFirstFrame = sentBytes;
                transmit(first.Message, first.Frame.AsMemory(0, sentBytes));
                world.EventQueue.ScheduleAfter(PartialMessage.MinInterval, Drain);
                return;
            }

            _frames.Dequeue();
            sentBytes -= first.Frame.Length;
            transmit(first.Message, first.Frame);
        }

        _sentBytesOfFirstFrame = 0;
    }
}
