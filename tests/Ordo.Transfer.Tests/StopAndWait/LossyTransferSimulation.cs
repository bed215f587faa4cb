using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

/// <summary>
/// A sender and a receiver in memory, with a link between them that loses, doubles and delays a fifth of the datagrams
/// each way, so that they overtake each other, and a clock that jumps from event to event. After
/// <see cref="MaxLossesWithoutProgress"/> losses without progress it loses none until there is some: five in a row end a transfer, as
/// they should, and two once the file stands.
/// </summary>
internal sealed class LossyTransferSimulation
{
    private const int MaxLossesWithoutProgress = StopAndWaitSender.MaxTransmissionsPerMessage - 1;

    /// <summary>
    /// The receiver answers for one second after the end: the second transmission from then on must find an answer.
    /// </summary>
    private const int MaxLossesAfterFileStored = 1;

    private const double FaultProbability = 0.2;

    private static readonly PeerEndPoint SenderPeer = new(1, 5000);
    private static readonly PeerEndPoint ReceiverPeer = new(2, 7600);
    private static readonly TimeSpan LinkDelay = TimeSpan.FromMilliseconds(1);

    /// <summary>There and back it stays below the time after which a message is sent again.</summary>
    private static readonly TimeSpan MaxExtraDelay = TimeSpan.FromMilliseconds(200);

    private readonly SeededRandom _random;
    private readonly PriorityQueue<
        (PeerEndPoint To, byte[] Datagram),
        (long ArrivalTime, int Sequence)
    > _inFlightDatagrams = new();
    private readonly byte[] _fileContent;
    private readonly StopAndWaitSender _sender;
    private int _nextEnqueueOrder;
    private int _lossCountSinceProgress;
    private int _lossCountAfterFileStored;

    public LossyTransferSimulation(ulong seed, byte[] content, int bufferSize)
    {
        _random = new SeededRandom(seed);
        _fileContent = content;
        ReceiverHarness = new StopAndWaitReceiverHarness(
            new StopAndWaitReceiverOptions { MaxDatagramSize = bufferSize }
        );
        _sender = new StopAndWaitSender(ReceiverPeer, "file", content.Length, supportsFastMode: false);
    }

    public StopAndWaitReceiverHarness ReceiverHarness { get; }

    private bool IsFileStored => ReceiverHarness.StoredFiles.Count > 0;

    /// <summary>Runs until the sender is done, and what is underway has arrived.</summary>
    public StopAndWaitSenderAction Run()
    {
        var action = ExecuteSenderAction(_sender.RequestStartMessageSend(ReceiverHarness.Now));
        while (action == StopAndWaitSenderAction.Wait || _inFlightDatagrams.Count > 0)
        {
            if (
                _inFlightDatagrams.TryPeek(out var packet, out var priority)
                && priority.ArrivalTime <= _sender.AckDeadline.Microseconds
            )
            {
                _inFlightDatagrams.Dequeue();
                ReceiverHarness.AdvanceTimeTo(new Instant(priority.ArrivalTime));
                var nextAction = DeliverDatagram(packet.To, packet.Datagram);
                action = action == StopAndWaitSenderAction.Wait ? nextAction : action;
            }
            else
            {
                ReceiverHarness.AdvanceTimeTo(_sender.AckDeadline);
                action = ExecuteSenderAction(_sender.Tick(ReceiverHarness.Now));
            }
        }

        return action;
    }

    private StopAndWaitSenderAction DeliverDatagram(PeerEndPoint to, byte[] datagram)
    {
        if (to == ReceiverPeer)
        {
            ReceiverHarness.DeliverDatagram(SenderPeer, datagram);
            while (ReceiverHarness.SentDatagrams.TryDequeue(out var response))
            {
                SendOverLossyLink(response.To, response.Datagram);
            }

            return StopAndWaitSenderAction.Wait;
        }

        var action = _sender.HandleDatagram(ReceiverPeer, datagram);
        if (action != StopAndWaitSenderAction.Wait)
        {
            _lossCountSinceProgress = 0;
        }

        return ExecuteSenderAction(action);
    }

    private StopAndWaitSenderAction ExecuteSenderAction(StopAndWaitSenderAction action)
    {
        if (action == StopAndWaitSenderAction.ReadFile)
        {
            _fileContent.AsSpan((int)_sender.AckedBytes, _sender.PayloadBuffer.Length).CopyTo(_sender.PayloadBuffer);
            action = _sender.OnPayloadFilled(ReceiverHarness.Now);
        }

        if (action != StopAndWaitSenderAction.Send)
        {
            return action;
        }

        SendOverLossyLink(ReceiverPeer, _sender.PendingDatagram.ToArray());
        return StopAndWaitSenderAction.Wait;
    }

    private void SendOverLossyLink(PeerEndPoint to, byte[] datagram)
    {
        for (var copies = _random.NextBool(FaultProbability) ? 2 : 1; copies > 0; copies--)
        {
            if (CanDropDatagram() && _random.NextBool(FaultProbability))
            {
                _lossCountSinceProgress++;
                _lossCountAfterFileStored += IsFileStored ? 1 : 0;
                continue;
            }

            var extraDelay = _random.NextBool(FaultProbability)
                ? _random.NextInRange(TimeSpan.Zero, MaxExtraDelay)
                : TimeSpan.Zero;
            _inFlightDatagrams.Enqueue(
                (to, datagram),
                ((ReceiverHarness.Now + LinkDelay + extraDelay).Microseconds, _nextEnqueueOrder++)
            );
        }
    }

    private bool CanDropDatagram() =>
        IsFileStored
            ? _lossCountAfterFileStored < MaxLossesAfterFileStored
            : _lossCountSinceProgress < MaxLossesWithoutProgress;
}
