using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

/// <summary>
/// A sender and a receiver in memory, with a link between them that loses, doubles and delays a fifth of the datagrams
/// each way, so that they overtake each other, and a clock that jumps from event to event. After
/// <see cref="MaxLosses"/> losses without progress it loses none until there is some: five in a row end a transfer, as
/// they should, and two once the file stands.
/// </summary>
internal sealed class LossyTransferSimulation
{
    private const int MaxLosses = StopAndWaitSender.MaxTransmissions - 1;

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
    private readonly StopAndWaitSender _sender;
    private int _nextSequence;
    private int _lossCount;
    private int _lossCountAfterStore;

    public LossyTransferSimulation(ulong seed, byte[] content, int bufferSize)
    {
        _random = new SeededRandom(seed);
        _content = content;
        ReceiverHarness = new StopAndWaitReceiverHarness(
            new StopAndWaitReceiverOptions { MaxDatagramSize = bufferSize }
        );
        _sender = new StopAndWaitSender(Server, "file", content.Length, supportsFastMode: false);
    }

    public StopAndWaitReceiverHarness ReceiverHarness { get; }

    private bool IsFileStored => ReceiverHarness.StoredFiles.Count > 0;

    /// <summary>Runs until the sender is done, and what is underway has arrived.</summary>
    public StopAndWaitSenderAction Run()
    {
        var action = ExecuteAction(_sender.SendStartMessage(ReceiverHarness.Now));
        while (action == StopAndWaitSenderAction.Wait || _inFlight.Count > 0)
        {
            if (
                _inFlight.TryPeek(out var packet, out var priority)
                && priority.ArrivalTime <= _sender.Deadline.Microseconds
            )
            {
                _inFlight.Dequeue();
                ReceiverHarness.AdvanceTimeTo(new Instant(priority.ArrivalTime));
                var nextAction = DeliverDatagram(packet.To, packet.Datagram);
                action = action == StopAndWaitSenderAction.Wait ? nextAction : action;
            }
            else
            {
                ReceiverHarness.AdvanceTimeTo(_sender.Deadline);
                action = ExecuteAction(_sender.Tick(ReceiverHarness.Now));
            }
        }

        return action;
    }

    private StopAndWaitSenderAction DeliverDatagram(Peer to, byte[] datagram)
    {
        if (to == Server)
        {
            ReceiverHarness.DeliverDatagram(Client, datagram);
            while (ReceiverHarness.SentDatagrams.TryDequeue(out var response))
            {
                Send(response.To, response.Datagram);
            }

            return StopAndWaitSenderAction.Wait;
        }

        var action = _sender.HandleDatagram(Server, datagram);
        if (action != StopAndWaitSenderAction.Wait)
        {
            _lossCount = 0;
        }

        return ExecuteAction(action);
    }

    private StopAndWaitSenderAction ExecuteAction(StopAndWaitSenderAction action)
    {
        if (action == StopAndWaitSenderAction.ReadFile)
        {
            _content.AsSpan((int)_sender.AckedBytes, _sender.PayloadBuffer.Length).CopyTo(_sender.PayloadBuffer);
            action = _sender.OnPayloadFilled(ReceiverHarness.Now);
        }

        if (action != StopAndWaitSenderAction.Send)
        {
            return action;
        }

        Send(Server, _sender.PendingDatagram.ToArray());
        return StopAndWaitSenderAction.Wait;
    }

    private void Send(Peer to, byte[] datagram)
    {
        for (var copies = _random.NextBool(FaultProbability) ? 2 : 1; copies > 0; copies--)
        {
            if (CanDropDatagram() && _random.NextBool(FaultProbability))
            {
                _lossCount++;
                _lossCountAfterStore += IsFileStored ? 1 : 0;
                continue;
            }

            var extraDelay = _random.NextBool(FaultProbability)
                ? _random.NextInRange(TimeSpan.Zero, MaxExtraDelay)
                : TimeSpan.Zero;
            _inFlight.Enqueue(
                (to, datagram),
                ((ReceiverHarness.Now + LinkDelay + extraDelay).Microseconds, _nextSequence++)
            );
        }
    }

    private bool CanDropDatagram() =>
        IsFileStored ? _lossCountAfterStore < MaxLossesAfterStore : _lossCount < MaxLosses;
}
