using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Classic;

namespace Ordo.Transfer.Tests.Classic;

/// <summary>
/// A sender and a receiver in memory, with a link between them that loses, doubles and delays a fifth of the datagrams
/// each way, so that they overtake each other, and a clock that jumps from event to event. After
/// <see cref="MaxLosses"/> losses without progress it loses none until there is some: five in a row end a transfer, as
/// they should, and two once the file stands.
/// </summary>
internal sealed class LossyTransferSimulation
{
    private const int MaxLosses = ClassicSender.MaxTransmissions - 1;

    /// <summary>
    /// The receiver answers for one second after the end: the second transmission from then on must find an answer.
    /// </summary>
    private const int MaxLossesAfterStore = 1;

    private const double FaultProbability = 0.2;

    private static readonly Peer Client = new(1, 5000);
    private static readonly Peer Server = new(2, 7600);
    private static readonly TimeSpan LinkDelay = TimeSpan.FromMilliseconds(1);

    /// <summary>There and back it stays below the time after which a message is sent again.</summary>
    private static readonly TimeSpan MaxExtraDelay = TimeSpan.FromMilliseconds(200);

    private readonly SeededRandom _random;
    private readonly PriorityQueue<(Peer To, byte[] Datagram), (long ArrivalTime, int Sequence)> _inFlight = new();
    private readonly byte[] _content;
    private readonly ClassicSender _sender;
    private int _nextSequence;
    private int _losses;
    private int _lossesAfterStore;

    public LossyTransferSimulation(ulong seed, byte[] content, int bufferSize)
    {
        _random = new SeededRandom(seed);
        _content = content;
        Receiver = new ClassicReceiverHarness(new ClassicReceiverOptions { BufferSize = bufferSize });
        _sender = new ClassicSender(Server, "file", content.Length, supportsFastMode: false);
    }

    public ClassicReceiverHarness Receiver { get; }

    private bool IsFileStored => Receiver.StoredFiles.Count > 0;

    /// <summary>Runs until the sender is done, and what is underway has arrived.</summary>
    public ClassicSenderAction Run()
    {
        var action = ExecuteAction(_sender.SendStartMessage(Receiver.Now));
        while (action == ClassicSenderAction.Wait || _inFlight.Count > 0)
        {
            if (
                _inFlight.TryPeek(out var packet, out var priority)
                && priority.ArrivalTime <= _sender.Deadline.Microseconds
            )
            {
                _inFlight.Dequeue();
                Receiver.AdvanceTimeTo(new Instant(priority.ArrivalTime));
                var nextAction = DeliverDatagram(packet.To, packet.Datagram);
                action = action == ClassicSenderAction.Wait ? nextAction : action;
            }
            else
            {
                Receiver.AdvanceTimeTo(_sender.Deadline);
                action = ExecuteAction(_sender.Tick(Receiver.Now));
            }
        }

        return action;
    }

    private ClassicSenderAction DeliverDatagram(Peer to, byte[] datagram)
    {
        if (to == Server)
        {
            Receiver.DeliverDatagram(Client, datagram);
            while (Receiver.SentDatagrams.TryDequeue(out var response))
            {
                Send(response.To, response.Datagram);
            }

            return ClassicSenderAction.Wait;
        }

        var action = _sender.HandleDatagram(Server, datagram);
        if (action != ClassicSenderAction.Wait)
        {
            _losses = 0;
        }

        return ExecuteAction(action);
    }

    private ClassicSenderAction ExecuteAction(ClassicSenderAction action)
    {
        if (action == ClassicSenderAction.ReadFile)
        {
            _content.AsSpan((int)_sender.AckedBytes, _sender.PayloadBuffer.Length).CopyTo(_sender.PayloadBuffer);
            action = _sender.OnPayloadFilled(Receiver.Now);
        }

        if (action != ClassicSenderAction.Send)
        {
            return action;
        }

        Send(Server, _sender.PendingDatagram.ToArray());
        return ClassicSenderAction.Wait;
    }

    private void Send(Peer to, byte[] datagram)
    {
        for (var copies = _random.NextBool(FaultProbability) ? 2 : 1; copies > 0; copies--)
        {
            if (CanDropDatagram() && _random.NextBool(FaultProbability))
            {
                _losses++;
                _lossesAfterStore += IsFileStored ? 1 : 0;
                continue;
            }

            var extraDelay = _random.NextBool(FaultProbability)
                ? _random.NextInRange(TimeSpan.Zero, MaxExtraDelay)
                : TimeSpan.Zero;
            _inFlight.Enqueue((to, datagram), ((Receiver.Now + LinkDelay + extraDelay).Microseconds, _nextSequence++));
        }
    }

    private bool CanDropDatagram() => IsFileStored ? _lossesAfterStore < MaxLossesAfterStore : _losses < MaxLosses;
}
