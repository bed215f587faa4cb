using Google.Protobuf;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// An application that writes through the state machine of the real .NET client, which numbers, merges and retries its
/// requests. It starts several writes at once and waits for all of them. Some create or remove its own sequences.
/// Meanwhile, its session may be deleted or evicted, and it may start again as a killed process would.
/// </summary>
internal sealed class SessionClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    private const int MaxConcurrentWrites = 6;

    private readonly List<NextRequest> _completedKeyedRequests = [];
    private SimulatedWriteDriver? _driver;
    private int _pendingCount;
    private int _keyCount;
    private int _scratchSequenceIndex;
    private bool _hasFailedWrite;

    protected override void SendNextRequest()
    {
        if (_driver is null || Random.Next(15) == 0)
        {
            _driver?.Kill();
            _driver = new SimulatedWriteDriver(World, Random, PickHost);
        }

        if (_driver.SessionId != 0 && Random.Next(30) == 0)
        {
            // The deletion races with the writes, as an eviction can.
            var deletion = new DeleteSessionCommand(_driver.SessionId);
            RetryLater(() => SendCommand(PickHost(), deletion, sessionRequestId: null, (_, _, _) => { }));
        }

        // The client merges neighboring requests of the same kind, so a burst mostly repeats one kind.
        var createWrite = PickKindOfWrite();
        _hasFailedWrite = false;
        _pendingCount = (int)Random.NextInRange(1, MaxConcurrentWrites);
        foreach (var _ in Enumerable.Range(0, _pendingCount))
        {
            _driver.Submit(Random.NextBool(0.8) ? createWrite() : PickKindOfWrite()());
        }
    }

    private void OnWriteEnded(SimulatedWrite write, Exception? failure)
    {
        _hasFailedWrite |= failure is OrdoUnavailableException or OrdoOutcomeUnknownException;
        if (failure is null && write.Request is NextRequest { HasIdempotencyKey: true } keyed)
        {
            _completedKeyedRequests.Add(keyed);
        }

        if (--_pendingCount > 0)
        {
            return;
        }

        if (IsStopping && _hasFailedWrite)
        {
            // The run converges only after an answer, which shows that the faults have not left the client stuck.
            _hasFailedWrite = false;
            _pendingCount = 1;
            RetryLater(() => _driver!.Submit(CreateWrite(new NextRequest { Name = PickSequenceName() })));
        }
        else
        {
            // After a long pause, the client acknowledges its last responses.
            var pause = Random.Next(40) == 0 ? TimeSpan.FromSeconds(2) : TimeSpan.Zero;
            World.EventQueue.ScheduleAfter(pause, ScheduleNextRequest);
        }
    }

    private Func<SimulatedWrite> PickKindOfWrite()
    {
        if (ShouldPublishThisTime)
        {
            return PickKindOfTopicWrite();
        }

        var name = PickSequenceName();
        var scratch = $"scratch-{ClientNumber}-{_scratchSequenceIndex}";
        switch (Random.Next(10))
        {
            case 0:
                return () =>
                    CreateCall(
                        new CreateSequenceCommand(scratch, Random.NextInRange(1, 1000), Random.NextInRange(1, 3))
                    );
            case 1:
                return () => CreateWrite(new NextRequest { Name = scratch, MustExist = true });
            case 2:
                _scratchSequenceIndex += Random.Next(2);
                return () => CreateCall(new DeleteSequenceCommand(scratch, Purge: true));
            case 3:
                return () => CreateWrite(new NextRequest { Name = name, Count = (uint)PickIdCount() });
            case 4:
                return () => CreateWrite(new NextRequest { Name = name });
            case 5 or 6:
                return () => CreateWrite(PickDocumentRequest());
            default:
                return () => CreateWrite(PickKeyedRequest(name));
        }
    }

    /// <summary>Sometimes repeats a request, so that a group mixes new keys and used ones.</summary>
    private NextRequest PickKeyedRequest(string name) =>
        Random.NextBool(0.15) && _completedKeyedRequests.FindLast(request => request.Name == name) is { } used
            ? used
            : new NextRequest { Name = name, IdempotencyKey = $"{ClientNumber}-{++_keyCount}" };

    /// <summary>The dates differ within a group, and belong to two years.</summary>
    private NextRequest PickDocumentRequest()
    {
        var request = PickKeyedRequest(DocumentNumberingClient.RegisterName);
        if (!request.HasDate)
        {
            string[] dates = ["2026-12-30", "2026-12-31", "2027-01-01", "2027-01-01"];
            request.Date = dates[Random.Next(dates.Length)];
            request.Reference = $"order-{_keyCount}";
        }

        return request;
    }

    private Func<SimulatedWrite> PickKindOfTopicWrite() =>
        Random.Next(12) switch
        {
            0 when Random.NextBool(0.5) => () => CreateCall(GenerateRetentionUpdate(ShortLivedTopicName)),
            0 => () => CreateCall(new CreateTopicCommand(ShortLivedTopicName, PickRetention())),
            1 => () => CreateCall(new DeleteTopicCommand(ShortLivedTopicName)),
            2 => () => CreateCall(GenerateRetentionUpdate(RetentionTopicName)),
            < 7 => () => CreatePublication(ShortLivedTopicName),
            _ => () => CreatePublication(RetentionTopicName),
        };

    /// <summary>
    /// Makes some publications conditional on the topic's current next offset. Such a request is rejected if another
    /// publication to the topic is applied first.
    /// </summary>
    private SimulatedWrite CreatePublication(string topic)
    {
        var command = GeneratePublishCommand(topic);
        var nextOffset = World.Checkers.TopicOffsetChecker.GetNextOffset(topic);
        return CreateWrite(
            ProtocolTranslator.ToRequest(Random.Next(4) == 0 ? command with { ExpectedOffset = nextOffset } : command)
        );
    }

    /// <summary>The client needs to know only that such a write is a unary call in its session.</summary>
    private SimulatedWrite CreateCall(Command command) => CreateWrite(new CreateSequenceRequest(), command);

    private SimulatedWrite CreateWrite(IMessage payload, Command? command = null) =>
        new(World, payload, command, timeout: 2 * PickRequestTimeout(), OnWriteEnded);
}
