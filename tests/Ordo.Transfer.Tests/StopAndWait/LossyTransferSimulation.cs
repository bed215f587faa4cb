using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

/// <summary>Simulates a transfer over a link that drops, duplicates and delays 20% of the datagrams.</summary>
/// <remarks>Consecutive losses are limited, because the protocol is expected to fail after five of them.</remarks>
internal sealed class LossyTransferSimulation
{
    private const int MaxLossesWithoutProgress = StopAndWaitSender.MaxTransmissionsPerMessage - 1;

    /// <summary>
    /// The number of datagrams that may be lost after the file is stored. The receiver remembers a finished session for
    /// only one second, which leaves time for just one retransmission.
    /// </summary>
    private const int MaxLossesAfterFileStored = 1;

    private const double FaultProbability = 0.2;

    private static readonly PeerEndPoint SenderPeer = new(1, 5000);
    private static readonly PeerEndPoint ReceiverPeer = new(2, 7600);
    private static readonly TimeSpan LinkDelay = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// The maximum delay that is added to a datagram. It is small enough to keep the round-trip time below the
    /// retransmission timeout.
    /// </summary>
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

    /// <summary>Runs until the sender has finished and no datagrams are in flight.</summary>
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
